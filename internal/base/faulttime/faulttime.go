// Package faulttime says how long the fault of an incident lasted, and whether it is repaired, comes and goes, or loses packets. It is pure.
package faulttime

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
)

// rejoinWithin is how long after the end of a cut the ring may need to take all nodes back.
const rejoinWithin = 10 * time.Second

// Lasted returns how long the fault of an incident has lasted, without the calm period. A single cut lasted for as long as
// nothing passed, although its incident has evidence until the ring is whole again.
func Lasted(i *incident.Incident) time.Duration {
	evident := max(cmp.Or(i.Warned, i.Ended).Sub(i.Since), 0)

	gap := i.WorstGap.Duration()
	if i.Cause == incident.Cut && i.Quiet == 0 && gap > 0 && (evident-gap).Abs() <= rejoinWithin {
		return gap
	}

	return evident
}

const (
	// A fault that has come once is repaired after this time without evidence.
	repairedAfter = 15 * time.Second

	// A gap of outageFrom is an outage.
	outageFrom = 10 * time.Second

	// A fault comes and goes if it returns within returnsWithin, or comes often times within remembered.
	returnsWithin = 30 * time.Minute
	often         = 3
	remembered    = 24 * time.Hour
)

// LinkFlaps reports whether an incident is about one of several links that goes down again and again.
func LinkFlaps(i *incident.Incident) bool { return i.Outages.Count >= onset.Flapping }

// Series is the incidents of the last day at one place.
type Series struct {
	// Newest is the one that began last.
	Newest *incident.Incident

	// Count is their number.
	Count int

	// longestPause is the longest time between two of them.
	longestPause time.Duration
}

// Often reports whether the fault has come too often for a mishap and its repetition.
func (s Series) Often() bool { return s.Count >= often }

// returns reports whether the fault must be expected back. As in a calm period, that holds until it has stayed away for
// twice its longest pause.
func (s Series) returns(now time.Time) bool {
	repeats := s.Often() || s.Count > 1 && s.longestPause <= returnsWithin

	return repeats && now.Sub(s.Newest.Warned) < max(2*s.longestPause, s.Newest.Calm.Duration())
}

// Returning returns the faults of paths and hosts that come and go, and have had several incidents.
func Returning(now time.Time, open, past []incident.Incident) []Series {
	return returning(now, recent(now, open, past))
}

func returning(now time.Time, incidents []*incident.Incident) []Series {
	var all []Series
	for _, i := range incidents {
		if neededRepair(i) || i.Blip() || i.Faint() || i.Tolerated {
			continue
		}

		k := slices.IndexFunc(all, func(s Series) bool { return s.Newest.Key == i.Key })
		if k < 0 {
			all = append(all, Series{Newest: i, Count: 1})
			continue
		}

		s := &all[k]
		s.longestPause = max(s.longestPause, i.Since.Sub(s.Newest.Warned))
		s.Newest = i
		s.Count++
	}

	return slices.DeleteFunc(all, func(s Series) bool { return !s.returns(now) })
}

// neededRepair reports whether a fault was an outage, which does not go by itself as loss, a short gap or a stall does.
// Its calm period covers its return.
func neededRepair(i *incident.Incident) bool {
	if i.Cause.Steady() || i.Cause == incident.Stall {
		return false
	}

	paged := len(i.Alarm.Starts) > 0 || !i.Split.IsZero()

	// A node that was off, or had no agent, learns of its own outage only when that ends.
	toldByOthers := i.Worst == incident.Critical && i.Opened.Sub(i.Since) >= outageFrom

	return paged || toldByOthers || i.Cause.Own() || i.WorstGap.Duration() >= outageFrom
}

// Repaired returns the incidents of the last day whose faults of paths and hosts have ended, and are not expected back.
func Repaired(now time.Time, open, past []incident.Incident) []*incident.Incident {
	incidents := recent(now, open, past)
	series := returning(now, incidents)

	return slices.DeleteFunc(incidents, func(i *incident.Incident) bool {
		if !i.Removed.IsZero() { // What has left the cluster cannot come back.
			return false
		}

		wait := repairedAfter
		if i.Quiet.Duration() >= repairedAfter { // It has come back before, within this incident.
			wait = i.Calm.Duration()
		}

		return now.Sub(i.Warned) < wait || slices.ContainsFunc(series, func(s Series) bool { return s.Newest.Key == i.Key })
	})
}

// recent returns the incidents of paths and hosts of the last day, the oldest first.
func recent(now time.Time, open, past []incident.Incident) (all []*incident.Incident) {
	for _, list := range [][]incident.Incident{past, open} {
		for k := range list {
			if i := &list[k]; !i.Traits().Condition && now.Sub(i.Warned) < remembered {
				all = append(all, i)
			}
		}
	}

	slices.SortStableFunc(all, func(a, b *incident.Incident) int { return a.Since.Compare(b.Since) })

	return all
}
