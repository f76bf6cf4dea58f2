package incident

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// An incident follows its alert. That ends when Corosync tolerates a line, or when a cut takes its place, although the line
// still loses packets. State.Lasting keeps such a fault until it is repaired, and the next incident there continues it.
// No level or state depends on that list.

// A State keeps maxLasting of these faults. It forgets the repaired ones first.
const maxLasting = 10

// keepLasting notes what becomes of the fault of an incident that ends. It reports whether that is one of the lasting faults.
func (s *State) keepLasting(e *Evidence, i *Incident) bool {
	k := indexOfFault(s.Lasting, i)
	line := e.lineOf(i)
	goesOn := line != nil && i.Cause.IsLossOrDelay() && i.Removed.IsZero() && !i.LineWasRise()

	if cutShort := i.Severity != OK; cutShort && k >= 0 { // A cut hides the line, and does not repair it.
		goesOn = goesOn || s.Lasting[k].Period.Lasts
	}

	if k < 0 && (!goesOn || s.lastingAt(i.Key) != nil) {
		return false
	}
	i.Period.Lasts, i.Period.Opened = goesOn, i.firstOpened()

	fault := *i
	if goesOn && i.Severity == OK {
		fault.Timeline = slices.DeleteFunc(slices.Clone(i.Timeline), func(x Event) bool { return x.Kind == EventSeverity && x.At.Equal(e.Now) })
		fault.note(e.Now, EventOutlasts, "no more messages are sent about it, but the fault has not ended")
	}

	others := slices.Clone(s.Lasting)
	if k >= 0 {
		fault.includeEarlier(&others[k])
		others = slices.Delete(others, k, k+1)
	}
	fault.Line = cmp.Or(line, fault.Line)

	s.Lasting = withoutOldest(append(fault.end(e.Now, nil), others...))

	return true
}

// withoutOldest drops one fault from a list that is too long.
func withoutOldest(faults []Incident) []Incident {
	if len(faults) <= maxLasting {
		return faults
	}

	for k := len(faults) - 1; k >= 0; k-- {
		if !faults[k].Period.Lasts {
			return slices.Delete(faults, k, k+1)
		}
	}

	return faults[:maxLasting]
}

// continueLasting makes a new incident a part of the fault that lasts at its place. A cut, a queue or an alarm is a fault of its own.
func (s *State) continueLasting(now time.Time, i *Incident) {
	switch fault := s.lastingAt(i.Key); {
	case fault == nil || fault.Line == nil:
	case i.sameFault(fault):
		if i.Cause == Cut && i.Silent { // In its first seconds it has looked like the line.
			i.Period = Period{From: instants.Later(i.Since, i.renewed), To: i.Period.To, Opened: now}
		}
	case i.Cause == fault.Cause && !i.Alarmed() && i.fits(fault.Line):
		i.Period = fault.Period
		i.Period.From, _ = Span(fault)
		i.Period.Lasts = false
	}
}

// continuesLasting reports whether an incident is about the fault that lasts at its place.
func (s *State) continuesLasting(i *Incident) bool {
	fault := s.lastingAt(i.Key)

	return fault != nil && i.sameFault(fault)
}

// followLasting prolongs the lasting faults, and ends those that are repaired. retuned says that Corosync has new timers.
func (s *State) followLasting(e *Evidence, retuned bool) {
	const newTimers = "corosync.conf has changed the timers"

	for k := range s.Open {
		if i := &s.Open[k]; retuned && i.shown() {
			i.note(e.Now, EventTimers, newTimers)
		}
	}
	if !slices.ContainsFunc(s.Lasting, func(fault Incident) bool { return fault.Period.Lasts }) {
		return
	}

	s.Lasting = slices.Clone(s.Lasting)
	for k := range s.Lasting {
		fault := &s.Lasting[k]
		if i := s.Open.find(fault.Key); !fault.Period.Lasts || i != nil && i.shown() && i.sameFault(fault) {
			continue
		}

		line := e.lineOf(fault)
		fault.Line = cmp.Or(line, fault.Line)
		s.followPeriod(e, fault)
		fault.noteRemoval(e)
		if retuned {
			fault.note(e.Now, EventTimers, newTimers)
		}

		if !fault.Removed.IsZero() || line == nil && s.hasStopped(e, fault) {
			fault.Period.Lasts, fault.Tolerated, fault.Ended = false, false, e.Now
		}
	}
}

// hasStopped reports whether the paths of a fault have been measured for long enough without it. That the loss analysis has no
// line there is not enough: it has none after a restart, or while the paths are cut.
func (s *State) hasStopped(e *Evidence, fault *Incident) bool {
	const missedGaps = 5

	if e.LossAnalysis == nil || fault.Period.Loss.Lost > 0 && !fault.lossHasStopped(e.Periods) {
		return false
	}
	if fault.Line == nil || fault.Line.Interruptions.Count == 0 {
		return true
	}

	gaps := fault.Line.Interruptions
	quiet := e.Now.Sub(instants.Later(fault.Period.To, s.began))

	return quiet >= missedGaps*gaps.Over.Duration()/time.Duration(gaps.Count)
}

// lineOf returns the persistent fault as which the fault of an incident goes on, or nil.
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

// lastingAt returns the fault with a key that has not been repaired, or nil.
func (s *State) lastingAt(key string) *Incident {
	if k := slices.IndexFunc(s.Lasting, func(fault Incident) bool { return fault.Key == key && fault.Period.Lasts }); k >= 0 {
		return &s.Lasting[k]
	}

	return nil
}

// sameFault reports whether an incident is a part of a fault that has outlasted an incident.
func (i *Incident) sameFault(fault *Incident) bool {
	return i.Period.Opened.Equal(fault.Period.Opened) && (i.Key == fault.Key || slices.Contains(i.Former, fault.Key))
}

// indexOfFault returns the position of the lasting fault that an incident is a part of, or -1.
func indexOfFault(lasting []Incident, i *Incident) int {
	return slices.IndexFunc(lasting, func(fault Incident) bool { return i.sameFault(&fault) })
}

// includeEarlier adds the events and costs that the fault has had before this incident.
func (i *Incident) includeEarlier(fault *Incident) {
	known := func(x Event) bool { return x.Kind == EventFirstSign || slices.Contains(fault.Timeline, x) }

	i.Timeline = shorten(slices.Concat(fault.Timeline, slices.DeleteFunc(slices.Clone(i.Timeline), known)))
	i.TokenLosses += fault.TokenLosses
	i.Resets = slices.Concat(fault.Resets, i.Resets)
	i.Split = cmp.Or(fault.Split, i.Split)
	i.Worst = max(i.Worst, fault.Worst)
	i.WorstGap = max(i.WorstGap, fault.WorstGap)
}
