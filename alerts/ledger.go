package alerts

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// ledger compares the alerts of the judge with what one receiver was sent. It has no clock, makes no calls and judges nothing.
type ledger struct {
	Memory
	config  Config
	id      uint32             // of the receiver
	node    uint32             // id of this node
	began   time.Time          // time of the first update
	updated time.Time          // time of the last one, or of the end of the last call
	woke    time.Time          // when this agent last went on after it had stood still
	open    map[string]bool    // keys of open alerts
	behind  map[string]bool    // keys of alerts whose last message another node has missed
	due     map[string]*due    // by the key used in the messages to the receiver
	said    map[string]content // of this node's last message, by the same key
	closed  map[string]closing // by the same key
	hold    time.Time          // the receiver asked for no calls until then
	failing bool               // the last call failed
	changed bool               // Memory has to be saved
}

// due is a message that the receiver should get.
type due struct {
	Notification
	alert   checker.Alert
	to      []uint32  // the nodes at which it is due, too; empty: all
	name    string    // key of the alert in the messages to the receiver
	by      uint32    // node that sent the last message about it
	since   time.Time // when it became due here
	fails   int
	refused int       // calls that failed for a permanent reason
	after   time.Time // earliest time of the next call
	claimed time.Time // when this node announced that it will send it
	yielded time.Time // when this node began to wait for another one that announced it
}

// content is what a message has told.
type content struct {
	at      time.Time // of its Report. A slow receiver accepts it much later.
	details []checker.Detail
}

// update determines which messages are due.
func (l *ledger) update(now time.Time, s Input) {
	l.began = cmp.Or(l.began, now)
	if l.Begun.IsZero() {
		l.Begun, l.changed = now, true
	}
	if !l.updated.IsZero() && now.Sub(l.updated) > policy.StoodStill {
		l.woke = now
	}
	l.updated, l.node = now, s.Report.Node.ID
	l.learn(now, s.Peers)

	before := l.due
	l.open, l.due = map[string]bool{}, map[string]*due{}
	for _, m := range slices.Concat(l.aboutOpen(now, s), l.aboutEnded(now, s), l.aboutMissed(now, s.Report)) {
		if l.passes(now, &m, &s.Report.Alerts) {
			l.due[m.name] = l.complete(now, m, before[m.name], s)
		}
	}
	l.forget(now)
}

// passes reports whether a message may be sent. Nothing is lost here: what is held back is still a difference between the
// present and what was told, and is due again as soon as it may pass.
func (l *ledger) passes(now time.Time, m *due, list *checker.Alerts) bool {
	if list.GoodNewsWaits && (m.Status == Resolved || m.Reason == Eased) {
		return false
	}

	// A receiver that combines the messages of all nodes needs them as a steady stream.
	return l.config.Everyone || m.unlimited() || !l.Budget.Spent(now)
}

// unlimited reports whether the message is bad news of an urgent alert.
func (m *due) unlimited() bool {
	news := m.Reason == New || m.Reason == Worse || m.Result || m.Phase == outage.PhaseRestarted || m.Restarted

	return m.alert.Urgent && m.Status == Firing && news
}

// complete fills in what is the same for all reasons. The message continues the one that was due before, which may be nil,
// unless it is another kind of news.
func (l *ledger) complete(now time.Time, m due, before *due, s Input) *due {
	r, e := s.Report, l.Sent[m.name]

	m.Key, m.At, m.Report, m.Side = r.Cluster.Name+"/"+m.name, r.At, r, r.Alerts.Side
	if s.Cluster != nil {
		m.Report = new(*r)
		m.Report.Cluster.Name = *s.Cluster
	}

	m.Incident, m.Outage = *m.alert.Incident, m.alert.Outage
	m.Worst, m.Since, m.by = max(m.alert.Worst, m.Severity), m.Incident.Since, e.By
	if !e.Over { // Otherwise they belong to an earlier incident at the same place.
		m.Previous, m.Thread = e.Severity, e.Thread
	}

	if before == nil || m.Severity > before.Severity || m.Status != before.Status || m.Clear() != before.Clear() {
		before = &due{since: now}
	}
	before.Notification, before.alert, before.to, before.name, before.by = m.Notification, m.alert, m.to, m.name, m.by

	return before
}

// next returns the message to send now; nil if there is none, or another node will send it. Messages with the fewest failed calls come
// first, so that one the receiver never accepts does not delay the others, and then the most urgent.
func (l *ledger) next(now time.Time, s Input) *due {
	var best *due
	for _, name := range slices.Sorted(maps.Keys(l.due)) {
		m := l.due[name]
		if now.Before(m.after) || !m.urgent() && now.Before(l.hold) || !l.turn(now, m, s) {
			continue
		}
		if best == nil || cmp.Or(cmp.Compare(best.fails, m.fails), cmp.Compare(m.rank(), best.rank())) > 0 {
			best = m
		}
	}
	if best != nil {
		best.claimed = now
	}
	return best
}

// urgent reports whether the message is about an open critical incident.
func (m *due) urgent() bool { return m.Status == Firing && m.Severity == checker.Critical }

// rank orders by urgency: by severity, and open incidents before those that have ended.
func (m *due) rank() int {
	if m.Status == Resolved {
		return 2 * int(m.Worst)
	}
	return 2*int(m.Severity) + 1
}

// delivered records a message that was accepted.
func (l *ledger) delivered(now time.Time, m due, r Receipt) {
	if !l.config.Everyone && !m.unlimited() {
		l.Budget = l.Budget.After(now)
	}
	l.told(now, m, r)
}

// told records a message that the receiver has, or does not want.
func (l *ledger) told(now time.Time, m due, r Receipt) {
	e := Entry{
		Severity: m.Severity, Over: m.Status == Resolved, Cause: m.Incident.Cause, Title: m.Incident.Fault.Text, Past: m.Incident.Fault.Past,
		Since: m.Since, By: l.node, Thread: cmp.Or(m.Thread, r.Thread), HandedOver: r.HandedOver,
		Phase: m.Phase,
	}
	if m.Late() && r.Open {
		e.Severity, e.Over, e.Lingers = checker.Critical, false, true
	}
	l.note(now, m.name, e)

	if l.said == nil {
		l.said = map[string]content{}
	}
	l.said[m.name] = content{m.At, m.alert.Details}

	delete(l.due, m.name)
	if l.failing { // the receiver answers again
		for _, other := range l.due {
			other.after = time.Time{}
		}
	}
	l.failing, l.hold, l.updated = false, time.Time{}, now
}

// unconfirmed returns since when an open critical incident has had no message whose delivery was confirmed, and
// whether every such incident was at least handed over. The time is zero if there is no such incident.
func (l *ledger) unconfirmed() (since time.Time, handedOver bool) {
	handedOver = true
	note := func(t time.Time) {
		if since.IsZero() || t.Before(since) {
			since = t
		}
	}

	for _, m := range l.due {
		if m.urgent() {
			note(m.since)
			handedOver = false
		}
	}
	for name, e := range l.Sent {
		if e.HandedOver && !e.Over && e.Severity == checker.Critical && l.open[name] {
			note(e.At)
		}
	}

	return since, handedOver && !since.IsZero()
}
