package alerts

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file finds what passes all limits: a quorum that stays lost, a countdown to a fence, and a forced quorum. Each passes
// once, and again when it has ended and come back.

// nearFence is the time left from which a countdown no longer waits. A short cut ends before that.
const nearFence = 30 * time.Second

// loss is the newest time in which a node had no quorum, or its watchdog counted down.
type loss struct {
	since, seen time.Time // when it began, and when it was last seen
	before      time.Time // when the one before was last seen; zero if there was none
	afterLong   bool      // the one before lasted policy.VitalAfter
	ended       bool
}

// threat is a loss as a Report shows it.
type threat struct {
	what     policy.BypassKey
	foreseen time.Time // zero if the Report has no time for it
	pressing bool      // there is no time to wait whether it lasts
}

func quorumOf(node uint32) policy.BypassKey { return policy.BypassKey(fmt.Sprint("quorum of ", node)) }

// threats returns the nodes that an incident has cost their membership, this one if it has cost its quorum, and its countdowns.
func threats(i *checker.Incident, r *checker.Report) (all []threat) {
	for _, node := range i.Lost {
		all = append(all, threat{what: quorumOf(node)})
	}
	if i.NoQuorum {
		all = append(all, threat{what: quorumOf(r.Node.ID)})
	}

	// Each cut lets a watchdog count down for a moment. A fault of the node itself leaves no time to wait.
	ofNode := i.Cause.IsLocal() && i.Cause != incident.Stall
	for k := range i.Resets {
		if reset := &i.Resets[k]; reset.Running() {
			near := !reset.At.IsZero() && reset.At.Sub(r.At) <= nearFence
			all = append(all, threat{policy.BypassKey(fmt.Sprint("countdown of ", reset.Node)), reset.Foreseen, ofNode || near})
		}
	}

	return all
}

// noteLosses follows the losses of all incidents, because one can pass from one incident to another.
func (l *ledger) noteLosses(now time.Time, r *checker.Report) {
	if l.losses == nil {
		l.losses = map[policy.BypassKey]loss{}
	}

	present := map[policy.BypassKey]time.Time{}
	for k := range r.Incidents {
		for _, t := range threats(&r.Incidents[k], r) {
			present[t.what] = instants.Later(present[t.what], t.foreseen)
		}
	}

	for what, was := range l.losses {
		if _, lasts := present[what]; !lasts {
			was.ended = true
			l.losses[what] = was
		}
	}
	for what, foreseen := range present {
		is, known := l.losses[what]
		if !known || is.ended || foreseen.After(is.seen) {
			is = loss{since: now, before: is.seen, afterLong: is.seen.Sub(is.since) >= policy.VitalAfter}
			if foreseen.After(is.before) {
				is.since = foreseen
			}
		}
		is.seen = now
		l.losses[what] = is
	}
}

// lasts reports whether a loss has lasted long enough to pass the limits. One that cannot wait, or that follows a long
// one, only keeps that distance from the message about the one before, so that a fault that comes and goes cannot flood.
func (l *ledger) lasts(now time.Time, t threat) bool {
	is, told := l.losses[t.what], l.Budget.Told[t.what]

	return now.Sub(is.since) >= policy.VitalAfter || (t.pressing || is.afterLong) && now.Sub(told) >= policy.VitalAfter
}

// bypassKeys returns what a message about an incident tells in spite of all limits. A message from before since has not told it.
func (l *ledger) bypassKeys(now time.Time, i *checker.Incident, r *checker.Report) (all []policy.BypassKey, since time.Time) {
	since = l.cleared
	for _, t := range threats(i, r) {
		if l.lasts(now, t) {
			all, since = append(all, t.what), instants.Later(since, l.losses[t.what].since)
		}
	}

	if i.Kind == incident.KindForcedQuorum || i.Instruction.Action == incident.ActionKeepOff {
		all = append(all, policy.BypassKey(fmt.Sprint("forced quorum of ", l.node)))
	}

	return all, since
}

// lostAgain reports whether an incident has a loss that has come back since its last message, and whether that lasts. No
// acknowledgement covers it.
func (l *ledger) lostAgain(now time.Time, i *checker.Incident, name string, r *checker.Report) (untold, lasts bool) {
	if i.Muted != "" && i.MutedBy != checker.MutedByAcknowledgement {
		return false, false
	}

	e := l.Sent[name]
	toldAt := l.toldAt(e)
	if own, known := l.lastSent[name]; known && e.By == l.node {
		toldAt = own.at // A slow receiver accepts it later.
	}

	again := slices.DeleteFunc(threats(i, r), func(t threat) bool {
		is := l.losses[t.what]

		return is.before.IsZero() || !is.since.After(toldAt)
	})

	return len(again) > 0, slices.ContainsFunc(again, func(t threat) bool { return l.lasts(now, t) })
}
