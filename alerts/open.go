package alerts

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file compares each open alert with the last notification about it, and decides which notification is due. The
// ledger has one Entry for each key: the last notification that any agent has sent to this receiver. With config.Everyone, every
// node sends its own notifications, because the receiver merges them.

// aboutOpen returns the notifications that are due for the open alerts. It also records their keys in l.open, so that none of
// them is closed.
func (l *ledger) aboutOpen(now time.Time, s Input) (all []due) {
	list := s.Report.Alerts.Open

	taken := map[string]bool{}
	for k := range list {
		a := &list[k]

		name := l.nameOf(a, list)
		if taken[name] {
			// This incident has the same key as the cluster-wide outage that it is part of. The outage comes first in the list,
			// and its notifications cover both.
			continue
		}
		taken[name] = true

		if e, ok := l.Sent[name]; ok && e.Title.IsZero() && !l.abandoned(now, a, name, s.Peers) {
			// A peer sent the notification, and peers share what they sent, but not its wording. Fill in the text of this node's incident, which also
			// entitles this node to close the alert later.
			e.Title, e.Past, e.Cause, e.Since = a.Incident.Fault.Text, a.Incident.Fault.Past, a.Incident.Cause, a.Since
			l.Sent[name] = e
		}
		if m, ok := l.compare(now, a, name, s); ok {
			m.alert, m.name = *a, name
			all = append(all, m)
		}
	}

	return all
}

// compare returns the notification that is due for an open alert, if any. The first case that applies decides, and a case without a
// return statement means that nothing is sent.
func (l *ledger) compare(now time.Time, a *checker.Alert, name string, s Input) (due, bool) {
	e, notified, closed := l.lastMessage(now, a, name, s)
	repeats := notified && l.config.Repeat > 0 && now.Sub(e.At) >= l.config.Repeat
	easeIsDue := (a.Repaired || now.Sub(e.At) >= policy.UpdateEvery) && !s.Report.Alerts.GoodNewsWaits
	message := func(reason Reason) (due, bool) {
		return due{Reason: reason, Severity: a.Severity, Phase: a.Phase}, true
	}

	pagedBefore := notified && e.Severity == checker.Critical
	badAfterAllClear := e.Phase == outage.PhaseRecovered && a.Phase.Bad()
	allClearWaits := a.Phase == outage.PhaseRecovered && s.Report.Alerts.GoodNewsWaits

	switch update := l.unsentUpdate(a, name, e); {
	case a.Held:
		// The alert is muted, or is part of an outage. A receiver that deduplicates the notifications of all nodes still needs
		// reminders at the old severity, because it would otherwise consider the alert resolved.
		return due{Reason: Repeat, Severity: e.Severity, Phase: e.Phase}, l.config.Everyone && repeats
	case a.Worst < l.config.MinSeverity:
	case update != nil && (a.Due || update.Phase == outage.PhaseFenced || pagedBefore):
		// An update, such as a new phase of an outage, is sent at once. Fencing is reported even if the danger has already passed.
		// Other updates of an alert that is not due go only to a receiver that was paged.
		return notificationFor(a, update, e, notified), true
	case closed:
		// Another node has sent the end, and the incident is about to end here too.
	case !notified && a.Due && !l.covered(a):
		return message(New)
	case !notified:
		// The initial delay has not passed, or the notifications about an outage cover this incident.
	case a.Due && (a.Severity > e.Severity || (badAfterAllClear && l.outlasts(now, a, name))):
		// The severity has risen, or another node has sent an all-clear although the danger continues here.
		return message(Worse)
	case a.Severity < e.Severity && easeIsDue && l.mayEase(now, name, s.Peers):
		return message(Eased)
	case l.hasNewDetail(now, a, name):
		return message(Update)
	case !repeats, a.Once && !l.config.Everyone, allClearWaits && !l.config.Everyone:
		// No reminder is due, this kind of alert has none, or the reminder would repeat an all-clear while the cluster is in danger
		// again.
	case a.Phase == outage.NoPhase && a.Incident.Cause != e.Cause:
		return message(NewCause)
	default:
		return message(Repeat)
	}

	return due{}, false
}

// notificationFor returns the notification for an update of an alert. e is the last notification, which counts only if notified is
// true.
func notificationFor(a *checker.Alert, update *checker.AlertUpdate, e Entry, notified bool) due {
	n := Notification{Reason: Worse, Severity: a.Severity, Phase: update.Phase, Result: update.Result && a.Incident.Result.Fate != ""}

	switch {
	case !notified:
		n.Reason = New
	case update.Phase == outage.PhaseRestarted && !a.Phase.Bad():
		// The guests were restarted after the all-clear. Keep the present phase, or the ledger would record the danger as open
		// again.
		n.Reason, n.Phase, n.Restarted = Update, a.Phase, true
	case update.Phase == outage.PhaseRecovered, update.Phase == outage.PhaseRestarted && e.Phase.Bad():
		// An all-clear or the restart of guests is not an escalation.
		n.Reason = Update
	case update.Expected && e.Phase.Bad():
		// The previous page predicted this update, so it need not page again.
		n.Reason = Repeat
	}
	n.Reunited = n.Phase == outage.PhaseRecovered && len(a.Incident.Alarm.Summary) == 0

	return due{Notification: n, to: update.To, ownSide: update.OwnSide}
}

