package alerts

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// This file is the last stage before a receiver. Nothing is lost in it: what is held back is still a difference between
// the present and what was told, and is due again as soon as it may pass.

// passes reports whether a message that is due may be sent.
func (l *ledger) passes(now time.Time, n *Notification) bool {
	if n.Status == Resolved && l.wary {
		return false
	}

	// A receiver that combines the messages of all nodes needs them as a steady stream.
	return l.config.Everyone || n.vital || l.Budget.Owes(now, l.cleared, bypassKeys(n.Phase, &n.Incident)) || !l.Budget.Spent(now)
}

// bypassKeys returns what a message tells in spite of the limit, once after each all-clear: a bad phase of an outage, or a
// forced quorum. The incident may be nil.
func bypassKeys(phase incident.Phase, i *incident.Incident) (keys []policy.BypassKey) {
	if phase.Bad() {
		keys = append(keys, policy.BypassKey(phase.String()))
	}
	if i != nil && i.Ended.IsZero() && (i.Kind == incident.KindForcedQuorum || i.Instruction.Action == incident.ActionKeepOff) {
		keys = append(keys, "forced quorum")
	}

	return keys
}
