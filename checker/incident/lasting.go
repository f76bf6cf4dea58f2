package incident

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// A fault has one record in the history until its repair, but its alert may end earlier: when Corosync tolerates a persistent fault,
// or when a cut replaces that fault. The record then waits among the past incidents with Period.Lasts set, and the next alert about
// the same fault resumes it. No level or cluster status depends on a waiting record.

// Lasting returns the past incidents whose faults go on.
func Lasting(past []Incident) (all []Incident) {
	for k := range past {
		if past[k].Period.Lasts {
			all = append(all, past[k])
		}
	}

	return all
}

// goesOn reports whether the fault of an incident outlasts its alert. hidden says that a cut has replaced the fault, so that it
// cannot be measured now.
func (s *State) goesOn(e *Evidence, i *Incident, hidden bool) bool {
	if s.lastingAt(i.Key) >= 0 || !i.Removed.IsZero() || i.LineWasRise() {
		return false
	}
	if i.resumed() {
		return hidden || e.lineOf(i) != nil
	}

	return i.Cause.IsLossOrDelay() && e.lineOf(i) != nil
}

// outlast notes that the fault of an incident goes on after its alert.
func (i *Incident) outlast(e *Evidence) {
	i.Period.Lasts, i.Period.Opened = true, i.firstOpened()
	if i.Line = cmp.Or(e.lineOf(i), i.Line, i.pastLine); i.Line != nil && !i.Cause.IsLossOrDelay() {
		i.Cause = i.Line.Cause // The first seconds of the cut have already changed the cause.
		i.classify()
	}

	if i.Severity == OK {
		i.Timeline = slices.DeleteFunc(slices.Clone(i.Timeline), func(x Event) bool { return x.Kind == EventSeverity && x.At.Equal(e.Now) })
		i.note(e.Now, EventOutlasts, "no more notifications are sent about it, but the fault has not ended")
	}
	i.Severity = OK
}

// resumed reports whether an incident is about a fault that has had an earlier alert.
func (i *Incident) resumed() bool { return i.firstOpened().Before(i.Opened) }

// resume continues the waiting record at the place of an incident. The incident takes over the times of that fault, and the whole
// record once it becomes a warning. A cut, congestion or an alarm is a separate fault.
func (s *State) resume(now time.Time, i *Incident) {
	k := s.lastingAt(i.Key)
	if k < 0 || s.Past[k].Line == nil {
		return
	}

	fault := s.Past[k]
	switch sameLine := i.Cause == fault.Cause && !i.Alarmed() && i.fits(fault.Line); {
	case !sameLine && i.resumed() && i.Silent == (i.Cause == Cut):
		// The incident looked like the old fault in its first seconds, but is a new one. Give it its own times again.
		i.Period = Period{From: instants.Later(i.Since, i.renewed), To: i.Period.To}
	case !sameLine:
		// This is another fault. If it turns into a cut, beginCut separates the two.
	case fault.Alarm.Raised() && i.shown():
		// The record is the entry of an outage, and the next outage needs a separate entry. Close the record instead of resuming it.
		s.Past = slices.Clone(s.Past)
		s.Past[k].Period.Lasts = false
		i.Period = Period{From: now}
	default:
		i.Period = fault.Period
		i.Period.From, _ = Span(&fault)
		i.Period.Lasts = false

		if i.shown() {
			i.includeEarlier(&fault)
			s.Past = slices.Delete(slices.Clone(s.Past), k, k+1)
		}
	}
}

