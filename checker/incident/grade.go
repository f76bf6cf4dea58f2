package incident

import (
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/forecast"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
)

// grade determines the cause and the severity of every incident, and whether it is over.
func (s *State) grade(e *Evidence) {
	var open []Incident
	for _, i := range s.Open {
		i.consequences(e, s.overtaken(&i) || s.besideSplit(e, &i))
		i.noteRemoval(e)
		i.followAlarm(e)
		i.judgeCause(e.Now, s.silence(&i))
		i.followRepair(e.Now)

		i.Calm = max(i.Calm, min(max(2*i.Quiet, i.Bad/10), units.Seconds(mostCalm)))
		s.followBouts(e, &i)
		s.followOutages(e.Now, &i)
		i.judgeSeverity(e.Now, s.passed(&i, e.Now))
		i.classify()

		if i.Severity == OK {
			s.Past = i.end(e.Now, s.Past)
		} else {
			open = append(open, i)
		}
	}
	s.Open = open
}

// judgeCause sets the cause. silence is the time for which none of the incident's paths has carried anything.
func (i *Incident) judgeCause(now time.Time, silence time.Duration) {
	i.Silent = silence >= badFor
	if silence >= deadFor { // earlier causes no longer matter
		for _, c := range []Cause{Loss, Delay, MTU, Flows} {
			delete(i.Evidence, c)
		}
	}

	if i.exceedsStall(now, silence) {
		delete(i.Evidence, Stall)
	}

	cause := i.mostLikely()
	if cause == i.Cause {
		return
	}
	asBefore := i.before != nil && cause == i.before.cause && now.Sub(i.Returned) < ownWithin
	if i.Cause != Unknown && !asBefore {
		i.note(now, EventCause, "the cause is now "+cause.String())
	}
	i.Cause = cause
	i.Reason = ""
}

// judgeSeverity sets the severity to the worst of the calm period, unless the incident has passed without one.
func (i *Incident) judgeSeverity(now time.Time, passed bool) {
	severity := OK
	switch calm := i.Calm.Duration(); {
	case passed:
	case !i.Removed.IsZero() && now.Sub(i.Removed) >= breakFor: // By now its words tell the removal.
	case i.pagedLately(now), i.staysCritical(now):
		severity = Critical
	case now.Sub(i.Warned) < calm, i.AwaitsNextGap() && now.Sub(i.Warned) < mostCalm:
		severity = Warning
	}

	if severity != i.Severity {
		i.note(now, EventSeverity, severity.String())
	}
	i.Severity = severity
	i.Worst = max(i.Worst, severity)
}

// end returns the past incidents with this one as the newest.
func (i *Incident) end(now time.Time, past []Incident) []Incident {
	i.Ended = now
	i.Advice, i.Instruction = units.Text{}, Instruction{}
	return append([]Incident{*i}, past[:min(len(past), mostPast-1)]...)
}

// consequences updates what the incident has cost and what it is expected to cost. Lasting and expected losses keep it critical.
// It does not page for nodes that have lost each other if it is overtaken.
func (i *Incident) consequences(e *Evidence, overtaken bool) {
	i.Lost = slices.DeleteFunc(slices.Clone(i.Lost), func(node uint32) bool {
		switch {
		case !e.configured(node), e.Unjoined:
		case e.Absent(node):
			return false
		default:
			i.note(e.Now, EventMemberBack, e.Name(node)+" is a member again")
		}
		return true
	})
	if i.NoQuorum && e.Quorate {
		i.NoQuorum = false
		i.note(e.Now, EventQuorumBack, "this node has quorum again")
	}
	active := e.Now.Sub(i.Warned) < badFor
	waits := i.excused(e) || i.awaitsQueue(e.Now)
	parts := active && !overtaken && !waits && i.parted(e)
	if len(i.Lost) > 0 || i.NoQuorum || parts {
		i.evident(e.Now)
		i.Paged = e.Now
	}
	if !active {
		return
	}
	i.Outlook = nil
	if i.Cause.Random() && !i.passes(e) && !i.afterStall(e.Now) {
		i.Outlook = e.Outlook(i.Key)
	}
	if i.explained(e.Now) || i.afterLongSpell(e.Now) || i.awaitsQueue(e.Now) {
		return
	}
	if i.Outlook != nil && i.alarming(e.Now, i.Outlook.TokenLoss) {
		i.Paged = e.Now
	}
}

