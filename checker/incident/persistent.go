package incident

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// The loss analysis (checker/risk/lines) finds persistent faults: steady packet loss, or recurring gaps and delays. The code calls
// such a fault a line. Lost packets that a line explains produce no Symptom, so track.go opens no incident for it. This file assigns
// the line to exactly one incident, whose level then follows the forecast of token timeouts.

// placeFault assigns the persistent fault to its incident, and removes it from the others. It opens an incident if there is none.
// That incident is dropped again unless package policy raises its level.
func (s *State) placeFault(e *Evidence) {
	if e.LossAnalysis == nil { // The agent has restarted, and has yet to read its record.
		return
	}

	owner := s.assignFault(e, e.LossAnalysis.Line)

	for k := range s.Open {
		switch i := &s.Open[k]; {
		case i == owner:
			i.Line = e.LossAnalysis.Line
		case i.Steady && e.LossAnalysis.leavesOut(i.Place, owner):
			// The analysis forecasts only the worse of two faults. This incident has the other, and keeps its last forecast.
		default:
			i.Line, i.pastLine = nil, cmp.Or(i.Line, i.pastLine)
		}
	}
}

// assignFault returns the incident that a persistent fault belongs to, or nil. If the fault has a forecast, it opens, moves
// or merges incidents, so that exactly one covers its paths.
func (s *State) assignFault(e *Evidence, line *PersistentFault) *Incident {
	if line == nil || len(line.Paths) == 0 {
		return nil
	}
	if !line.Judged() {
		// The place is not certain yet, so no incident is opened or moved.
		return s.earlyIncidentOf(line, nil)
	}

	place := e.placeOf(line.Paths)
	owner := cmp.Or(s.at(place), s.earlyIncidentOf(line, nil))
	if owner == nil {
		owner = s.begin(e, place, line.Cause, line.Since)
		owner.LastEvidence, owner.inactive = line.Since, true
		owner.Evidence[line.Cause] = format.Seconds(time.Second)
	}
	if !owner.fits(line) {
		// Another fault, such as a cut, is at the same place. Leave the paths of its incident unchanged.
		return owner
	}

	// The first symptoms appear on only some of the paths, and may have opened several incidents. Merge them.
	if piece := s.earlyIncidentOf(line, owner); piece != nil && !piece.Steady && piece.partOf(place) {
		key := owner.Key
		s.move(e, piece, owner.Named)
		owner = s.Open.find(key)
	}
	if !owner.Named.crossesAll(line.Paths) && !owner.Steady {
		s.move(e, owner, place)
		owner = s.Open.find(place.Key())
	}
	if owner.Line != line || len(owner.Ends) == 0 {
		owner.setPlace(place, line.Paths)
		owner.part = nil
	}

	return owner
}

// earlyIncidentOf returns an open incident, other than except, that a persistent fault explains and that covers some of its
// paths, or nil. It prefers one that already has a persistent fault.
func (s *State) earlyIncidentOf(line *PersistentFault, except *Incident) (found *Incident) {
	for k := range s.Open {
		i := &s.Open[k]
		if i == except || !i.fits(line) || !slices.ContainsFunc(line.Paths, i.Place.crosses) {
			continue
		}
		if found == nil || (i.Line != nil && found.Line == nil) {
			found = i
		}
	}

	return found
}

// fits reports whether a persistent fault can explain everything that an incident has seen.
func (i *Incident) fits(line *PersistentFault) bool {
	if i.differsFrom(line) {
		return false
	}
	if i.lossOutlastsJitter(line) {
		return true
	}
	if !i.onPaths() || i.Silent || (i.Queue.Longest > 0 && !i.Steady) {
		return false
	}

	switch i.Cause {
	case Loss, Knet, Unknown:
		return true
	case Cut:
		// Packet loss explains short gaps, but neither a real cut nor an alarm.
		return i.Verdict.Kind != policy.Cut && !i.Alarmed()
	case Delay:
		return line.Interruptions.LongestDelay > 0 || line.Loss.Lost > 0 || i.Probes.Lost > 0 || i.Steady || i.Unusual != nil
	}

	return false
}

// differsFrom reports whether a persistent fault reaches beyond the place of an incident, and is another fault: it lacks the
// incident's loss, or the incident has fenced nodes without it. The stalls of busy hosts look like delays on all paths, and would
// otherwise rename the incident of a lossy link as soon as that is repaired.
func (i *Incident) differsFrom(line *PersistentFault) bool {
	lacksLoss := line.Loss.Lost == 0 && i.hasLostMany()

	return (lacksLoss || i.hasFenced(time.Time{})) && !i.Place.crossesAll(line.Paths)
}

// leavesOut reports whether the analysis has seen a second fault at a place, but has no forecast for it. owner is the incident of
// the first fault, and may be nil.
func (s *LossAnalysis) leavesOut(p Place, owner *Incident) bool {
	whole := cmp.Or(s.Whole, s.Line)
	if whole == nil {
		return false
	}

	besideOwner := func(x Path) bool { return p.crosses(x) && (owner == nil || !owner.Place.crosses(x)) }
	for path, count := range whole.Counts {
		if count.Lost >= period.FewLost && besideOwner(path) {
			return true
		}
	}

	return slices.ContainsFunc(whole.Paths, besideOwner)
}

