package alerts

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file finds the losses that page in any phase, in spite of all limits: a quorum or a member that stays lost, and a
// countdown to a fence. Each pages once, and again when it has ended and come back.

// loss is the newest time in which a node had no quorum, or the watchdogs of an incident counted down.
type loss struct {
	since, seen time.Time // when it began, and when it was last seen
	before      time.Time // when the one before was last seen; zero if there was none
	afterLong   bool      // the one before lasted policy.VitalAfter
	ended       bool
}

// threat is a loss as a Report shows it.
type threat struct {
	what     string
	foreseen time.Time // zero if the Report has no time for it
	pressing bool      // there is no time to wait whether it lasts
}

func quorumOf(node uint32) string { return fmt.Sprint("quorum of ", node) }

// threats returns the nodes that an incident has cost their membership, this one if it has cost its quorum, and its
// countdowns. Those are one threat, because one message tells them all.
func threats(i *checker.Incident, r *checker.Report) (all []threat) {
	for _, node := range i.Lost {
		fenced := func(x incident.Reset) bool { return x.Node == node && (x.Fenced() || x.State == incident.ResetCertain) }
		if !slices.ContainsFunc(i.Resets, fenced) { // Otherwise the message about its fence reports the loss.
			all = append(all, threat{what: quorumOf(node)})
		}
	}
	if i.NoQuorum {
		all = append(all, threat{what: quorumOf(r.Node.ID)})
	}

	// Each cut lets a watchdog count down for a moment. A fault of the node itself leaves no time to wait.
	countdowns := threat{what: "countdowns of " + cmp.Or(i.PartOf, i.Key), pressing: i.Cause.IsLocal() && i.Cause != incident.Stall}
	for k := range i.Resets {
		if reset := &i.Resets[k]; reset.Running() {
			countdowns.foreseen = instants.Earlier(cmp.Or(countdowns.foreseen, reset.Foreseen), reset.Foreseen)
			countdowns.pressing = countdowns.pressing || !reset.At.IsZero() && reset.At.Sub(r.At) <= policy.NearFence
		}
	}
	if !countdowns.foreseen.IsZero() {
		all = append(all, countdowns)
	}

	return all
}

// noteLosses follows the losses of all incidents, because one can pass from one incident to another.
func (l *ledger) noteLosses(now time.Time, r *checker.Report) {
	if l.losses == nil {
		l.losses = map[string]loss{}
	}

	present := map[string]time.Time{}
	for k := range r.Incidents {
		i := &r.Incidents[k]
		for _, t := range threats(i, r) {
			if now.Sub(l.began) < policy.StartsWithin { // Others may have told it long ago.
				t.foreseen = i.Began()
			}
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

// untoldLoss returns an incident with a loss that has begun since the last message, and that has lasted long enough to
// pass the limits. No acknowledgement covers it.
func (l *ledger) untoldLoss(now time.Time, r *checker.Report, e Entry) (*checker.Incident, bool) {
	if repairedOrUndecided(r, e) {
		return nil, false
	}

	for k := range r.Incidents {
		i := &r.Incidents[k]
		if i.Muted != "" && i.MutedBy != checker.MutedByAcknowledgement {
			continue
		}

		untold := func(t threat) bool {
			is := l.losses[t.what]

			return is.since.After(l.lossesToldAt(e, is)) && l.lasts(now, t) && (i.Muted == "" || !is.before.IsZero())
		}
		if slices.ContainsFunc(threats(i, r), untold) {
			return i, true
		}
	}

	return nil, false
}

// lossesToldAt returns the time up to which the last message has told a loss.
func (l *ledger) lossesToldAt(e Entry, is loss) time.Time {
	switch {
	case e.Phase.Standing(), e.Phase == incident.PhaseRecovered: // It tells none of them.
		return instants.Later(e.At.Add(-policy.NearFence), l.lossesToldAt(l.lastAlarm, is))
	case e.Phase == incident.PhaseSplit && is.before.IsZero(): // The incident may get the loss a moment after its result.
		return e.At.Add(seenApart)
	}

	return l.toldAt(e)
}

// lasts reports whether a loss has lasted long enough. One that cannot wait, or that follows a long one, only keeps that
// distance from the last message about a loss, so that a fault that comes and goes cannot flood.
func (l *ledger) lasts(now time.Time, t threat) bool {
	is := l.losses[t.what]
	apart := now.Sub(l.lossToldAt) >= policy.VitalAfter

	return now.Sub(is.since) >= policy.VitalAfter || (t.pressing || is.afterLong) && apart
}
