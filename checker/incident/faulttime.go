package incident

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// This file says how long the fault of an incident lasted, and whether it is repaired or loses packets. It is pure.

// rejoinWithin is how long after the end of a cut the ring may need to take all nodes back.
const rejoinWithin = 10 * time.Second

// Lasted returns how long the fault of an incident has lasted, without the calm period. A single cut lasted for as long as
// nothing passed, although its incident has evidence until the ring is whole again.
func Lasted(i *Incident) time.Duration {
	evident := max(cmp.Or(i.Warned, i.Ended).Sub(i.Since), 0)

	gap := i.WorstGap.Duration()
	if i.Cause == Cut && i.Quiet == 0 && gap > 0 && (evident-gap).Abs() <= rejoinWithin {
		return gap
	}

	return evident
}

const (
	// A fault that has come once is repaired after this time without evidence.
	repairedAfter = 15 * time.Second

	// Incidents are remembered for a day.
	remembered = 24 * time.Hour
)

// Repaired returns the incidents of the last day whose faults of paths and hosts have ended, and are not expected back.
func Repaired(now time.Time, open, past []Incident) []*Incident {
	return slices.DeleteFunc(recent(now, open, past), func(i *Incident) bool {
		if !i.Removed.IsZero() { // What has left the cluster cannot come back.
			return false
		}

		stands := i.Ended.IsZero() && i.Verdict.ActiveLevel > policy.Noted

		return stands || i.Tolerated || now.Sub(i.Warned) < repairedAfter
	})
}

// recent returns the incidents of paths and hosts of the last day, the oldest first.
func recent(now time.Time, open, past []Incident) (all []*Incident) {
	for _, list := range [][]Incident{past, open} {
		for k := range list {
			if i := &list[k]; !i.Traits().Condition && now.Sub(i.Warned) < remembered {
				all = append(all, i)
			}
		}
	}

	slices.SortStableFunc(all, func(a, b *Incident) int { return a.Since.Compare(b.Since) })

	return all
}
