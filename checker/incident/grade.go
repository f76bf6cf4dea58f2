package incident

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// grade determines the cause and the severity of every incident, and moves those that have ended to the past. An incident that never
// became a warning is dropped.
func (s *State) grade(e *Evidence) {
	open := slices.Grow[Open](nil, len(s.Open))
	for _, i := range s.Open {
		s.gradeIncident(e, &i)

		switch {
		case i.Severity != OK:
			open = append(open, i)
		case i.shown():
			i.restoreFenceCause()
			if s.goesOn(e, &i, false) {
				i.outlast(e)
			}
			s.Past = i.end(e.Now, s.Past)
		}
	}
	s.Open = open
}

// reopen opens a new incident for a persistent fault or for unusual latency whose incident has ended in this Step. Otherwise the
// cluster would count as safe until the next Step.
func (s *State) reopen(e *Evidence) {
	if len(s.Past) == 0 || !s.Past[0].Ended.Equal(e.Now) {
		return
	}

	if a := e.LossAnalysis; a != nil {
		if owner := s.assignFault(e, a.Line); owner != nil {
			owner.Line = a.Line
		}
	}
	s.placeUnusual(e)

	for k := range s.Open {
		if i := &s.Open[k]; i.Severity == OK { // It is new, and has not been graded.
			s.gradeIncident(e, i)
		}
	}
}

func (s *State) gradeIncident(e *Evidence, i *Incident) {
	i.consequences(e, s.overtaken(i) || s.besideSplit(e, i))
	i.noteRemoval(e)
	i.judgeSilence(e.Now, s.silence(i))
	i.Outdated = i.repeatedAt.Equal(e.Now) && e.Now.Sub(i.caused) >= breakFor

	s.judge(e, i)
	i.judgeCause(e.Now)
	i.followLevel(e.Now, i.HasKey(e.Entry))
	s.resume(e.Now, i)
	s.followPeriod(e, i)
	s.holdPeriod(e, i)
	i.classify()
}

// judgeSilence drops the evidence that a lasting silence has made obsolete. silence is the time for which none of the incident's
// paths has carried anything.
func (i *Incident) judgeSilence(now time.Time, silence time.Duration) {
	i.Silent = silence >= badFor
	if silence >= deadFor {
		// The link is dead, however it behaved before.
		for _, c := range []Cause{Loss, Delay, MTU, Flows} {
			delete(i.Evidence, c)
		}
	}

	if i.exceedsStall(now, silence) {
		delete(i.Evidence, Stall)
	}
}

// judgeCause sets the cause.
func (i *Incident) judgeCause(now time.Time) {
	cause := i.mostLikely()
	if cause == i.Cause {
		return
	}
	// A fault that has just recurred is diagnosed anew. Finding the same cause again is not worth a line in the timeline.
	asBefore := cause == i.causeBefore && now.Sub(i.Returned) < ownWithin
	if i.Cause != Unknown && !asBefore {
		i.note(now, EventCause, "the cause is now "+cause.String())
	}
	i.Cause = cause
	i.Reason = ""
}

// end returns the past incidents with this one as the newest.
func (i *Incident) end(now time.Time, past []Incident) []Incident {
	i.Ended = now
	_, i.Period.To = Span(i)
	i.Line = cmp.Or(i.Line, i.pastLine)
	i.Advice, i.Instruction = format.Text{}, Instruction{}

	// The symptom of a stall lasts for seconds, and can open and end an incident in every Step. Keep only the newest, or these would
	// push all other incidents out of the list.
	if len(past) > 0 && i.Cause == Stall && i.repeats(&past[0]) {
		past = past[1:]
	}

	return withoutOldest(append([]Incident{*i}, past...))
}

// repeats reports whether an ending incident repeats another that has only just ended without an alarm.
func (i *Incident) repeats(ended *Incident) bool {
	same := ended.Key == i.Key && ended.Cause == i.Cause

	return same && i.Ended.Sub(ended.Ended) < badFor && !ended.Alarm.Raised()
}

// consequences updates the members and the quorum that the incident has cost, and its outlook. overtaken says that another incident
// explains why nodes have lost contact, so that this incident does not become critical for it.
func (i *Incident) consequences(e *Evidence, overtaken bool) {
	i.Lost = slices.DeleteFunc(slices.Clone(i.Lost), func(node uint32) bool {
		switch {
		case !e.configured(node), e.Unjoined:
			// The node was removed, or this node's Corosync is not running and knows no members. The node is no longer lost, but has
			// not returned either.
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
	active := e.Now.Sub(i.LastEvidence) < badFor
	parts := active && !overtaken && !i.Usual(e.Now) && i.parted(e)
	if len(i.Lost) > 0 || i.NoQuorum || parts {
		i.noteEvidence(e.Now)
		i.endanger(e.Now)
	}

	if active {
		i.Outlook = nil
	}
	if active && i.Cause.IsLossOrDelay() {
		i.Outlook = e.Outlook(i.Key)
	}
}

// overtaken reports whether an incident is on one link, and another link across its place has failed since. The later failure has
// its own incident, which reports the combined impact.
func (s *State) overtaken(i *Incident) bool {
	return i.Place.Link != AllLinks && slices.ContainsFunc(s.bad, func(b badPath) bool {
		otherLink := b.Link != i.Place.Link && i.Place.Separates(b.A, b.B)
		return otherLink && b.kind == silent && b.witnessed && b.onset.Sub(i.Began()) > 2*timeError
	})
}

// besideSplit reports whether an incident is packet loss or latency, while another incident partitions the cluster.
func (s *State) besideSplit(e *Evidence, i *Incident) bool {
	if !i.Cause.IsLossOrDelay() || i.Divides(e.Now, e.Division) {
		return false
	}

	return s.Open.first(func(other *Incident) bool { return other.Divides(e.Now, e.Division) }) != nil
}

// silence returns for how long nothing has passed on any of the incident's bad paths; zero if something passes on one of them.
func (s *State) silence(i *Incident) time.Duration {
	if i.Usual(s.At) {
		// The incident is about a persistent fault that is no worse than usual, so a silent path belongs to another incident.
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

// cutBeside reports whether a path of a degraded link is silent because of another incident, which cuts only some paths of that
// link.
func (s *State) cutBeside(slow *Incident, p Path) bool {
	return (slow.Cause.IsLossOrDelay() || slow.Verdict.Kind == policy.Gap) && slices.ContainsFunc(s.Open, func(cut Incident) bool {
		return cut.Cause == Cut && cut.Silent && cut.Place.crosses(p) && !cut.Place.crossesAll(slow.seenPaths())
	})
}

// parted reports whether most node pairs across the incident's place have lost contact on all links, among the pairs whose state is
// known. Behind a shared switch, most pairs of one node suffice.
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
	most := format.Seconds(0)
	for _, s := range i.Evidence {
		most = max(most, s)
	}
	for cause := causes - 1; cause > Unknown; cause-- {
		if cause == Knet && i.Cause == Cut && i.Bad.Duration() < deadFor {
			// After a short cut, knet may keep the link down for longer than the cut lasted. That must not replace the cause.
			break
		}
		if cause == Loss && !i.replacedLineAt.IsZero() && i.Bad.Duration() < deadFor {
			// The cut has replaced a persistent fault, and the probes that were lost during the cut still count as packet loss.
			continue
		}
		if s := i.Evidence[cause]; s > 0 && (cause.IsLocal() || 4*s >= most) {
			return cause
		}
	}
	return i.Cause
}
