package describe

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// This file decides whether an incident may say that a node was not fenced. The countdowns of one outage can belong to
// several incidents, so its own do not tell.

// mayBeFenced reports whether anything speaks against the statement that a node has not been fenced since a time: some
// watchdog counts down, or the node was fenced, has started again, or is away and silent.
func mayBeFenced(f *facts.Facts, node uint32, since time.Time) bool {
	against := func(r facts.ResetState) bool { return r.Running() || r.Node == node && r.Fenced() && r.At.After(since) }

	w := facts.ResetWitness(f, &facts.ResetState{Reset: incident.Reset{Node: node, Name: f.NodeName(node)}})
	away := !w.Speaks && f.Peer(node) != nil && absent(f, node) && !f.Departed(node)

	return slices.ContainsFunc(f.Resets, against) || w.Booted.After(since) || away && !NeverSeen(f, f.Peer(node))
}
