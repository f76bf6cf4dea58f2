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
		outcome = "if this lasts: n1, n2, n3 keep quorum with 3 of 5 votes; s1, s2 lose quorum (2 of 5, 3 needed)"
		advice  = "1. Check the power of s1 and s2, and start them if they are off. 2. If they are on, repair the line between sites north and south. " +
			"Do not stop n1, n2 or n3"
	)

	n := Firing()

	i := &n.Incident
	i.Title = format.TextOf(fault + "; " + outcome)
	i.Fault = incident.Fault{Text: format.TextOf(fault)}
	i.Effects = []incident.Effect{{Kind: incident.EffectOutcome, Text: format.TextOf(outcome)}}
	i.Advice = format.TextOf(advice)

	n.Report.Standing = &checker.ClusterStatus{
		State: checker.NotSafe, Ground: checker.ReasonSplit, Incident: i.Key, Advice: i.Advice,
		Summary: []format.Text{format.TextOf("site north lost contact with site south"), format.TextOf("site north will keep quorum")},
	}
	n.Report.Outcome.ResetCost.In = &checker.Until{
		Earliest: checker.Seconds(61 * time.Second), Likely: checker.Seconds(64 * time.Second), Latest: checker.Seconds(67 * time.Second),
	}

	return n
}
