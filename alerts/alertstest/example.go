package alertstest

import (
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file has the values behind examples in the manual, so that tests can compare the two.

// ExampleWarning returns the first notification about a cut between two sites. It is Firing with a standing.
func ExampleWarning() alerts.Notification {
	const (
		fault   = "site south is down or cut off"
		outcome = "if this lasts: n1, n2, n3 will keep quorum with 3 of 5 votes; s1, s2 will lose quorum (2 of 5 votes, 3 needed)"
	)

	n := Firing()

	i := &n.Incident
	i.Title = format.TextOf(fault + "; " + outcome)
	i.Fault = incident.Fault{Text: format.TextOf(fault)}
	i.Effects = []incident.Effect{{Kind: incident.EffectOutcome, Text: format.TextOf(outcome)}}

	o := n.Report.Outcome
	line := incident.Target{Kind: incident.TargetLine, Nodes: o.Loses, Across: o.Keeps, Sites: []string{"north", "south"}, Link: incident.AllLinks}
	i.Instruction = incident.Instruction{Action: incident.ActionStartOrRepair, Target: line, Avoid: incident.AvoidStopOnThisSide, Needed: o.Keeps}
	i.Advice = checker.InstructionText(i.Instruction)

	n.Report.Standing = &checker.ClusterStatus{
		State: checker.NotSafe, Ground: checker.ReasonSplit, Incident: i.Key, Instruction: i.Instruction, Advice: i.Advice,
		Detail:  format.Textf("if this lasts, %s", o.ResetCost.Foreseen()),
		Summary: []format.Text{format.TextOf("site north lost contact with site south"), format.TextOf("site north will keep quorum")},
	}
	n.Report.Outcome.ResetCost.In = &checker.Until{
		Earliest: checker.Seconds(61 * time.Second), Likely: checker.Seconds(64 * time.Second), Latest: checker.Seconds(67 * time.Second),
	}

	return n
}
