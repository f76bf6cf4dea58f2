package month

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view/chart"
)

// cost is what the faults of a path have cost the cluster.
type cost struct {
	// dangers counts the incidents in which nodes were fenced, or could have been.
	dangers int
	tokens  int

	// faulty is the time of its incidents, in which it was no spare.
	faulty time.Duration
}

// costOf adds up the incidents of a path since an instant.
func costOf(incidents []checker.Incident, path incident.Path, begin time.Time) (c cost) {
	for k := range incidents {
		switch i := &incidents[k]; {
		case !i.Ended.IsZero() && i.LastEvidence.Before(begin), !i.Fault.Where.Includes(path):
		case i.Kind == incident.KindHALink:
			c.dangers++
		case i.Place.Concerns(path) && !i.Traits().Condition && !i.Cause.IsLocal():
			if len(i.Resets) > 0 || !i.Split.IsZero() {
				c.dangers++
			}
			c.tokens += i.TokenLosses
			c.faulty += incident.Lasted(i)
		}
	}

	return c
}

// tokensDuringFaults counts the tokens that the ring has lost while the path of a chart was lossy or delayed. They need no incident.
func tokensDuringFaults(c *chart.Smoke, ring []history.Point) (tokens int) {
	const leastLoss = 0.001

	for k, loss := range c.Losses() {
		n, found := slices.BinarySearchFunc(ring, c.Points[k].At, func(p history.Point, at time.Time) int { return p.At.Compare(at) })
		if found && (loss >= leastLoss || isLate(&c.Points[k])) {
			tokens += int(ring[n].TokenLosses)
		}
	}

	return tokens
}

// worseFirst orders lines by their cost, and those without incidents by their lost and late packets.
func worseFirst(a, b Line) int {
	return cmp.Or(
		cmp.Compare(b.cost.dangers, a.cost.dangers), cmp.Compare(b.cost.tokens, a.cost.tokens),
		cmp.Compare(b.cost.faulty, a.cost.faulty), cmp.Compare(b.harm, a.harm),
	)
}
