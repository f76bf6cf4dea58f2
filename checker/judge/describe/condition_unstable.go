package describe

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// unstableConditions reports a cluster that has been in danger several times in a row, and names the common cause if there is one. Its
// notification replaces those of the individual incidents.
func unstableConditions(f *facts.Facts, alarms policy.Alarms, incidents *incident.State) []Condition {
	if !alarms.Unstable() {
		return nil
	}

	c := Condition{Condition: incident.Kind(policy.Unstable).Condition(checker.Critical, alarms.First)}
	count := format.Textf("was in danger %d times in %s", alarms.Count, format.Rough(alarms.Times.Recurrence().Last.Sub(alarms.First)))

	var stalled []uint32
	var longest checker.Seconds
	var alarming []checker.Incident
	for _, i := range slices.Concat(incidents.Open, incidents.Past) {
		switch {
		case i.LastEvidence.Before(alarms.First):
		case i.Cause == incident.Stall:
			stalled, longest = append(stalled, i.Place.Side...), max(longest, i.LongestStall)
		case i.Paged.After(alarms.First):
			alarming = append(alarming, i)
		}
	}
	slices.Sort(stalled)

	const unstable = "the cluster is unstable: "
	switch hosts := f.Refs(slices.Compact(stalled)); {
	case len(hosts) > 0 && longest.Duration() >= f.CutAfter:
		// A host that stalls for this long looks like a network partition to its peers, so the stalls explain the alarms.
		c.Account.Fault.Text = format.Textf(unstable+"%s stalled for up to %s, and the cluster %s", checker.ListNodes(hosts), longest, count)
		c.instruction = incident.Instruction{Action: incident.ActionReduceLoad, Target: checker.NodesTarget(hosts...)}
	case len(alarming) == 1 && len(alarming[0].Fault.Where.Across) > 0 && !alarming[0].Cause.IsLocal():
		// A single network fault has caused all alarms, so the text can name its paths.
		paths := alarming[0].Fault.Where
		c.Account.Fault.Text = format.Textf(unstable+"it %s because of %s", count, checker.PathsText(paths))
		c.instruction = incident.Instruction{Action: cmp.Or(pathActions[alarming[0].Cause], incident.ActionRepair), Target: paths}
		if first, found := deadLinkFirst(f, c.instruction.Action, paths, incidents.Open); found {
			c.instruction = first
		}
	default:
		c.Account.Fault.Text = format.Textf(unstable+"it %s", count)
		c.instruction = readLogs(f)
	}

	c.Account.add(incident.EffectOther, format.Textf("if this happens again, you will be notified only if a node stays without quorum, or is about to be fenced"))
	if c.instruction.Action != incident.ActionReadLog {
		c.Account.Fault.Where = c.instruction.Target
		c.instruction.Avoid = incident.AvoidCorosyncRestart
	}
	if facts.ForcedQuorum(f) {
		// Any repair that brings the missing nodes back after a forced quorum could run guests twice.
		c.instruction = ForcedInstruction(f)
	}

	return []Condition{c}
}
