package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// A busy host stalls all the time, also while its network fails. So a stall is the cause of an incident only if it is
// long enough for the effect.

// stallFactor is how many times longer than a stall the silence may be that it causes.
const stallFactor = 2

// harmlessStall reports whether a symptom is a stall that is too short to explain any silence that opens an incident.
func (x Symptom) harmlessStall() bool {
	return x.Cause == Stall && x.Severity < Warning && stallFactor*x.Gap < settleFor
}

// weighStall records a symptom of a stall. Loss or delay long after the last stall has another cause.
func (i *Incident) weighStall(now time.Time, x Symptom) {
	switch {
	case x.Cause == Stall:
		i.stalled = now
		if x.Severity >= Warning && now.Sub(i.stopped) <= x.Gap+badFor { // Its Corosync did not answer because it stood still.
			delete(i.Evidence, Corosync)
		}
		i.brief = (i.brief || i.LongestStall == 0) && x.Severity < Warning
		i.LongestStall = max(i.LongestStall, format.Seconds(x.Gap))
	case x.Cause.IsStatistical() && !i.stalled.IsZero() && now.Sub(i.stalled) > ownWithin:
		delete(i.Evidence, Stall)
	}
}

// exceedsStall reports whether the incident has done more than its stalls can explain. silence is the time for which
// none of its paths has carried anything.
func (i *Incident) exceedsStall(now time.Time, silence time.Duration) bool {
	ago := now.Sub(i.stalled) // The symptoms of a stall outlast it by badFor.
	endedBefore := ago >= badFor && ago+badFor > silence
	tooShort := silence > stallFactor*i.LongestStall.Duration()
	split := len(i.Lost) > 0 || i.NoQuorum

	return i.Silent && (endedBefore || tooShort) || split && i.brief
}

// stalls returns the oldest incident of stalls, or nil.
func (s *State) stalls() (oldest *Incident) {
	for k := range s.Open {
		if i := &s.Open[k]; i.onlyStalls() && (oldest == nil || i.Since.Before(oldest.Since)) {
			oldest = i
		}
	}

	return oldest
}

func (i *Incident) onlyStalls() bool { return i.Cause == Stall && !i.Silent && len(i.Lost) == 0 }

// joinStalls makes one fault of stalls on several hosts: what starves one usually starves the others. It makes one move in a Step.
func (s *State) joinStalls(e *Evidence) {
	first := s.stalls()
	if first == nil {
		return
	}

	k := slices.IndexFunc(s.Open, func(i Incident) bool { return i.Key != first.Key && i.onlyStalls() })
	if k < 0 {
		return
	}

	place, second := first.Place.union(s.Open[k].Place), s.Open[k].Key
	place.Host, place.Inside, place.Link = true, false, AllLinks

	s.move(e, first, place)
	if other := s.Open.find(second); other != nil && second != place.Key() {
		s.move(e, other, place)
	}
}

// stallExplains reports whether bad paths began during the newest stall of the incident, and are no worse than that.
func (i *Incident) stallExplains(now time.Time, f fault) bool {
	longest := i.LongestStall.Duration()
	during := f.since.Before(i.stalled) && i.stalled.Sub(f.since) <= longest+activeFor

	return i.Cause == Stall && now.Sub(i.stalled) <= activeFor && during && !f.outlasts(stallFactor*longest)
}
