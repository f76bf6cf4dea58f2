package incident

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file determines when the fault of an incident began and ended, and whether it is repaired.

// Period is the time of a fault itself. The other times of an incident are those of its alert, which include the delay of detection
// and the effects on the ring. Use Span to read a Period.
type Period struct {
	// From is the first lost packet or gap. It is zero if that is the incident's Since.
	From time.Time `json:"from,omitzero"`

	// To is the last sign of the fault so far. It is zero if the fault shows only in its effects.
	To time.Time `json:"to,omitzero"`

	// Loss counts the packets in that time, outside of downtimes. LossBefore is the share that the same paths lost before it.
	Loss       period.Count `json:"loss,omitzero"`
	LossBefore float64      `json:"loss_before,omitempty"`

	// WorstLoss counts those of the worst period in that time.
	WorstLoss period.Count `json:"worst_loss,omitzero"`

	// Lasts says that the alert has ended, and its fault has not.
	Lasts bool `json:"lasts,omitempty"`

	// Opened is when the first alert about the fault opened. It is zero if that is the incident's own time.
	Opened time.Time `json:"opened,omitzero"`
}

// Span returns the beginning of an incident's fault, and its last sign. All lists, pages and notifications show these two times.
func Span(i *Incident) (from, to time.Time) {
	from = cmp.Or(i.Period.From, i.Since)
	to = cmp.Or(i.Period.To, i.Since.Add(evidentFor(i)))

	return from, instants.Later(from, to)
}

// Lasted returns how long the fault of an incident has lasted, without the recovery period.
func Lasted(i *Incident) time.Duration {
	from, to := Span(i)

	return to.Sub(from)
}

// rejoinWithin is how long after the end of a cut the ring may need to take all nodes back.
const rejoinWithin = 10 * time.Second

// evidentFor returns how long an incident has had evidence. For a single cut it returns the length of the gap, because the evidence
// continues until the ring has re-formed, which is longer than the fault.
func evidentFor(i *Incident) time.Duration {
	evident := max(cmp.Or(i.LastEvidence, i.Ended).Sub(i.Since), 0)

	gap := i.WorstGap.Duration()
	if i.Cause == Cut && i.Quiet == 0 && gap > 0 && (evident-gap).Abs() <= rejoinWithin {
		return gap
	}

	return evident
}

// prolong moves the last sign of the fault to a symptom, unless the symptom is only an effect, or a more exact time is known.
func (i *Incident) prolong(now time.Time, x Symptom) {
	switch {
	case x.Cause == Stall:
		i.prolongStall(now, x.Gap)
	case x.Cause == Flows && !x.Last.IsZero():
		i.flowsTimed = true
		i.seenAt(x.Last)
	case x.Cause == Flows && i.flowsTimed, x.Cause == Cut, x.Cause == Loss && i.Period.Loss.Lost > 0:
		// These have more exact sources: the last lost packet of the flow, prolongCut, and the periods of the paths.
	case x.Cause == i.Cause, i.Cause == Unknown && x.Cause != Knet:
		i.seenAt(now)
	}
}

// prolongStall records a stall when it first shows, or grows. Its symptom is repeated for some seconds afterwards, which must not
// count as more stalling.
func (i *Incident) prolongStall(now time.Time, length time.Duration) {
	if now.Sub(i.stalled) < breakFor && length <= i.stallLength {
		return
	}

	i.stallLength = length
	i.seenAt(now)
	if from, _ := Span(i); from.After(now.Add(-length)) {
		i.Period.From = now.Add(-length)
	}
}

// prolongCut moves the last sign of the fault to the end of a path's gap, which a peer reports with a delay. Any busy host or lossy
// link has short gaps, so those count only if the fault has had no longer gaps.
func (i *Incident) prolongCut(now time.Time, x Symptom, b *badPath) {
	least := breakFor
	if i.Cause == Cut {
		least = min(least, i.WorstGap.Duration()/2)
	}

	// Long after the repair of a lossy link, a short gap is a busy or a booting host.
	afterLoss := i.hasLostMany() && x.Gap < badFor && b.onset.Sub(i.Period.To) > badFor

	if x.Cause == Cut && x.Gap >= least && !afterLoss {
		end := instants.Later(b.onset.Add(x.Gap), now.Add(-timeError))
		i.seenAt(instants.Earlier(end, now))
	}
}

func (i *Incident) seenAt(at time.Time) { i.Period.To = instants.Later(i.Period.To, at) }

// absorbPeriod widens the Period to that of another incident about the same fault.
func (i *Incident) absorbPeriod(part *Incident) {
	own, _ := Span(i)
	if from, _ := Span(part); from.Before(own) {
		i.Period.From = from
	}

	i.seenAt(part.Period.To)
	if part.Key == i.Key {
		i.Period.Opened = cmp.Or(i.Period.Opened, part.Period.Opened)
	}
}

// followPeriod updates the Period from evidence other than symptoms: unusual latency, the gaps of a persistent fault, and the
// periods of the paths.
func (s *State) followPeriod(e *Evidence, i *Incident) {
	// After congestion, the mean latency takes most of a minute to fall. It counts only while the paths still show the fault.
	if i.Unusual != nil && !i.Verdict.Repaired && (!HasQueue(i) || slices.ContainsFunc(i.courses(e.Periods), i.showsIn)) {
		i.seenAt(e.Now)
	}

	if line := i.Line; line != nil && !line.Last.IsZero() && i.fits(line) {
		i.seenAt(line.Last)
		if from, _ := Span(i); line.First.Before(from) && line.First.After(EndOfPrevious(i, s.Past)) {
			i.Period.From = line.First
		}
	}

	if e.Periods != s.periods {
		i.followPaths(e.Periods, EndOfPrevious(i, s.Past))
	}
}

// EndOfPrevious returns the last sign of the earlier faults at the place of an incident, or zero if there were none.
func EndOfPrevious(i *Incident, past []Incident) (end time.Time) {
	for k := range past {
		if o := &past[k]; o.Key == i.Key && !o.Ended.IsZero() && o.firstOpened().Before(i.firstOpened()) {
			_, to := Span(o)
			end = instants.Later(end, to)
		}
	}

	return end
}

// firstOpened returns when the first alert about the fault opened. Together with the key it names the fault.
func (i *Incident) firstOpened() time.Time { return cmp.Or(i.Period.Opened, i.Opened) }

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

		return stands || i.Tolerated || now.Sub(i.LastEvidence) < repairedAfter
	})
}

// recent returns the incidents of paths and hosts of the last day, the oldest first.
func recent(now time.Time, open, past []Incident) (all []*Incident) {
	for _, list := range [][]Incident{past, open} {
		for k := range list {
			if i := &list[k]; !i.Traits().Condition && now.Sub(i.LastEvidence) < remembered {
				all = append(all, i)
			}
		}
	}

	slices.SortStableFunc(all, func(a, b *Incident) int { return a.Since.Compare(b.Since) })

	return all
}