// followFault derives Steady and Tolerated. before and forecast are the forecasts of the place in the last Step and in this Step.
func (i *Incident) followFault(now time.Time, before, forecast policy.Risk) {
	wasSteady := i.Steady
	ofLine := i.Line != nil && i.fits(i.Line) && !i.Verdict.Repaired

	i.Steady = ofLine && (i.Verdict.Foreseen || i.Verdict.TooLossy) && forecast.Known()
	i.Tolerated = ofLine && i.Line.Judged() && i.Verdict.ActiveLevel == policy.Noted && !i.LineWasRise()

	if i.Tolerated && wasSteady {
		i.note(now, EventTolerated, "Corosync tolerates the fault")
	}
	if i.Steady && i.Verdict.Tuned.Equal(now) && policy.WorseBy*forecast.PerHour <= before.PerHour {
		i.note(now, EventTolerated, "Corosync tolerates the fault better")
		i.Helped = now
	}

	if i.Steady || (i.HeldByPeer(now) && i.onPaths() && !i.Alarmed()) {
		// A persistent fault produces no symptoms. Renew the evidence here, or the incident would become inactive while the fault
		// lasts.
		i.LastEvidence, i.inactive = now, false
	}

	// Replace the evidence, so that the first notification names the persistent cause. The first forecast explains the late packets
	// so far, unless congestion delayed them.
	explained := i.Steady && !wasSteady && i.Queue.Longest == 0
	if ofLine && i.Line.Judged() && (explained || now.Sub(i.delayedAt) >= badFor) {
		i.Evidence = map[Cause]format.Seconds{i.Line.Cause: format.Seconds(deadFor)}
		i.Loss = max(i.Loss, float64(policy.Packets(i.Line.Loss.Ratio()).RoundTrips()))
	}
}

// placeOf returns the smallest place that has all these paths.
func (e *Evidence) placeOf(paths []Path) Place {
	var all []Place
	for _, link := range e.links(AllLinks) {
		onLink := slices.DeleteFunc(slices.Clone(paths), func(p Path) bool { return p.Link != link })
		all = append(all, e.places(onLink)...)
	}
	if len(all) == 0 { // Their link has been removed.
		all = e.places(paths)
	}

	place := all[0]
	for _, p := range all[1:] {
		place = place.union(p)
	}
	if e.Links < 2 {
		place.Link = AllLinks
	}
	place.Inside = place.Inside || !place.crossesAll(paths)

	return place.usual(e.Nodes)
}

// Usual reports whether the incident is about a persistent fault, and its paths are no worse than that fault explains.
func (i *Incident) Usual(now time.Time) bool {
	return i.Steady && i.Line.Judged() && !i.Outgrown(now)
}

// Outgrown reports whether the paths of the incident have a recent symptom that its persistent fault does not explain.
func (i *Incident) Outgrown(now time.Time) bool {
	return i.Line.Judged() && now.Sub(i.symptomAt) < badFor
}

// HeldByPeer reports whether a peer's analysis says that the fault causes token timeouts, while this node's analysis does not.
func (i *Incident) HeldByPeer(now time.Time) bool {
	return !i.Steady && now.Sub(i.costlyAtPeer) < badFor
}

// beginCut replaces the incident of a persistent fault with a new incident for a cut at the same place, under the same key. The
// persistent fault lasts meanwhile, and gets an incident again when the cut has ended. Pointers into s.Open are invalid afterwards.
func (s *State) beginCut(e *Evidence, old Incident, since time.Time) *Incident {
	s.Open = slices.DeleteFunc(s.Open, func(i Incident) bool { return i.Key == old.Key })

	cut := s.begin(e, old.Named, Cut, since)
	cut.inherit(old)
	cut.setPlace(old.Place, old.seenPaths())
	cut.Timeline, cut.Returned, cut.Split, cut.Helped = old.Timeline, old.Returned, old.Split, old.Helped
	cut.Line, cut.gap = old.Line, old.gap

	switch {
	case !old.shown():
	case s.goesOn(e, &old, true):
		if old.Alarm.Raised() && !old.Alarm.Starts[0].Before(since) {
			// The alarm began with the cut, so the record of the persistent fault must not be blamed for it.
			old.Impact, old.Worst, old.Paged, old.Split = outage.Impact{}, Warning, time.Time{}, time.Time{}
		}
		old.outlast(e)
		s.Past = old.end(e.Now, s.Past)
		fallthrough
	case old.resumed():
		cut.Period, cut.FenceCause = Period{From: since, Opened: e.Now}, nil // Earlier fencing stays in the record of the persistent fault.
	default:
		cut.Period = old.Period
	}

	cut.replacedLineAt, cut.Verdict.Kind = since, policy.Cut
	cut.note(since, EventCause, "the cause is now "+Cut.String())

	return cut
}
