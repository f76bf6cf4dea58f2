package describe

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file describes the impact of an outage: which nodes had no quorum, for how long, and which were fenced.

// Impact stores the texts about the impact of an outage, and about its recovery, in the incident that records the outage.
func Impact(f *facts.Facts, o *outage.Outage, entry *checker.Incident) {
	entry.Result.Cost, entry.Alarm.Summary = impactClauses(f, entry), recoveryClauses(f, o, entry)
}

// impactClauses describes the impact of an incident. It is empty if the cluster was never partitioned.
func impactClauses(f *facts.Facts, i *checker.Incident) []format.Text {
	r := &i.Result
	forced, stopped := countedTime(i, r.ForcedFor), countedTime(i, r.StoppedFor)

	var first format.Text
	switch who := facts.GroupOf(f, r.Stopped); {
	case r.BothSides && r.ForcedFor > 0:
		first = format.Textf("both sides%s had quorum for %s: check whether any guest ran twice", checker.HedgeWord(!r.BothSeen), forced)
	case r.BothSides:
		first = format.Textf("both sides had quorum: check whether any guest ran twice")
	case r.ForcedFor > 0:
		first = format.Textf("quorum was forced for %s: if the other side was running, guests may have run twice", forced)
	case len(r.Stopped) == 0, i.Cause.IsLocal():
		// For a fault of a node itself, the description of that fault is more useful than the time without quorum.
		return nil
	case wereOff(i):
		return []format.Text{format.Textf("%s %s down for %s", who, who.Verb("was", "were"), stopped)}
	default:
		first = format.Textf("%s%s had no quorum for %s", who, checker.HedgeWord(r.Presumed), stopped)
	}

	if resets := resetCostOf(f, i); !resets.IsZero() {
		return []format.Text{first, resets}
	}

	return []format.Text{first}
}

// countedTime words a time of an entry's result. It is a lower bound if this node could not see the quorum all the time.
func countedTime(i *checker.Incident, counted checker.Seconds) string {
	if i.QuorumPartlyUnobserved() {
		return incident.AtLeast(counted.Duration())
	}

	return format.Rough(max(time.Second, counted.Duration()))
}

// wereOff reports whether all nodes that lost quorum in an incident went down for another reason, before their watchdogs expired.
func wereOff(i *checker.Incident) bool {
	for _, r := range i.Resets {
		if r.State != outage.ResetOff {
			return false
		}
	}

	return !slices.ContainsFunc(i.Result.Stopped, func(n checker.NodeRef) bool {
		return !slices.ContainsFunc(i.Resets, func(r outage.Reset) bool { return r.Node == n.ID })
	})
}

// resetCostOf says which nodes were reset. It is empty if that is not known.
func resetCostOf(f *facts.Facts, i *checker.Incident) format.Text {
	var reset []checker.NodeRef
	presumed := false
	for _, r := range i.Resets {
		node := checker.NodeRef{ID: r.Node, Name: r.Name}
		if r.Fenced() && !slices.Contains(reset, node) {
			reset = append(reset, node)
			presumed = presumed || r.State == outage.ResetPresumed
		}
	}

	doubted := func(n topology.Node) bool { return mayBeFenced(f, n.ID, i.Since) }

	switch {
	case len(reset) > 0:
		return checker.Statement{Who: checker.SubjectOf(reset), Verb: checker.IsFenced, Hedge: checker.ProbablyIf(presumed)}.Text()
	case f.HA != nil && f.HA.Known && !slices.ContainsFunc(f.Nodes, doubted):
		return format.TextOf("no node was fenced")
	}

	return format.Text{}
}

// mayBeFenced reports whether it would be unsafe to claim that a node has not been fenced since a given time: a watchdog is counting
// down, or the node was fenced, has rebooted, or is missing and unreachable.
func mayBeFenced(f *facts.Facts, node uint32, since time.Time) bool {
	against := func(r facts.ResetState) bool {
		return r.Running() || (r.Node == node && r.Fenced() && r.At.After(since))
	}

	w := facts.ResetWitness(f, &facts.ResetState{Node: node, Name: f.NodeName(node)})
	away := !w.Speaks && f.Peer(node) != nil && f.Absent(node) && !f.Departed(node)

	return slices.ContainsFunc(f.Resets, against) || w.Booted.After(since) || (away && !facts.NeverSeen(f, f.Peer(node)))
}