// unsentUpdate returns the first update of an alert that the receiver has not been sent, or nil. Updates about recovery count only
// for a receiver that wants resolved notifications, and only while its alert is open.
func (l *ledger) unsentUpdate(a *checker.Alert, name string, e Entry) *checker.AlertUpdate {
	for k := range a.Updates {
		update := &a.Updates[k]

		good := update.Phase == outage.PhaseRecovered || (update.Phase == outage.PhaseRestarted && !a.Phase.Bad())
		if (!good || (l.config.SendResolved && !e.Over)) && update.At.After(l.notifiedUntil(a, update, name, e)) {
			return update
		}
	}

	return nil
}

// notifiedUntil returns the time up to which the receiver knows of updates of this kind. An update with a later time is due.
// Returning update.At therefore suppresses the update, and returning the zero time forces it. e is the last notification.
func (l *ledger) notifiedUntil(a *checker.Alert, update *checker.AlertUpdate, name string, e Entry) time.Time {
	switch own := e.By == l.node; {
	case update.Phase == outage.PhaseFenced && !e.Over:
		// The other side of a network partition may have sent the last notification without knowing of the fencing. Compare with the
		// last notification that listed fenced nodes.
		return l.Fences
	case !e.Over && e.Phase.Covers(update.Phase, update.Detail), update.Phase == outage.PhaseRestarted && e.Phase == update.Phase && !own:
		// The last notification already covers this phase. Nodes enter these phases at different times, so a comparison of times
		// would send duplicates.
		return update.At
	case update.Phase == outage.PhaseRecovered && l.clearedSince(e):
		// The all-clear was sent under another key.
		return update.At
	case update.Phase == outage.PhaseRecovered && own:
		// This node's last notification was not an all-clear, so the all-clear is still due, however old it is.
		return time.Time{}
	case own:
		// Use the time of the Report that was sent. An update that arose during a slow call is older than the delivery, and would be
		// lost.
		return cmp.Or(l.lastContent[name].at, e.At)
	case (update.OwnSide || update.SettledAt.After(e.At)) && len(update.To) > 0 && !slices.Contains(update.To, e.By):
		// The last notification is from another side of the partition, and lacks this result however recent it is: its sender cannot
		// see this kind of result, or has sent before there was one.
		return e.At
	case update.Phase == outage.PhaseRestarted, e.Phase >= update.Phase && e.Phase != outage.PhaseRecovered && !e.Over:
		// A peer has reported this phase or a later one. This node may have seen the same event up to Lag later.
		return e.At.Add(update.Lag)
	case a.Phase.Bad() && (e.Phase == outage.PhaseRecovered || e.Over):
		// A peer's all-clear may have been in flight when the danger returned. It must not hide an update from just before it.
		return e.At.Add(-policy.CrossedWithin)
	}

	return e.At
}

// hasNewDetail reports whether the alert has a detail, such as another cause, that this node's last notification lacked, and whether
// that notification is old enough for an update. Only its sender knows which details a notification had.
func (l *ledger) hasNewDetail(now time.Time, a *checker.Alert, name string) bool {
	e := l.Sent[name]
	sent, known := l.lastContent[name]

	return known && e.By == l.node && e.Phase == outage.NoPhase && slices.ContainsFunc(a.Details, func(d checker.Detail) bool {
		return now.Sub(e.At) >= d.Wait && !slices.Contains(sent.details, d)
	})
}

// covered reports whether the notifications about an outage make a separate page for a critical incident unnecessary. A node that
// has booted or stalled adopts the incidents of the outage from its peers, without having seen the outage itself, and would
// otherwise page for them again.
func (l *ledger) covered(a *checker.Alert) bool {
	if !a.OfRing || a.Worst < checker.Critical || a.Phase.Bad() {
		return false
	}

	open := slices.ContainsFunc(slices.Collect(maps.Values(l.Sent)), Entry.ofOutage)
	for k, span := range l.Outages {
		until := span.To.Add(policy.SeenApart)
		within := !a.Seen.Before(span.From) && !instants.Earlier(a.Seen, a.Paged).After(until)
		beganInOpenOutage := open && k == len(l.Outages)-1 && a.Since.Before(until) && a.Since.After(span.From)

		if within || beganInOpenOutage {
			return true
		}
	}

	return false
}

// clearedSince reports whether an all-clear was sent after e, under any key. A new fault can reuse the key of that all-clear. The
// outage is then compared with an older notification, and would send a second all-clear (TestFaultsAfterSwitch).
func (l *ledger) clearedSince(e Entry) bool {
	for _, other := range l.Sent {
		if other.Phase == outage.PhaseRecovered && !other.Over && other.At.After(e.At) {
			return true
		}
	}

	return false
}
