package alerts

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// This file decides when the end of an alert is sent, and when a closed alert is opened again.
//
// The bulletins tell every agent which alerts are open, including agents that cannot see the fault. Those agents must not take the
// absence of an incident for a repair, so only an agent that has had the incident closes its alert. Even that agent may close the
// alert too early, if it saw the fault only briefly and the other agents are unreachable. An agent that still sees the fault then
// opens the alert again.

// aboutEnded returns the notifications that resolve alerts which are open at the receiver, but no longer on any reachable node.
func (l *ledger) aboutEnded(now time.Time, s Input) (all []due) {
	for name, e := range l.Sent {
		if e.Lingers && now.Sub(e.At) < policy.LingerFor {
			// The alert was opened only to report an incident that had already ended. Closed at once, it might reach nobody. Marking
			// it as open also keeps the other nodes from closing it.
			l.open[name] = true // so that no other node sends the end either
		}
		if e.Over || l.open[name] || l.openElsewhere(now, name, s.Peers) {
			continue
		}

		a, known := ended(s.Report, name, e)
		m := due{Status: Resolved, Reason: Over, alert: a, name: name}
		if e.Phase != outage.NoPhase {
			m.Phase = outage.PhaseEnded
		}
		// The receiver last heard of a warning, but the incident became critical before it ended. A plain "resolved" would hide
		// that.
		m.Unheard = e.Severity < checker.Critical && a.Worst == checker.Critical && a.Paged.After(e.At) && !a.Held && !l.covered(&a)

		switch {
		case !known:
			// This node knows the alert only from bulletins. Leave the end to a node that has had the incident.
		case l.config.SendResolved || m.Unheard:
			all = append(all, m)
		default:
			// The receiver does not want resolved notifications. Close the entry anyway, or the next fault with this key would count
			// as already sent.
			l.note(now, name, Entry{Over: true, Cause: e.Cause, Title: e.Title, Since: e.Since, By: l.node, Phase: m.Phase})
		}
	}

	return all
}

// ended returns the alert that the ledger entry e was about, in its final state. It uses the ended incidents of the Report, or else
// the entry itself. known is false if this node has never had the incident.
func ended(r *checker.Report, name string, e Entry) (a checker.Alert, known bool) {
	var own *checker.Incident
	for k := range r.Past { // The newest comes first.
		i := &r.Past[k]

		// Keys are reused. Skip an earlier incident at the same location, whose end was sent separately.
		if i.Ended.Before(e.Since) || (e.knownOnlyFromPeers() && !i.Ended.After(e.At)) {
			continue
		}
		// The notification was about an outage. Each node may record an outage under another key, so match by time.
		if isEntry := i.Alarm.Raised() && e.At.After(i.Since) && e.At.Before(i.Ended.Add(policy.OverWithin)); isEntry && e.ofOutage() {
			return r.AlertOf(i), true
		}
		if own == nil && i.HasKey(name) {
			own = i
		}
	}

	// No ended incident has the key if, for example, another node chose the key while it was cut off. The entry then supplies the
	// text.
	known = !e.knownOnlyFromPeers() || own != nil
	if own == nil {
		own = &checker.Incident{Key: name, Title: e.Title, Cause: e.Cause, Worst: e.Severity, Since: e.Since, Ended: r.At}
		own.Fault.Text, own.Fault.Past = e.Title, e.Past
	}

	return r.AlertOf(own), known
}

// aboutMissed returns notifications about incidents that were critical, and that began and ended while the receiver was unreachable.
// Without them, a network outage that also cuts off the receiver would never be reported.
func (l *ledger) aboutMissed(now time.Time, r *checker.Report) (all []due) {
	for k := range r.Past {
		i := &r.Past[k]
		if i.Worst < checker.Critical || !i.Paged.After(l.Begun) || now.Sub(i.Paged) > policy.MissedFor || l.open[i.Key] {
			continue
		}

		if a := r.AlertOf(i); !a.Held && !l.covered(&a) && !l.wasNotified(&a) {
			all = append(all, due{Status: Resolved, Reason: New, alert: a, name: a.Key()})
		}
	}

	return all
}

// wasNotified reports whether any node has sent a notification about an alert that has ended.
func (l *ledger) wasNotified(a *checker.Alert) bool {
	for name, e := range l.Sent {
		if a.HasKey(name) && (!e.Over || e.At.After(a.Opened)) {
			return true
		}
	}

	return false
}

// closing is a resolved notification or an all-clear that another node has sent while the alert is still open here.
type closing struct {
	stamp   uint32    // identifies that notification
	learned time.Time // when this node learned of the notification
	first   time.Time // earliest time at which this node may reopen the alert
}

// outlasts reports whether this node has kept seeing the fault of an alert after another node closed the alert, so that the alert
// must be reopened. Evidence from the first seconds does not count, because this node may only be lagging behind.
func (l *ledger) outlasts(now time.Time, a *checker.Alert, name string) bool {
	if l.closed == nil {
		l.closed = map[string]closing{}
	}

	c, before := l.closed[name]
	if stamp := l.Sent[name].Stamp; !before || c.stamp != stamp {
		next := closing{stamp: stamp, learned: now}
		if before {
			// The alert has been closed again. Limit the rate, or two nodes that disagree would close and reopen it endlessly.
			next.first = c.learned.Add(policy.ReopenEvery)
		}
		c, l.closed[name] = next, next
	}

	return a.Seen.Sub(c.learned) >= policy.OutlastsAfter && !now.Before(c.first)
}
