package alerts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// A cut has four messages: the warning, the result once this side has settled, the all-clear, and the end.

// lastSent is what this node's last message about an incident has told of a cut.
type lastSent struct {
	at time.Time

	// result is Result.At of the incident at that time.
	result time.Time

	// stops says that it has announced that this side loses quorum.
	stops bool

	// guess is true if the message was sent before Corosync decided whether this side has quorum.
	guess bool

	// clean says that it has told of sides between which nothing passes.
	clean bool

	// losers are the nodes that it has announced to lose quorum.
	losers []checker.NodeRef

	fingerprint fingerprint
}

// saidBy returns what a message has said.
func saidBy(n *Notification) lastSent {
	s := lastSent{at: n.At, result: n.Incident.Result.At, fingerprint: fingerprintOf(&n.Incident)}
	if r := n.Report; r != nil && r.Outcome != nil {
		s.stops, s.losers = slices.Contains(r.Outcome.Loses, r.Node), r.Outcome.Loses
		s.guess, s.clean = !decided(r), r.Outcome.Transitive
	}

	return s
}

// isNewsTo reports whether another node on this side has the result of an incident, too.
func isNewsTo(i *checker.Incident, node uint32) bool {
	return len(i.Result.NewsTo) == 0 || slices.Contains(i.Result.NewsTo, node)
}

// resultUntold reports whether this side has settled since the last message about an incident.
func (l *ledger) resultUntold(now time.Time, i *checker.Incident, name string, s Input) bool {
	e, at := l.Sent[name], i.Result.At
	if at.IsZero() || at.Equal(l.implied[name]) || i.Resting() || s.Report.Outcome == nil && !summarized(s.Report, i) {
		return false
	}

	if len(i.Alarm.Starts) > 1 && at.Before(i.Alarm.Since()) { // It is the result of the last time.
		return false
	}

	// A slow receiver accepts the warning only after the result is known, so the time of its delivery does not tell.
	// After the repair, the last message may be one of the other side, which does not undo that of this node.
	if own, known := l.lastSent[name]; known && (e.By == l.node || !at.After(own.result)) {
		return at.After(own.result)
	}

	// A sender on this side settles at about the same time, and knows itself whether it has told that.
	nearby := slices.ContainsFunc(s.Peers, func(p checker.PeerView) bool { return p.Node == e.By && present(now, s.Report, &p) })
	brieflySilent := now.Sub(at) > policy.ResultWithin && isMember(s.Report, e.By)
	if (nearby || brieflySilent) && isNewsTo(i, e.By) && i.Result.Fate != incident.ResultForced {
		return at.After(e.At.Add(foreseenApart))
	}

	return at.After(e.At)
}

// noteImplied notes a result whose message would repeat the last one word for word.
func (l *ledger) noteImplied(r *checker.Report, i *checker.Incident, name string) {
	if i.Result.Fate == incident.ResultForced || !l.warnedOfUnrest(r, name) {
		return
	}

	if l.implied == nil {
		l.implied = map[string]time.Time{}
	}
	l.implied[name] = i.Result.At
}

// warnedOfUnrest reports whether the last message has said that the ring cannot settle, and this node still has quorum.
// The rings that come and go then add nothing to it.
func (l *ledger) warnedOfUnrest(r *checker.Report, name string) bool {
	o, e := r.Outcome, l.Sent[name]
	if o == nil || o.Transitive || slices.Contains(o.Loses, r.Node) {
		return false
	}

	aboutThisCut := e.Severity == checker.Critical && !e.Clear && !e.At.Before(o.Since)

	return aboutThisCut && !(e.By == l.node && l.lastSent[name].clean)
}

// summarized reports whether the headline says who runs, and is about an incident.
func summarized(r *checker.Report, i *checker.Incident) bool {
	return r.Standing != nil && len(r.Standing.Summary) > 0 && r.Standing.Incident == i.Key
}

// resultReason returns Worse, which rings a pager again, if the result is worse than the last message said. Any other
// result only updates the alert.
func (l *ledger) resultReason(i *checker.Incident, name string) Reason {
	own := l.lastSent[name]
	announced := own.stops && !own.at.Before(l.losses[quorumOf(l.node)].before) // and not just the loss before this one

	if result := i.Result.Fate; result == incident.ResultForced || result == incident.ResultStopped && !announced {
		return Worse
	}

	return Repeat
}

// awaitsResult reports whether the receiver has been warned of the present cut, and its result is about to follow. What
// comes into sight meanwhile is told with the result.
func awaitsResult(r *checker.Report, e Entry) bool {
	o := r.Outcome
	if o == nil || !o.Transitive || len(o.Partitions) == 0 || e.Severity < checker.Critical || e.At.Before(o.Since) {
		return false
	}

	settled := o.Happened && o.Partitions[0].Basis == checker.BasisObserved

	return !settled && r.At.Sub(o.Since) < policy.ResultWithin
}
