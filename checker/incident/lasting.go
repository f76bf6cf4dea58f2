package incident

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// A survey finds the lasting property of a line: steady loss, or gaps and waits that recur. What that explains is no
// Sign. This file gives the line to one incident, whose level then follows its forecast.

// placeLine gives the line of the survey to its incident. It opens one if there is none, which lasts for only this Step
// unless its level rises.
func (s *State) placeLine(e *Evidence) {
	if e.Survey == nil { // The agent has restarted, and has yet to read its record.
		for k := range s.Open {
			s.Open[k].takeLine(s.Open[k].Line)
		}
		return
	}

	line := e.Survey.Line
	owner := s.assignFault(e, line)

	for k := range s.Open {
		switch i := &s.Open[k]; {
		case i == owner:
			i.takeLine(line)
		case i.Steady && e.Survey.leavesOut(i.Place, owner): // Its last estimate holds.
		default:
			i.takeLine(nil)
		}
	}
}

// reassignFault gives the line an incident of its own in the Step in which that of its alarm has ended. Without one, the
// cluster would count as safe until the next Step.
func (s *State) reassignFault(e *Evidence) {
	if e.Survey == nil {
		return
	}

	line := e.Survey.Line
	hadIt := func(i Incident) bool { return i.Ended.Equal(e.Now) && i.Line == line && len(i.Alarm.Starts) > 0 }
	if !line.Judged() || !slices.ContainsFunc(s.Past, hadIt) {
		return
	}

	if owner := s.assignFault(e, line); owner != nil && owner.Severity == OK { // It is new, and has not been graded.
		owner.takeLine(line)
		s.gradeIncident(e, owner)
	}
}

// takeLine sets the line of an incident. While loss is counted anew, the last forecast holds.
func (i *Incident) takeLine(line *PersistentFault) {
	switch {
	case line == nil:
		i.forecast, i.pastLine = policy.Risk{}, cmp.Or(i.Line, i.pastLine)
	case line.Judged():
		i.forecast = riskOf(*line.TokenLoss, line.Since)
	}
	i.Line = line
}

// assignFault returns the incident of a line, or nil. A judged line has exactly one, at its place.
func (s *State) assignFault(e *Evidence, line *PersistentFault) *Incident {
	if line == nil || len(line.Paths) == 0 {
		return nil
	}
	if !line.Judged() {
		return s.firstSignOf(line, nil)
	}

	place := e.placeOf(line.Paths)
	owner := cmp.Or(s.at(place), s.firstSignOf(line, nil))
	if owner == nil {
		owner = s.begin(e, place, line.Cause, line.Since)
		owner.Warned, owner.resting = line.Since, true
		owner.Evidence[line.Cause] = format.Seconds(time.Second)
	}
	if !owner.fits(line) {
		return owner
	}

	// The first signs of a line show only a part of it, and may have opened several incidents.
	if piece := s.firstSignOf(line, owner); piece != nil && !piece.Steady && piece.partOf(place) {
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

// firstSignOf returns the incident that has the trouble of a line on some of its paths, apart from one. It prefers one that
// has had the line.
func (s *State) firstSignOf(line *PersistentFault, except *Incident) (found *Incident) {
	for k := range s.Open {
		i := &s.Open[k]
		if i == except || !i.fits(line) || !slices.ContainsFunc(line.Paths, i.Place.crosses) {
			continue
		}
		if found == nil || i.Line != nil && found.Line == nil {
			found = i
		}
	}

	return found
}

// fits reports whether a line can be the whole fault of an incident.
func (i *Incident) fits(line *PersistentFault) bool {
	if !i.onPaths() || i.Silent || i.Queue.Longest > 0 && !i.Steady {
		return false
	}

	switch i.Cause {
	case Loss, Knet, Unknown:
		return true
	case Cut:
		return i.Verdict.Kind != policy.Cut && len(i.Alarm.Starts) == 0
	case Delay:
		return line.Interruptions.LongestDelay > 0 || i.Probes.Lost > 0 || i.Steady
	}

	return false
}

// leavesOut reports whether a place has a second fault, which the survey has seen but not judged. owner has the Line, and may be nil.
func (s *LossAnalysis) leavesOut(p Place, owner *Incident) bool {
	whole := cmp.Or(s.Whole, s.Line)
	if whole == nil {
		return false
	}

	besideOwner := func(x Path) bool { return p.crosses(x) && (owner == nil || !owner.Place.crosses(x)) }
	for path, count := range whole.Counts {
		if count.Lost >= onset.FewLost && besideOwner(path) {
			return true
		}
	}

	return slices.ContainsFunc(whole.Paths, besideOwner)
}

// followLine makes the line the fault of an incident, if it fits. One that has raised the level keeps the incident awake.
func (i *Incident) followLine(now time.Time) {
	wasSteady := i.Steady
	ofLine := i.Line != nil && i.fits(i.Line)

	i.Steady = ofLine && (i.Verdict.Foreseen || i.Verdict.TooLossy) && i.forecast.Known()
	i.Tolerated = ofLine && i.Line.Judged() && i.Verdict.ActiveLevel == policy.Noted

	if i.Tolerated && wasSteady {
		i.note(now, EventTolerated, "Corosync tolerates the line")
	}
	if i.Steady && i.Verdict.Tuned.Equal(now) && policy.WorseBy*i.forecast.PerHour <= i.lastRate {
		i.note(now, EventTolerated, "Corosync tolerates the line better")
		i.Helped = now
	}
	i.lastRate = i.forecast.PerHour

	if i.Steady || i.HeldByPeer(now) && i.onPaths() && len(i.Alarm.Starts) == 0 {
		i.Warned, i.resting = now, false
	}
	if ofLine && i.Line.Judged() && now.Sub(i.delayedAt) >= badFor {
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

// Usual reports whether the incident is about a line that does only what it is known to do.
func (i *Incident) Usual(now time.Time) bool {
	return i.Steady && i.Line.Judged() && !i.Outgrown(now)
}

// Outgrown reports whether the paths of the incident do more than its Line explains.
func (i *Incident) Outgrown(now time.Time) bool { return i.Line.Judged() && now.Sub(i.signed) < badFor }

// HeldByPeer reports whether the line of the incident costs tokens according to a peer, although not to this node.
func (i *Incident) HeldByPeer(now time.Time) bool { return !i.Steady && now.Sub(i.heldAt) < badFor }

// yieldToCut makes the incident of a line that of a cut of its place, as if it had opened with that cut. The record of the
// place stays, so the line gets an incident again when this one has ended.
func (i *Incident) yieldToCut(since time.Time) {
	if !i.Steady && !i.Tolerated {
		return
	}

	i.Steady, i.Tolerated, i.Probes = false, false, Count{}
	i.Cause, i.Evidence = Cut, map[Cause]format.Seconds{}
	i.Since, i.yielded = since, since
	i.Bad, i.Quiet = 0, 0
	i.TokenLosses, i.Loss, i.WorstGap, i.Reason = 0, 0, 0, ""
	i.Outlook, i.Verdict.Kind = nil, policy.Cut
	i.note(since, EventCause, "the cause is now "+Cut.String())
}
