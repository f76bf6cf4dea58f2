package checker

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file decides whether an incident may say that a node was not fenced. The countdowns of one outage can belong to
// several incidents, so its own do not tell.

const noneFenced = "no node was fenced"

// mayBeFenced reports whether anything speaks against the statement that a node has not been fenced since a time: some
// watchdog counts down, or the node was fenced, has started again, or is away and silent.
func mayBeFenced(f *facts, node uint32, since time.Time) bool {
	against := func(r resetState) bool { return r.Running() || r.Node == node && r.Fenced() && r.At.After(since) }

	w := witnessOf(f, &resetState{Reset: incident.Reset{Node: node, Name: f.nodeName(node)}})
	away := !w.speaks && f.peer(node) != nil && absent(f, node) && !f.departed(node)

	return slices.ContainsFunc(f.resets, against) || w.booted.After(since) || away && !neverSeen(f, f.peer(node))
}

// WithLaterFences returns an incident that has ended without its statements that a node was not fenced, if the Report has
// a fence since its beginning. Its words are those of its end, and its closing message can be much later.
func (r *Report) WithLaterFences(i Incident) Incident {
	var fenced []uint32
	for _, other := range slices.Concat(r.Incidents, r.Past) {
		for _, x := range other.Resets {
			if x.Fenced() && x.At.After(i.Since) {
				fenced = append(fenced, x.Node)
			}
		}
	}
	if len(fenced) == 0 {
		return i
	}

	i.Result.Cost = slices.DeleteFunc(slices.Clone(i.Result.Cost), func(t format.Text) bool { return t.String() == noneFenced })
	i.Effects = slices.Clone(i.Effects)

	texts := []*format.Text{&i.Title, &i.Fault.Text, &i.Fault.Past}
	for k := range i.Effects {
		texts = append(texts, &i.Effects[k].Text)
	}
	for _, x := range i.Resets {
		if x.State != incident.ResetPrevented || !slices.Contains(fenced, x.Node) {
			continue
		}
		for _, t := range texts {
			*t = format.TextOf(strings.ReplaceAll(t.String(), x.Outcome(), x.Counted()))
		}
	}

	return i
}
