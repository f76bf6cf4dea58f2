package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
)

// Traffic that fills a small buffer on a line brings a short wait and a little loss at once. No port or task shows that queue,
// and its loss soon counts as a property of the line. This file keeps the traffic in the message about that loss.

// waitWithLoss returns how much longer the round trips of an incident have been since its loss began, or 0. After an hour, a
// longer route is more likely than traffic.
func waitWithLoss(f *facts, i *Incident) (longest time.Duration) {
	const togetherWithin = 2 * time.Minute

	if i.Cause != incident.Loss || i.Silent {
		return 0
	}

	for _, p := range f.paths {
		began := p.state.wander.emptyAt
		stands := f.ago(began) >= passesIn && f.within(began, time.Hour)
		together := i.Since.Sub(began).Abs() < togetherWithin

		if stands && together && p.ten != nil && i.Place.Concerns(f.edge(p)) {
			longest = max(longest, p.ten.RTT.P50-p.shortestTrip())
		}
	}

	if longest < leastQueue {
		return 0
	}
	return longest
}

// explainByWait makes that wait the reason of an incident that has no other.
func explainByWait(f *facts, i *Incident) {
	if wait := waitWithLoss(f, i); wait > 0 && i.Reason == "" {
		i.Reason = units.Textf("a wait of %s began with the loss, as in a full queue", roundWait(Seconds(wait))).String()
	}
}