// followLasting prolongs the faults that last without an alert, and ends those that are repaired. retuned says that Corosync has new
// timers, which is added to the timelines.
func (s *State) followLasting(e *Evidence, retuned bool) {
	for k := range s.Open {
		if i := &s.Open[k]; retuned && i.shown() {
			i.noteTimers(e.LossAnalysis.Tuned)
		}
	}
	if !slices.ContainsFunc(s.Past, lasts) || (e.Periods == s.periods && !retuned) {
		return
	}

	s.Past = slices.Clone(s.Past)
	for k := range s.Past {
		fault := &s.Past[k]
		if !fault.Period.Lasts {
			continue
		}

		line := e.lineOf(fault)
		fault.Line = cmp.Or(line, fault.Line)
		s.followPeriod(e, fault)
		fault.noteRemoval(e)
		if retuned {
			fault.noteTimers(e.LossAnalysis.Tuned)
		}

		if !fault.Removed.IsZero() || (line == nil && s.hasStopped(e, fault)) {
			fault.Period.Lasts, fault.Tolerated, fault.Ended = false, false, e.Now
		}
	}
	newestFirst(s.Past)
}

// noteTimers adds a change of Corosync's timers to the timeline. The analysis reports it late, so newer events may be there.
func (i *Incident) noteTimers(at time.Time) {
	k := len(i.Timeline)
	for k > 0 && i.Timeline[k-1].At.After(at) {
		k--
	}
	if k == 0 && len(i.Timeline) > 0 { // The change came before the first sign of the fault.
		return
	}

	event := Event{At: at, Kind: EventTimers, What: "corosync.conf has changed the timers"}
	i.Timeline = shorten(slices.Insert(slices.Clone(i.Timeline), k, event))
}

func lasts(i Incident) bool { return i.Period.Lasts }

func newestFirst(past []Incident) {
	slices.SortStableFunc(past, func(a, b Incident) int { return b.Ended.Compare(a.Ended) })
}

// withoutOldest drops the oldest fault that has ended from a list that is too long.
func withoutOldest(past []Incident) []Incident {
	for k := len(past) - 1; k >= 0 && len(past) > maxPast; k-- {
		if !past[k].Period.Lasts {
			return slices.Delete(past, k, k+1)
		}
	}

	return past[:min(len(past), maxPast)]
}

// hasStopped reports whether the paths of a fault have been measured for long enough without it. It is not enough that the loss
// analysis finds no persistent fault there: it also finds none after a restart, or while the paths are cut.
func (s *State) hasStopped(e *Evidence, fault *Incident) bool {
	const missedGaps = 5

	if e.LossAnalysis == nil || (fault.Period.Loss.Lost > 0 && !fault.lossHasStopped(fault.courses(e.Periods))) {
		return false
	}
	if fault.Line == nil || fault.Line.Interruptions.Count == 0 {
		return true
	}

	gaps := fault.Line.Interruptions
	quiet := e.Now.Sub(instants.Later(fault.Period.To, s.began))

	// Recurring gaps have stopped once missedGaps of them would have been expected.
	return quiet >= missedGaps*gaps.Over.Duration()/time.Duration(gaps.Count)
}

// lineOf returns the persistent fault that continues the fault of an incident, or nil.
func (e *Evidence) lineOf(i *Incident) *PersistentFault {
	if e.LossAnalysis == nil {
		return nil
	}

	for _, line := range []*PersistentFault{e.LossAnalysis.Line, e.LossAnalysis.Whole} {
		if i.Period.GoesOnAs(line) && slices.ContainsFunc(line.Paths, i.Place.crosses) && (i.Period.Lasts || i.Tolerated || i.Steady || i.fits(line)) {
			return line
		}
	}

	return nil
}

// lastingAt returns the position of the past incident with a key whose fault goes on, or -1.
func (s *State) lastingAt(key string) int {
	for k := range s.Past {
		if s.Past[k].Period.Lasts && s.Past[k].Key == key {
			return k
		}
	}

	return -1
}

// includeEarlier adds the events and costs that the fault has had before this incident.
func (i *Incident) includeEarlier(fault *Incident) {
	known := func(x Event) bool { return x.Kind == EventFirstSign || slices.Contains(fault.Timeline, x) }

	i.Timeline = shorten(slices.Concat(fault.Timeline, slices.DeleteFunc(slices.Clone(i.Timeline), known)))
	i.TokenLosses += fault.TokenLosses
	i.Worst = max(i.Worst, fault.Worst)
	i.WorstGap = max(i.WorstGap, fault.WorstGap)
}
