package alerts

import (
	"cmp"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// This file decides when the first message about an incident is due, and when an update is. Package policy has the waits.

// isDue reports whether an incident has waited long enough for its first message.
func isDue(now time.Time, i *checker.Incident) bool {
	switch {
	case i.Worst == checker.Critical:
		return true
	case i.Verdict.Level == policy.Noted: // It has no place, and so no level.
		return i.Severity == checker.Warning && now.Sub(i.Since) >= policy.NoSpareAfter
	}

	return i.Verdict.Due
}

// A fingerprint is what a reader takes from a message. Figures are no part of it, because they change all the time.
type fingerprint struct {
	cause      checker.Cause
	place      string
	mitigation string
	mayFence   bool
	unusual    bool // Its round trips cost nothing yet.
}

func fingerprintOf(i *checker.Incident) fingerprint {
	g := fingerprint{cause: i.Cause, place: i.Place.Key(), mayFence: !i.Effect(incident.EffectMayFence).IsZero()}
	g.unusual = i.Verdict.ActiveLevel == policy.Unusual
	if mitigation := i.Instruction.Cure; mitigation != nil {
		g.mitigation = strings.Join(mitigation.Set, " ")
	}

	return g
}

// newsIsDue reports whether this node's last message about a fault that goes on is outdated, and old enough for an update.
func (l *ledger) newsIsDue(now time.Time, i *checker.Incident, name string) bool {
	e := l.Sent[name]

	said, known := l.said[name]
	if !known || e.By != l.node || e.Phase == incident.PhaseRecovered && len(i.Alarm.Summary) > 0 {
		return false
	}

	goesOn, every := i.Verdict.ActiveLevel > policy.Unusual, policy.UpdateEvery

	is := fingerprintOf(i)
	is.mitigation = cmp.Or(is.mitigation, said.mitigation) // A mitigation that is withheld for a while is no news.
	is.mayFence = is.mayFence || said.mayFence
	if is.mayFence != said.mayFence { // The reader may be about to work on the other link.
		every = policy.WarnAfter
	}

	return goesOn && now.Sub(e.At) >= every && is != said
}

// outgrown reports whether a fault has outgrown its acknowledgement since the last message. The time comes from the clock of
// any node, and each node finds that by itself.
func outgrown(now time.Time, i *checker.Incident, e Entry) bool {
	return i.Unacknowledged.After(e.At.Add(seenApart)) && !i.Unacknowledged.After(now)
}
