package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// stepAlarms adds the newest alarm of any incident to those of the cluster.
func stepAlarms(f *facts, prev policy.Alarms, open []Incident) policy.Alarms {
	var newest time.Time
	for k := range open {
		newest = instants.Later(newest, open[k].Alarm.Since())
	}

	return prev.Step(f.now, newest)
}

// unstableConditions reports a cluster with one alarm after another, and what these have in common. Its message stands for
// those of all its incidents.
func unstableConditions(f *facts, alarms policy.Alarms, incidents *incident.State) []condition {
	if !alarms.Unstable() {
		return nil
	}

	c := condition{Condition: incident.Kind(policy.Unstable).Condition(Critical, alarms.First)}
	count := format.Textf("%d alarms in %s", alarms.Count, format.Rough(alarms.Times.Course().Last.Sub(alarms.First)))

	var stalled []uint32
	var longest Seconds
	var alarming []Incident
	for _, i := range slices.Concat(incidents.Open, incidents.Past) {
		switch {
		case i.Warned.Before(alarms.First):
		case i.Cause == incident.Stall:
			stalled, longest = append(stalled, i.Place.Side...), max(longest, i.LongestStall)
		case i.Paged.After(alarms.First):
			alarming = append(alarming, i)
		}
	}
	slices.Sort(stalled)

	const unstable = "the cluster is unstable: "
	switch hosts := f.refs(slices.Compact(stalled)); {
	case len(hosts) > 0 && longest.Duration() >= f.cutAfter:
		c.account.fault.Text = format.Textf(unstable+"%s stood still for up to %s, with %s", listed(hosts), longest, count)
		c.instruction = incident.Instruction{Action: incident.ActionReduceLoad, Target: nodesTarget(hosts...)}
	case len(alarming) == 1 && len(alarming[0].Fault.Where.Across) > 0 && !alarming[0].Cause.Own():
		paths := alarming[0].Fault.Where
		c.account.fault.Text = format.Textf(unstable+"%s, all on %s", count, namedPaths(paths))
		c.instruction = incident.Instruction{Action: cmp.Or(pathActions[alarming[0].Cause], incident.ActionRepair), Target: paths}
	default:
		c.account.fault.Text = format.Textf(unstable+"%s", count)
		c.instruction = readLogs(f)
	}

	c.account.add(incident.EffectOther, format.Textf("further alarms are told only if a node stays without quorum, or is about to be fenced"))
	if c.instruction.Action != incident.ActionReadLog {
		c.account.fault.Where = c.instruction.Target
		c.instruction.Avoid = incident.AvoidCorosyncRestart
	}
	if forcedQuorum(f) { // The missing nodes must stay off.
		c.instruction = forcedInstruction(f)
	}

	return []condition{c}
}
