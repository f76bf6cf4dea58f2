package alerts

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// Only an agent that knows an incident closes its alert. Bulletins tell every agent which alerts are open, also one that
// cannot see the fault. An agent that saw it only for a while closes the alert too early if the others are away. So an
// agent that still sees the fault opens the alert again.

// aboutEnded returns the ends of the alerts that the receiver has open, and no node has.
func (l *ledger) aboutEnded(now time.Time, s Input) (all []due) {
	for name, e := range l.Sent {
		if e.Lingers && now.Sub(e.At) < policy.LingerFor {
			l.open[name] = true // so that no other node sends the end either
		}
		if e.Over || l.open[name] || l.openElsewhere(now, name, s.Peers) {
			continue
		}

		a, known := ended(s.Report, name, e)
		m := due{Notification: Notification{Status: Resolved, Reason: Over}, alert: a, name: name}
		if e.Phase != outage.NoPhase {
			m.Phase = outage.PhaseEnded
		}
		m.Unheard = e.Severity < checker.Critical && a.Worst == checker.Critical && a.Paged.After(e.At) && !a.Held && !l.covered(&a)

		switch {
		case !known:
		case l.config.SendResolved || m.Unheard:
			all = append(all, m)
		default:
			l.note(now, name, Entry{Over: true, Cause: e.Cause, Title: e.Title, Since: e.Since, By: l.node, Phase: m.Phase})
		}
	}

	return all
}

// ended returns the alert of a message after its end, from the Report or else from that message. It returns false if this node
// has not had it.
func ended(r *checker.Report, name string, e Entry) (a checker.Alert, known bool) {
	var own *checker.Incident
	for k := range r.Past { // The newest comes first.
		i := &r.Past[k]

		// An earlier incident at the same place has had its own closing message.
		if i.Ended.Before(e.Since) || e.knownOnlyFromPeers() && !i.Ended.After(e.At) {
			continue
		}
		if isEntry := i.Alarm.Raised() && e.At.After(i.Since) && e.At.Before(i.Ended.Add(policy.OverWithin)); isEntry && e.ofOutage() {
			return r.AlertOf(i), true
		}
		if own == nil && i.HasKey(name) {
			own = i
		}
	}

	// The key may be the one that another node used while it was alone.
	known = !e.knownOnlyFromPeers() || own != nil
	if own == nil {
		own = &checker.Incident{Key: name, Title: e.Title, Cause: e.Cause, Worst: e.Severity, Since: e.Since, Ended: r.At}
		own.Fault.Text, own.Fault.Past = e.Title, e.Past
	}

	return r.AlertOf(own), known
}

// aboutMissed returns the messages about what was critical, and has ended while the receiver was unreachable.
func (l *ledger) aboutMissed(now time.Time, r *checker.Report) (all []due) {
	for k := range r.Past {
		i := &r.Past[k]
		if i.Worst < checker.Critical || !i.Paged.After(l.Begun) || now.Sub(i.Paged) > policy.MissedFor || l.open[i.Key] {
			continue
		}

		if a := r.AlertOf(i); !a.Held && !l.covered(&a) && !l.wasTold(&a) {
			all = append(all, due{Notification: Notification{Status: Resolved, Reason: New}, alert: a, name: a.Key()})
		}
	}

	return all
}

// wasTold reports whether an alert that has ended has had a message.
func (l *ledger) wasTold(a *checker.Alert) bool {
	for name, e := range l.Sent {
		if a.HasKey(name) && (!e.Over || e.At.After(a.Opened)) {
			return true
		}
	}

	return false
}

// closing is the end or the all-clear that another node has sent while the alert is open here.
type closing struct {
	stamp   uint32    // of that message
	learned time.Time // when this node learned of it
	first   time.Time // earliest time at which to take it back
}

// outlasts reports whether the fault of an open alert has gone on after such a message.
func (l *ledger) outlasts(now time.Time, a *checker.Alert, name string) bool {
	if l.closed == nil {
		l.closed = map[string]closing{}
	}

	c, before := l.closed[name]
	if stamp := l.Sent[name].Stamp; !before || c.stamp != stamp {
		next := closing{stamp: stamp, learned: now}
		if before {
			next.first = c.learned.Add(policy.ReopenEvery)
		}
		c, l.closed[name] = next, next
	}

	return a.Seen.Sub(c.learned) >= policy.OutlastsAfter && !now.Before(c.first)
}
