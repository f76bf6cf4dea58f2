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

// ledger compares the current alerts with what one receiver was sent, and derives the notifications that are due. It has no clock,
// makes no calls and does not evaluate the cluster.
//
// Throughout this package, the "name" of an alert is the key under which the receiver knows it. That can differ from the present key
// of its incident: see names.go.
type ledger struct {
	Memory
	config       Config
	id           uint32             // of the receiver
	node         uint32             // id of this node
	began        time.Time          // time of the first update
	updated      time.Time          // time of the last update, or of the end of the last call to the receiver
	resumedAt    time.Time          // when this agent last resumed after a stall
	open         map[string]bool    // names and keys of the open alerts
	behind       map[string]bool    // names of alerts whose last notification a peer has missed
	due          map[string]*due    // by name
	lastContent  map[string]content // what this node's last notification contained, by name
	closed       map[string]closing // alerts that another node has closed while they are open here, by name
	blockedUntil time.Time          // the receiver asked for no calls until then
	failing      bool               // the last call failed
	changed      bool               // Memory has to be saved
}

// due is a notification that the receiver should get, with the state of the attempts to send it.
type due struct {
	Notification
	alert        checker.Alert
	to           []uint32  // the nodes that have the same notification to send; empty: all
	ownSide      bool      // no node beyond a partition can send it
	name         string    // key under which the receiver knows the alert
	by           uint32    // node that sent the last notification about the alert
	since        time.Time // when the notification became due here
	fails        int
	refused      int       // calls that failed for a permanent reason
	after        time.Time // earliest time of the next call
	claimed      time.Time // when this node announced to its peers that it will send the notification
	waitingSince time.Time // when this node began to wait for a peer that announced the same
}

// content is what a sent notification contained.
type content struct {
	at      time.Time // of its Report, not of its delivery: a slow receiver accepts a notification much later
	details []checker.Detail
}

// update determines which notifications are due.
func (l *ledger) update(now time.Time, s Input) {
	l.began = cmp.Or(l.began, now)
	if l.Begun.IsZero() {
		l.Begun, l.changed = now, true
	}
	if !l.updated.IsZero() && now.Sub(l.updated) > policy.AgentStall {
		// The agent has stalled, and has missed what its peers sent meanwhile. turn waits for their bulletins.
		l.resumedAt = now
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

// passes reports whether a notification may be sent now. A notification that is held back is not lost: it remains a difference
// between the alerts and the ledger, and is due again in the next update.
func (l *ledger) passes(now time.Time, m *due, list *checker.Alerts) bool {
	if list.GoodNewsWaits && (m.Status == Resolved || m.Reason == Eased) {
		// The cluster is in danger. A reader would take the recovery of one fault for the recovery of the cluster.
		return false
	}

	// A receiver that deduplicates the notifications of all nodes, such as Alertmanager, resolves an alert when they stop. It is
	// therefore exempt from the rate limit.
	return l.config.Everyone || m.unlimited() || !l.Budget.Spent(now)
}

// unlimited reports whether the notification is exempt from the rate limit: it opens or escalates an urgent alert, or reports the
// result of a network partition or the restart of guests.
func (m *due) unlimited() bool {
	important := m.Reason == New || m.Reason == Worse || m.Result || m.Phase == outage.PhaseRestarted || m.Restarted

	return m.alert.Urgent && m.Status == Firing && important
}

// complete fills in the fields that do not depend on the Reason. before is the notification that was due for the same alert in the
// last update, or nil.
func (l *ledger) complete(now time.Time, m due, before *due, s Input) *due {
	r, e := s.Report, l.Sent[m.name]

	m.Key, m.At, m.Report, m.Side = r.Cluster.Name+"/"+m.name, r.At, r, r.Alerts.Side
	if s.Cluster != nil {
		m.Report = new(*r)
		m.Report.Cluster.Name = *s.Cluster
	}

	m.Labels, m.RunbookURL = l.config.Labels, l.config.RunbookURL
	m.Incident, m.Outage = *m.alert.Incident, m.alert.Outage
	m.Worst, m.Since, m.by = max(m.alert.Worst, m.Severity), m.Incident.Since, e.By
	if !e.Over {
		// Only an open alert is continued. The severity and the thread of a closed entry belong to an earlier incident with this
		// key.
		m.Previous, m.Thread = e.Severity, e.Thread
	}

	if before == nil || m.Severity > before.Severity || m.Status != before.Status || m.Clear() != before.Clear() {
		// An escalation, an end or an all-clear is a new notification, with a new backoff and a new wait for its turn. Any other
		// change only refreshes the content, or these timers would restart in every update.
		before = &due{since: now}
	}
	before.ownSide = m.ownSide
	before.Notification, before.alert, before.to, before.name, before.by = m.Notification, m.alert, m.to, m.name, m.by

	return before
}

// next returns the notification to send now, or nil if there is none or another node will send it. Notifications with the fewest
// failed calls come first, so that a notification which the receiver never accepts does not block the others. Among equals, the most
// urgent comes first.
func (l *ledger) next(now time.Time, s Input) *due {
	var best *due
	for _, name := range slices.Sorted(maps.Keys(l.due)) {
		m := l.due[name]
		backingOff := now.Before(m.after)
		throttled := !m.urgent() && now.Before(l.blockedUntil) // A Retry-After for another alert must not delay a critical one.
		if backingOff || throttled || !l.turn(now, m, s) {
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

// urgent reports whether the notification is about an open critical incident.
func (m *due) urgent() bool { return m.Status == Firing && m.Severity == checker.Critical }

// rank orders by urgency: by severity, and open incidents before those that have ended.
func (m *due) rank() int {
	if m.Status == Resolved {
		return 2 * int(m.Worst)
	}
	return 2*int(m.Severity) + 1
}

// delivered records a notification that the receiver has accepted, and counts it against the rate limit.
func (l *ledger) delivered(now time.Time, m due, r Receipt) {
	if !l.config.Everyone && !m.unlimited() {
		l.Budget = l.Budget.After(now)
	}
	l.recordSent(now, m, r)
}

// recordSent records a notification that the receiver has accepted or declined, so that no node sends it again.
func (l *ledger) recordSent(now time.Time, m due, r Receipt) {
	e := Entry{
		Severity: m.Severity, Over: m.Status == Resolved, Cause: m.Incident.Cause, Title: m.Incident.Fault.Text, Past: m.Incident.Fault.Past,
		Since: m.Since, By: l.node, Thread: cmp.Or(m.Thread, r.Thread), HandedOver: r.HandedOver,
		Phase: m.Phase,
	}
	if m.Late() && r.Open {
		// The receiver had to open an alert in order to report an incident that has already ended. Record that alert as open, so
		// that aboutEnded closes it later.
		e.Severity, e.Over, e.Lingers = checker.Critical, false, true
	}
	l.note(now, m.name, e)

	if l.lastContent == nil {
		l.lastContent = map[string]content{}
	}
	l.lastContent[m.name] = content{m.At, m.alert.Details}

	delete(l.due, m.name)
	if l.failing {
		// The receiver works again, so the other notifications need not wait for the rest of their backoff.
		for _, other := range l.due {
			other.after = time.Time{}
		}
	}
	l.failing, l.blockedUntil, l.updated = false, time.Time{}, now
}

// unconfirmed returns since when an open critical incident has lacked a confirmed delivery, or the zero time if none does.
// handedOver is true if the notifications about all such incidents were at least handed over.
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
