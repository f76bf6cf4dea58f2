package checker

import (
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

const NoneFenced = "no node was fenced"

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

	i.Result.Cost = slices.DeleteFunc(slices.Clone(i.Result.Cost), func(t format.Text) bool { return t.String() == NoneFenced })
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
