package alerts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// This file is the last stage before a receiver. Nothing is lost in it: what is held back is still a difference between
// the present and what was told, and is due again as soon as it may pass.

// passes reports whether a message that is due may be sent.
func (l *ledger) passes(now time.Time, n *Notification, name string, r *checker.Report) bool {
	if n.Status == Resolved && l.wary {
		return false
	}
	if bypass, since := l.bypassKeys(now, &n.Incident, r); n.Status == Firing && l.Budget.Owes(now, since, bypass) {
		return true
	}

	// A receiver that combines the messages of all nodes needs them as a steady stream.
	return l.config.Everyone || !l.covered(n, name, r) && !l.Budget.Spent(now)
}

// covered reports whether the alert of an unstable cluster stands for a message. An alert that is open still gets its end,
// and one that has passed since gets its all-clear.
func (l *ledger) covered(n *Notification, name string, r *checker.Report) bool {
	i := &n.Incident
	if e, told := l.Sent[name]; i.Kind == policy.Unstable && n.Status == Firing { // Each node finds that by itself.
		return told && !e.Over && r.At.Sub(e.At) < policy.UnstableEvery
	}
	if i.Traits().Condition || n.Reason == Over {
		return false
	}

	since, until, found := l.unstable(r)
	if !found || n.Clear() && l.Sent[name].At.After(since) {
		return false
	}

	// Afterwards the alarms of that time need no message of their own.
	pagedMeanwhile := n.Reason == New && i.Worst == checker.Critical && i.Paged.Before(until) && !i.Opened.After(until)

	return until.IsZero() || pagedMeanwhile && i.Verdict.ActiveLevel <= policy.Unusual
}

// unstable returns when the cluster was last unstable, according to this node or to what the receiver was told. until
// is zero while it is.
func (l *ledger) unstable(r *checker.Report) (since, until time.Time, found bool) {
	if k := slices.IndexFunc(r.Incidents, func(i checker.Incident) bool { return i.Kind == policy.Unstable }); k >= 0 {
		return r.Incidents[k].Opened, time.Time{}, r.Incidents[k].Muted == ""
	}

	switch e, told := l.Sent[policy.Unstable]; {
	case !told:
		return since, until, false
	case e.Over:
		return e.At, e.At, true
	case r.At.Sub(e.At) >= policy.Window: // Its sender may be gone, and this node has had no reason to call the cluster unstable.
		return e.At, e.At.Add(policy.Window), true
	default:
		return e.At, time.Time{}, true
	}
}
