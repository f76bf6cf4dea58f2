package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file keeps an incident open while its paths cannot be measured, as when an agent has stopped, and says so in its text.
// Otherwise the missing symptoms would look like a repair.

// withLastSeen adds a symptom for each path whose last measurement had a fault, unless the path has a symptom of its own now.
func withLastSeen(f *facts.Facts, open incident.Open, present []incident.Symptom) []incident.Symptom {
	var shown map[incident.Path]bool

	for k := range f.LastSeen {
		l := &f.LastSeen[k]

		// After a partition, its incident reports the older fault until that has been measured again: see LossOutlastsCut.
		if !l.Outdated() || (!l.Unmeasured && l.HadPartition(open)) {
			continue
		}

		if shown == nil {
			shown = map[incident.Path]bool{}
			for _, x := range present {
				shown[x.Path] = shown[x.Path] || (x.Severity >= checker.Warning && x.Cause != incident.Knet)
			}
		}
		for _, p := range l.Paths {
			if !shown[p] {
				past := &incident.PastVerdict{Kind: l.Kind, Level: l.Level}
				present = append(present, incident.Symptom{Cause: l.Cause, Severity: checker.Warning, Path: p, Loss: l.Loss, Past: past})
			}
		}
	}

	return slices.Clip(present)
}

// unmeasuredText says what the last measurement of a fault has shown, and why there is no newer one.
func unmeasuredText(f *facts.Facts, l *facts.LastSeen, where incident.Target) format.Text {
	did := "lost packets"
	switch {
	case l.Cause == incident.Cut:
		did = "was down"
	case l.Cause == incident.Delay:
		did = "had high latency"
	case l.Cause == incident.MTU:
		did = "dropped large packets"
	case l.Loss > 0:
		did = "lost " + format.Percent(l.Loss) + " of its packets"
	}

	away := facts.GroupOf(f, f.Refs(f.WithoutAgent(l.Paths)))
	if !l.Unmeasured || len(away.Nodes) == 0 {
		return format.Textf("%s %s when it was last measured, and is being measured again", checker.PathsText(where), did)
	}

	return format.Textf("%s %s when it was last measured, and cannot be measured while no agent answers on %s", checker.PathsText(where), did, away)
}
