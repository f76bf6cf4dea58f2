package alerts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// A side whose quorum stays as it was has no new result. But a message may have guessed about it in between, as when a
// node joined. The last word about a side must not be that guess.

// decided reports whether nodes are missing, and Corosync has decided about the quorum of this side.
func decided(r *checker.Report) bool {
	o := r.Outcome
	if o == nil || len(o.Partitions) == 0 {
		return r.Standing != nil && r.Standing.Diagnosis == checker.DiagnosisOutage
	}

	return o.Happened && o.Transitive && o.Partitions[0].Basis == checker.BasisObserved
}

// decision follows a change of the membership on this side. At most one of its times is set.
type decision struct {
	// awaited is since when the ring has had its new members, and not yet the decision on its quorum.
	awaited time.Time

	// made is since when it has had both.
	made time.Time
}

func (d decision) next(now time.Time, r *checker.Report) decision {
	switch {
	case decided(r):
		return decision{made: cmp.Or(d.made, now)}
	case r.Outcome != nil && r.Outcome.Happened && r.Outcome.Transitive:
		return decision{awaited: cmp.Or(d.awaited, now)}
	}

	return decision{}
}

// imminent reports whether a result is so close that a second warning would arrive together with it.
func (d decision) imminent(now time.Time) bool {
	return !d.awaited.IsZero() && now.Sub(d.awaited) < policy.ResultFirst
}

// warningOutdated reports whether the last word about this side is this node's message about an incident, and Corosync
// has decided what that guessed, or has given back the quorum that it called lost.
func (l *ledger) warningOutdated(now time.Time, r *checker.Report, i *checker.Incident, name string) bool {
	if l.decision.made.IsZero() || now.Sub(l.decision.made) < policy.ResultFirst || i.Result.Fate == incident.ResultUnsettled {
		return false
	}

	own := l.lastSent[name]
	outdated := own.guess || own.stops && r.Quorum.Quorate

	return outdated && l.Sent[name].By == l.node && !l.sideSpokeAfter(r, l.Sent[name].At)
}

// sideSpokeAfter reports whether a member of this ring has sent a message about an open incident after a time.
func (l *ledger) sideSpokeAfter(r *checker.Report, t time.Time) bool {
	for _, e := range l.Sent {
		if !e.Over && e.At.After(t) && isMember(r, e.By) {
			return true
		}
	}

	return false
}

func isMember(r *checker.Report, id uint32) bool {
	return slices.ContainsFunc(r.Cluster.Nodes, func(n checker.Node) bool { return n.ID == id && n.Member == checker.Yes })
}
