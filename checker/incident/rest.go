package incident

import (
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// An incident stays open for a calm period after its fault, so that a fault that comes back causes no second alert. But an
// incident that merely waits must not affect the diagnosis of the next fault. So it becomes inactive ("rests") activeFor
// after its last evidence: no bad path, lost token or partition is attributed to it. A new fault with the same key
// reactivates ("wakes") it, and is then diagnosed from scratch.

// rest decides whether an incident is inactive in this Step.
func (s *State) rest(now time.Time, i *Incident) {
	i.resting = s.rests(now, i.Warned)
	if i.resting {
		i.restorePreviousCause()
	}
}

// rests reports whether the last evidence of an incident is too old for it to be active. Just after the agent's start it
// measures the age up to that start, because the agent has not yet seen which faults go on.
func (s *State) rests(now, evidence time.Time) bool {
	if s.atStart(now) {
		now = s.began
	}

	return now.Sub(evidence) > activeFor
}

// judgement is the diagnosis of an incident, saved when it is reactivated.
type judgement struct {
	place    Place
	paths    []Path
	cause    Cause
	evidence map[Cause]format.Seconds
	reason   string
	returned time.Time
	queue    Queue
	period   Period
	gap      time.Duration

	title   format.Text
	fault   Fault
	effects []Effect
}

// restorePreviousCause restores the diagnosis from before the incident was reactivated, if the earlier fault raised an alarm
// and the later one did not. The closing message then describes the serious fault, and not the minor one that followed.
func (i *Incident) restorePreviousCause() {
	was := i.before
	if was == nil || !i.Alarmed() || !i.Verdict.Endangered.Before(i.Returned) {
		return
	}

	i.setPlace(was.place, was.paths)
	i.Cause, i.Evidence, i.Reason, i.Returned = was.cause, maps.Clone(was.evidence), was.reason, was.returned
	i.Queue, i.Period, i.gap, i.before = was.queue, was.period, was.gap, nil
}

// restorePreviousWords is restorePreviousCause for an incident that ends, and so is not described again.
func (i *Incident) restorePreviousWords() {
	was := i.before
	if i.restorePreviousCause(); was != nil && i.before == nil {
		i.Title, i.Fault, i.Effects = was.title, was.fault, was.effects
		i.classify()
	}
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

// wake reactivates an incident for a new fault. It keeps the costs so far, saves the diagnosis, and clears the evidence.
func (i *Incident) wake(now time.Time, place Place, cause Cause, since time.Time) {
	i.before = &judgement{i.Place, i.seenPaths(), i.Cause, i.Evidence, i.Reason, i.Returned, i.Queue, i.Period, i.gap, i.Title, i.Fault, i.Effects}
	i.Returned = instants.Later(since, i.Warned)
	i.renewed = i.Returned
	i.evident(now)

	// The timeline keeps only the newest return.
	i.Timeline = slices.DeleteFunc(slices.Clone(i.Timeline), func(x Event) bool { return x.Kind == EventReturned })
	i.note(i.Returned, EventReturned, "it has come back")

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
