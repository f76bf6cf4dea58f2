package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// An incident stays open for a calm period after its fault, so that a fault that comes back causes no second alert. But an
// incident that merely waits must not affect the diagnosis of the next fault. So it becomes inactive ("rests") activeFor
// after its last evidence: no bad path, lost token or partition is attributed to it. A new fault with the same key
// reactivates ("wakes") it, and is then diagnosed from scratch.

// rests reports whether the last evidence of an incident is too old for it to be active. Just after the agent's start it
// measures the age up to that start, because the agent has not yet seen which faults go on.
func (s *State) rests(now, evidence time.Time) bool {
	if s.atStart(now) {
		now = s.began
	}

	return now.Sub(evidence) > activeFor
}

// Resting reports whether the fault of an open incident has ended, and all its evidence has faded.
func (i *Incident) Resting() bool { return i.resting }

// Began returns when the fault last began: at Since, or when it came back.
func (i *Incident) Began() time.Time { return instants.Later(i.Since, i.Returned) }

// flickers reports whether the fault of an incident is intermittent: it shows only now and then, and not always on the same paths.
func (i *Incident) flickers() bool {
	// A node that was off has its incident from its peers, and has seen neither the gap nor the alarm.
	brief := i.WorstGap.Duration() < badFor && !i.Alarmed() && i.Worst < Critical

	return i.Cause.IsStatistical() || i.onPaths() && brief
}

// ignores reports whether an inactive incident must not take a fault as its own. It takes only what may be the next
// occurrence of its intermittent fault, and a fresh cut of a whole place is not that.
func (i *Incident) ignores(f fault) bool {
	cleanCut := f.kind == silent && f.whole && f.fresh()

	return i.resting && (cleanCut || !i.flickers())
}

// wake reactivates an incident for a new fault. It keeps the costs so far, and clears the evidence.
func (i *Incident) wake(now time.Time, place Place, cause Cause, since time.Time) {
	i.causeBefore = i.Cause
	i.Returned = instants.Later(since, i.Warned)
	i.renewed = i.Returned
	i.evident(now)

	// The timeline keeps only the newest return.
	i.Timeline = slices.DeleteFunc(slices.Clone(i.Timeline), func(x Event) bool { return x.Kind == EventReturned })
	i.note(i.Returned, EventReturned, "the fault has recurred")

	i.setPlace(place, nil)
	i.Cause, i.Evidence = cause, map[Cause]format.Seconds{}
	i.Reason, i.Outlook, i.Queue = "", nil, Queue{}
	i.gap, i.stalled, i.yielded, i.brief = 0, time.Time{}, time.Time{}, false
}

// wakeWith reactivates an incident if a peer reports that its fault has come back.
func (i *Incident) wakeWith(e *Evidence, t PeerIncident) {
	back := i.resting && e.after(t.Warned, i.Warned) && e.Now.Sub(t.Warned) < badFor
	nextFlicker := i.flickers() && (t.Cause == i.Cause || t.Cause.IsStatistical())

	if back && !nextFlicker {
		i.wake(e.Now, t.Named, t.Cause, t.Warned)
	}
}
