package alerts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// People take good news about one incident for good news about the cluster. So it waits while the cluster is in danger.
// It stays a difference between the present and what was told, and is due again afterwards.

// inDanger reports whether a watchdog counts down or may at any moment, or this node has no quorum or no settled ring.
func inDanger(r *checker.Report) bool {
	counts := func(n checker.HANode) bool {
		return n.Counting == checker.Yes && (n.Reset == nil || n.Reset.Latest > 0)
	}
	foreseen := func(i checker.Incident) bool {
		return !i.ResetForeseen().IsZero() || i.Kind == incident.KindHALink && incident.Pressing(i.Instruction)
	}
	countdown := r.HA != nil && slices.ContainsFunc(r.HA.Nodes, counts) || slices.ContainsFunc(r.Incidents, foreseen)

	o := r.Outcome
	unsettled := r.Corosync.Forming || r.Corosync.Unsettled || o != nil && (!o.Happened || !o.Transitive)

	return countdown || unsettled || r.Quorum.Known && !r.Quorum.Quorate
}

// noteDanger decides whether good news must wait. One countdown often follows another within seconds.
func (l *ledger) noteDanger(now time.Time, r *checker.Report) {
	if inDanger(r) {
		l.dangerAt = now
	}

	l.wary = now.Sub(l.dangerAt) < policy.ClearAfter
}
