package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/internal/base/faulttime"
	"github.com/quorumwatch/quorumwatch/internal/base/phrase"
)

// This file recognizes and words faults that come again and again: a queue, loss, or the outage of one link.

// habitual reports whether a fault keeps returning. The agent then treats the link as failing even while it works.
func habitual(f *facts, i *Incident) bool {
	return i.Habitual(f.now) || faulttime.LinkFlaps(i)
}

// expectedBack reports whether the fault of an incident is likely to return.
func expectedBack(f *facts, i *Incident) bool {
	return habitual(f, i) || queuePauses(f, i) || lossPauses(f, i)
}

// lossPauses reports whether costly loss has stopped and returned within its incident. The survey needs one more peak to
// recognize such a line.
func lossPauses(f *facts, i *Incident) bool {
	costly := i.Worst == Critical || i.Line.Hurts() || len(f.in.Cluster.Links) == 1 && i.Loss >= lossTenSec
	returned := i.Quiet.Duration() >= recent && len(i.Alarm.Starts) == 0

	return i.Cause == incident.Loss && !i.Tolerated && costly && returned
}

// queuePauses reports whether the queue of an incident has filled again after a short pause. A backup pauses between its
// guests, and whenever it reads more slowly than it sends.
func queuePauses(f *facts, i *Incident) bool {
	const leastPause = 10 * time.Second // The signs of a single queue have shorter breaks.

	if i.Cause != incident.Delay || f.ago(i.Warned) >= 2*pausesFor || detour(f, i) > 0 || nextPortFull(f, i) {
		return false
	}

	pause := i.Quiet.Duration()

	return refills(f, i) || i.Queue.InUse && pause >= leastPause && pause <= pausesFor
}

// queueReturns reports whether the signs of an incident may be the first of its next queue. They must not end the state Recovering.
func queueReturns(f *facts, i *Incident) bool {
	return i.Cause == incident.Delay && slices.ContainsFunc(f.paths, func(p *path) bool {
		return !p.state.queue.fault && f.within(p.state.FaultyAt, pausesFor) && i.Place.Concerns(f.edge(p))
	})
}

// weakensOneLink reports whether a fault that is expected back has only weakened one of several links.
func weakensOneLink(f *facts, i *Incident) bool {
	if habitual(f, i) {
		return !i.Recurrence.Matters
	}
	return queuePauses(f, i) && !preferred(f, i.Place.Link)
}

// refills reports whether this node has seen the queue of an incident drain and fill again, and it was full
// lately. The incident of a line outlasts its queue.
func refills(f *facts, i *Incident) bool {
	return slices.ContainsFunc(f.paths, func(p *path) bool {
		// The next queue on this path may have an incident of its own.
		refilled := p.state.refilledAt
		own := refilled.After(i.Opened) && (f.within(refilled, recent) || i.Warned.After(refilled))

		return own && f.within(p.state.FaultyAt, 2*pausesFor) && i.Place.Concerns(f.edge(p))
	})
}

// withBouts adds to a fault how often it has come.
func withBouts(fault incident.Fault, r incident.Recurrence) incident.Fault {
	const format = "%s, for the %s time in %s"

	nth, within := phrase.Ordinal(r.Count), units.Rough(r.Began.Sub(r.First))
	fault.Text = units.Textf(format, fault.Text, nth, within)
	fault.Past = units.Textf(format, fault.Past, nth, within)

	return fault
}

// onlyFlaps reports whether the link of an incident flaps, and has no other fault at present.
func onlyFlaps(i *Incident) bool {
	return faulttime.LinkFlaps(i) && (i.Cause == incident.Cut || i.Cause == incident.Knet)
}

// betweenFlaps reports whether the link of an incident flaps, and works at present.
func betweenFlaps(f *facts, i *Incident) bool { return faulttime.LinkFlaps(i) && !lasts(f, i) }

// flappingFault describes a link that flaps. The words are the same during an outage and in a pause.
func flappingFault(where incident.Target, outages incident.Recurrence) incident.Fault {
	within := units.Rough(outages.Last.Sub(outages.First))

	return faultOf(where, "%s is flapping: it went down %s in %s", "%s went down %s in %s",
		namedPaths(where), times(outages.Count), within)
}
