package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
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

// weighStall records a symptom of a stall, and drops evidence that would give the incident a wrong cause. A fault of a node itself
// outranks all network causes (see mostLikely), so old evidence of a stall must be removed.
func (i *Incident) weighStall(now time.Time, x Symptom) {
	if x.Cause == Loss && x.Severity >= Warning {
		i.noteLoss(now)
	}

	switch {
	case x.Cause == Stall:
		i.stalled = now
		if x.Severity >= Warning && now.Sub(i.stopped) <= x.Gap+badFor {
			// Corosync did not answer because its host stalled, not because it had stopped.
			delete(i.Evidence, Corosync)
		}
		i.brief = (i.brief || i.LongestStall == 0) && x.Severity < Warning
		i.LongestStall = max(i.LongestStall, format.Seconds(x.Gap))
	case x.Cause.IsStatistical() && !i.stalled.IsZero() && now.Sub(i.stalled) > ownWithin:
		// Packet loss or latency long after the last stall has another cause.
		delete(i.Evidence, Stall)
	case x.Cause == Loss && !i.Place.Host && i.losing.To.Sub(i.losing.From) > ownWithin+i.LongestStall.Duration():
		// A host that keeps stalling never has a pause of that length, and would be blamed for its lossy link for ever.
		delete(i.Evidence, Stall)
	}
}

// noteLoss prolongs the time in which the paths have lost packets without a break.
func (i *Incident) noteLoss(now time.Time) {
	if now.Sub(i.losing.To) > badFor {
		i.losing.From = now
	}
	i.losing.To = now
}

// exceedsStall reports whether the incident has done more than its stalls can explain. silence is the time for which
// none of its paths has carried anything.
func (i *Incident) exceedsStall(now time.Time, silence time.Duration) bool {
	ago := now.Sub(i.stalled) // The symptoms of a stall outlast it by badFor.
	endedBefore := ago >= badFor && ago+badFor > silence
	tooShort := silence > stallFactor*i.LongestStall.Duration()
	split := len(i.Lost) > 0 || i.NoQuorum

	return (i.Silent && (endedBefore || tooShort)) || (split && i.brief)
}

// outweighsStalls reports whether the incident is a network fault that has done more than the stalls of its hosts could: it has lost
// many packets, carried nothing for much longer than any stall, or got nodes fenced.
func (i *Incident) outweighsStalls() bool {
	gap := i.WorstGap.Duration()
	cut := i.Cause == Cut && gap >= badFor && gap > stallFactor*i.LongestStall.Duration()
	lossy := i.Cause.IsLossOrDelay() && i.hasLostMany()

	return cut || lossy || i.fencedByNetwork()
}

// onlyStallsOrDelays reports whether the incident is stalls, or the short delays that stalls also cause.
func (i *Incident) onlyStallsOrDelays() bool {
	return i.Cause == Stall || (i.Cause == Delay && i.Queue.Longest == 0 && !i.hasLostMany())
}

func (i *Incident) hasLostMany() bool { return i.Period.Loss.Lost >= period.EnoughLost }

// dateCutAfterStalls lets the fault of an incident begin with a cut, if the incident has only been about stalls and their short
// gaps until then. The stalls of a host have the key of the paths to it, so the cut would otherwise be dated at the first stall.
func (i *Incident) dateCutAfterStalls(cut fault) {
	longest := max(stallFactor*i.LongestStall.Duration(), activeFor)

	// The gaps of this Step are not counted yet, so this holds only when the first cut grows too long for a stall.
	firstCut := cut.outlasts(longest) && i.WorstGap.Duration() <= longest
	if firstCut && i.LongestStall > 0 && !i.hasLostMany() {
		i.Period.From = cut.since
	}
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

// joinStalls merges the incidents about stalls on several hosts, because whatever overloads one host usually overloads the others.
// It merges one pair in each Step.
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
