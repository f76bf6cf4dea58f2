package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// An incident stays open for a recovery period after its fault, so that a recurring fault causes no second alert. But an incident
// that merely waits must not affect the diagnosis of the next fault. It therefore becomes inactive activeFor after its last
// evidence: no bad path, token timeout or partition is attributed to it. A new fault with the same key reactivates the incident, and
// is then diagnosed from scratch.

// isStale reports whether the last evidence of an incident is too old for the incident to be active. Just after the agent's start,
// the age is measured up to that start, because the agent has not yet seen which faults continue.
func (s *State) isStale(now, evidence time.Time) bool {
	if s.atStart(now) {
		now = s.began
	}

	return now.Sub(evidence) > activeFor
}

// Inactive reports whether the fault of an open incident has ended, and all its evidence has faded.
func (i *Incident) Inactive() bool { return i.inactive }

// Began returns when the fault last began: at Since, or when it recurred.
func (i *Incident) Began() time.Time { return instants.Later(i.Since, i.Returned) }

// isIntermittent reports whether the fault of an incident shows only now and then, and not always on the same paths.
func (i *Incident) isIntermittent() bool {
	// Check Worst too: a node that was off has adopted the incident from its peers, and has seen neither the gap nor the alarm.
	brief := i.WorstGap.Duration() < badFor && !i.Alarmed() && i.Worst < Critical

	return i.Cause.IsStatistical() || (i.onPaths() && brief)
}

// ignores reports whether an inactive incident must not take a fault as its own. It takes only what may be the next
// occurrence of its intermittent fault, and a fresh cut of a whole place is not that.
func (i *Incident) ignores(f fault) bool {
	cleanCut := f.kind == silent && f.whole && f.fresh()

	return i.inactive && (cleanCut || !i.isIntermittent())
}

// reactivate makes an incident active again for a new fault. It keeps the costs so far, and clears the evidence.
func (i *Incident) reactivate(now time.Time, place Place, cause Cause, since time.Time) {
	i.causeBefore = i.Cause
	i.Returned = instants.Later(since, i.LastEvidence)
	i.renewed = i.Returned
	i.noteEvidence(now)

	// The timeline keeps only the newest return.
	i.Timeline = slices.DeleteFunc(slices.Clone(i.Timeline), func(x Event) bool { return x.Kind == EventReturned })
	i.note(i.Returned, EventReturned, "the fault has recurred")

	i.setPlace(place, nil)
	i.Cause, i.Evidence = cause, map[Cause]format.Seconds{}
	i.Reason, i.Outlook, i.Queue = "", nil, Queue{}
	i.gap, i.stalled, i.replacedLineAt, i.brief = 0, time.Time{}, time.Time{}, false
}

// reactivateFromPeer reactivates an incident if a peer reports that its fault has recurred. The next occurrence of an intermittent
// fault does not count, because clearing the evidence would lose its cause.
func (i *Incident) reactivateFromPeer(e *Evidence, t PeerIncident) {
	back := i.inactive && e.after(t.LastEvidence, i.LastEvidence) && e.Now.Sub(t.LastEvidence) < badFor
	nextOccurrence := i.isIntermittent() && (t.Cause == i.Cause || t.Cause.IsStatistical())

	if back && !nextOccurrence {
		i.reactivate(e.Now, t.Named, t.Cause, t.LastEvidence)
	}
}
