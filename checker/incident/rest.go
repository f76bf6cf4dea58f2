package incident

import (
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// An incident stays open for a calm period, so that a fault that comes back is the same alert. That must not change how
// the next fault is judged. So an incident rests once its evidence has faded: it claims no path, explains no cost and
// divides nobody. A fault with its key wakes it, and is judged as if it had opened it.

// rest notes whether an incident rests in this Step. An agent that has just started has yet to see what lasts.
func (s *State) rest(now time.Time, i *Incident) {
	if s.atStart(now) {
		now = s.began
	}

	i.resting = now.Sub(i.Warned) > activeFor
	if i.resting {
		i.restorePreviousCause()
	}
}

// judgement is what an incident has made of its fault.
type judgement struct {
	place    Place
	paths    []Path
	cause    Cause
	evidence map[Cause]format.Seconds
	reason   string
	returned time.Time
	queue    Queue
}

// restorePreviousCause gives an incident its last judgement back, if that was an alarm and what has woken it since was none. Its
// closing message is about the alarm.
func (i *Incident) restorePreviousCause() {
	was := i.before
	if was == nil || len(i.Alarm.Starts) == 0 || !i.Alarm.Last.Before(i.Returned) {
		return
	}

	i.setPlace(was.place, was.paths)
	i.Cause, i.Evidence, i.Reason, i.Returned = was.cause, maps.Clone(was.evidence), was.reason, was.returned
	i.Queue, i.before = was.queue, nil
}

// Resting reports whether the fault of an open incident has ended, and all its evidence has faded.
func (i *Incident) Resting() bool { return i.resting }

// Began returns when the fault last began: at Since, or when it came back.
func (i *Incident) Began() time.Time { return instants.Later(i.Since, i.Returned) }

// flickers reports whether the fault of an incident shows only now and then, and not always on the same paths.
func (i *Incident) flickers() bool {
	// A node that was off has its incident from its peers, and has seen neither the gap nor the alarm.
	brief := i.WorstGap.Duration() < badFor && len(i.Alarm.Starts) == 0 && i.Worst < Critical

	return i.Cause.IsStatistical() || i.onPaths() && brief
}

// ignores reports whether an incident rests, and a fault is more than its next flicker.
func (i *Incident) ignores(f fault) bool {
	cleanCut := f.kind == silent && f.whole && f.fresh()

	return i.resting && (cleanCut || !i.flickers())
}

// wake begins an incident anew. It keeps what the fault has cost, and forgets all that a judgement rests on.
func (i *Incident) wake(now time.Time, place Place, cause Cause, since time.Time) {
	i.before = &judgement{i.Place, i.seenPaths(), i.Cause, i.Evidence, i.Reason, i.Returned, i.Queue}
	i.Returned = instants.Later(since, i.Warned)
	i.renewed = i.Returned
	i.evident(now)

	// One line is enough for a fault that comes and goes.
	i.Timeline = slices.DeleteFunc(slices.Clone(i.Timeline), func(x Event) bool { return x.Kind == EventReturned })
	i.note(i.Returned, EventReturned, "it has come back")

	i.setPlace(place, nil)
	i.Cause, i.Evidence = cause, map[Cause]format.Seconds{}
	i.Reason, i.Outlook, i.Queue = "", nil, Queue{}
	i.gap, i.stalled, i.brief = 0, time.Time{}, false
}

// wakeWith wakes an incident whose fault a peer has seen come back.
func (i *Incident) wakeWith(e *Evidence, t PeerIncident) {
	back := i.resting && e.after(t.Warned, i.Warned) && e.Now.Sub(t.Warned) < badFor
	nextFlicker := i.flickers() && (t.Cause == i.Cause || t.Cause.IsStatistical())

	if back && !nextFlicker {
		i.wake(e.Now, t.Named, t.Cause, t.Warned)
	}
}