// awaitsQueue reports whether the first late answers have just opened the incident. A queue that fills at once takes its link
// down, and has its place and its wait a moment later.
func (i *Incident) awaitsQueue(now time.Time) bool {
	const measuredIn = time.Second

	return i.Evidence[Delay] > 0 && now.Sub(i.Opened) < measuredIn
}

// alarming reports whether an expected rate of token losses is a reason to page. Its interval must be narrow enough,
// because a few lost packets prove nothing. A line that was announced has bad minutes, too, so the rate must be clearly above its own.
func (i *Incident) alarming(now time.Time, rate forecast.Rate) bool {
	atMostEvery := lossesIn
	if i.newLoss(now) && i.Severity == Warning && now.Sub(i.Opened) >= onset.Placed { // The page would be a second message.
		atMostEvery = oftenLost
	}

	certain := rate.Most > 0 && rate.Most.Duration() <= atMostEvery
	asAnnounced := i.Steady && i.Line.Judged() && rate.Low < leeway*i.Line.TokenLoss.High

	return rate.Within(oftenLost) && certain && !asAnnounced
}

// overtaken reports whether an incident has one link, and another link across its place has been cut since. That cut has
// an incident of its own, which tells what both cost.
func (s *State) overtaken(i *Incident) bool {
	return i.Place.Link != AllLinks && slices.ContainsFunc(s.bad, func(b badPath) bool {
		otherLink := b.Link != i.Place.Link && i.Place.Separates(b.A, b.B)
		return otherLink && b.kind == silent && b.witnessed && b.onset.Sub(i.Began()) > 2*timeError
	})
}

// besideSplit reports whether an incident is loss or a queue, and another incident divides the cluster without it.
func (s *State) besideSplit(e *Evidence, i *Incident) bool {
	if e.Divides == nil || !i.Cause.Random() || e.Divides(i) {
		return false
	}

	for k := range s.Open {
		if e.Divides(&s.Open[k]) {
			return true
		}
	}
	return false
}

// silence returns for how long nothing has passed on any of the incident's bad paths; zero if something passes on one of them.
func (s *State) silence(i *Incident) time.Duration {
	if i.Usual(s.At) { // A silent path of its line is the sign of another incident.
		return 0
	}

	gaps := map[Path]time.Duration{}
	for _, b := range s.bad {
		if len(b.seen) > 0 && i.Place.crosses(b.Path) && !s.cutBeside(i, b.Path) {
			gaps[b.Path] = max(gaps[b.Path], b.gap())
		}
	}

	if len(gaps) == 0 {
		return 0
	}
	return slices.Min(slices.Collect(maps.Values(gaps)))
}

// cutBeside reports whether a path of a slow fault belongs to the cut of another incident, which spares some of its paths.
func (s *State) cutBeside(slow *Incident, p Path) bool {
	return (slow.Cause.Random() || slow.cut.short()) && slices.ContainsFunc(s.Open, func(cut Incident) bool {
		return cut.Cause == Cut && cut.Silent && cut.Place.crosses(p) && !cut.Place.crossesAll(slow.seenPaths())
	})
}

// parted reports whether more than half of the node pairs across the incident's place have lost each other on all links, of those whose
// state is known. Behind a shared device, those of one node suffice.
func (i *Incident) parted(e *Evidence) bool {
	known, lost := 0, 0
	gone := func(node uint32) bool { return e.Absent(node) && !slices.Contains(i.Lost, node) } // gone for another reason
	for _, a := range i.Place.Side {
		for _, b := range e.Nodes {
			if a == b || !i.Place.Separates(a, b) || gone(a) || gone(b) {
				continue
			}
			switch e.Pair(a, b) {
			case PairLost:
				lost++
				known++
			case PairCarries:
				known++
			}
		}
		if i.Place.Inside {
			if 2*lost > known {
				return true
			}
			known, lost = 0, 0
		}
	}
	return 2*lost > known
}

// mostLikely returns the most specific cause with at least a quarter of the evidence of the most common one. A fault of the node itself
// explains all others.
func (i *Incident) mostLikely() Cause {
	most := units.Seconds(0)
	for _, s := range i.Evidence {
		most = max(most, s)
	}
	for cause := causes - 1; cause > Unknown; cause-- {
		if cause == Knet && i.Cause == Cut && i.Bad.Duration() < deadFor { // after a short cut, knet may need longer than the cut lasted
			break
		}
		if cause == Loss && i.cutOfLine() && i.Bad.Duration() < deadFor { // the probes that the cut has lost are still being counted
			continue
		}
		if s := i.Evidence[cause]; s > 0 && (cause.Own() || 4*s >= most) {
			return cause
		}
	}
	return i.Cause
}
