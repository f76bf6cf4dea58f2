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

// This file compares an open alert with the last message about it.

// aboutOpen returns the messages that are due about the open alerts, and marks their keys as open.
func (l *ledger) aboutOpen(now time.Time, s Input) (all []due) {
	list := s.Report.Alerts.Open

	taken := map[string]bool{}
	for k := range list {
		a := &list[k]

		name := l.nameOf(a, list)
		if taken[name] { // The outage continues the alert of one of its parts.
			continue
		}
		taken[name] = true

		if e, ok := l.Sent[name]; ok && e.Title.IsZero() && !l.abandoned(now, a, name, s.Peers) { // another node sent it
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

// compare returns the message that is due about an open alert, if one is.
func (l *ledger) compare(now time.Time, a *checker.Alert, name string, s Input) (due, bool) {
	e, told, closed := l.lastMessage(now, a, name, s)
	repeats := told && l.config.Repeat > 0 && now.Sub(e.At) >= l.config.Repeat
	easeIsDue := (a.Repaired || now.Sub(e.At) >= policy.UpdateEvery) && !s.Report.Alerts.GoodNewsWaits
	message := func(reason Reason) (due, bool) {
		return due{Notification: Notification{Reason: reason, Severity: a.Severity, Phase: a.Phase}}, true
	}

	switch news := l.untold(a, name, e); {
	case a.Held: // A receiver that combines the messages of all nodes takes an alert for resolved when they stop.
		return due{Notification: Notification{Reason: Repeat, Severity: e.Severity, Phase: e.Phase}}, l.config.Everyone && repeats
	case a.Worst < l.config.MinSeverity:
	case news != nil && (a.Due || news.Phase == outage.PhaseFenced || told && e.Severity == checker.Critical):
		return tell(a, news, e, told), true
	case closed:
	case !told && a.Due && !l.covered(a):
		return message(New)
	case !told:
	case a.Due && (a.Severity > e.Severity || e.Phase == outage.PhaseRecovered && a.Phase.Bad() && l.outlasts(now, a, name)):
		return message(Worse)
	case a.Severity < e.Severity && easeIsDue && l.mayEase(now, name, s.Peers):
		return message(Eased)
	case l.hasNewDetail(now, a, name):
		return message(Update)
	case !repeats, a.Once && !l.config.Everyone, a.Phase == outage.PhaseRecovered && s.Report.Alerts.GoodNewsWaits && !l.config.Everyone:
	case a.Phase == outage.NoPhase && a.Incident.Cause != e.Cause:
		return message(NewCause)
	default:
		return message(Repeat)
	}

	return due{}, false
}

// tell returns the message with a piece of news. e is the last one, which counts only if the receiver has the alert open.
func tell(a *checker.Alert, news *checker.News, e Entry, told bool) due {
	n := Notification{Reason: Worse, Severity: a.Severity, Phase: news.Phase, Result: news.Result && a.Incident.Result.Fate != ""}

	switch {
	case !told:
		n.Reason = New
	case news.Phase == outage.PhaseRestarted && !a.Phase.Bad():
		n.Reason, n.Phase, n.Restarted = Update, a.Phase, true
	case news.Phase == outage.PhaseRecovered, news.Phase == outage.PhaseRestarted && e.Phase.Bad():
		n.Reason = Update
	case news.Expected && e.Phase.Bad():
		n.Reason = Repeat
	}
	n.Reunited = n.Phase == outage.PhaseRecovered && len(a.Incident.Alarm.Summary) == 0

	return due{Notification: n, to: news.To}
}

// untold returns the first news of an alert that the last message has not told, or nil. It leaves out what only
// a receiver of ends gets.
func (l *ledger) untold(a *checker.Alert, name string, e Entry) *checker.News {
	for k := range a.News {
		news := &a.News[k]

		good := news.Phase == outage.PhaseRecovered || news.Phase == outage.PhaseRestarted && !a.Phase.Bad()
		if (!good || l.config.SendResolved && !e.Over) && news.At.After(l.toldUntil(a, news, name, e)) {
			return news
		}
	}

	return nil
}

// toldUntil returns the time up to which the last message has told a kind of news.
func (l *ledger) toldUntil(a *checker.Alert, news *checker.News, name string, e Entry) time.Time {
	switch own := e.By == l.node; {
	case news.Phase == outage.PhaseFenced && !e.Over: // The other side of a cut may have sent since, without knowing of it.
		return l.Fences
	case !e.Over && e.Phase.StandsFor(news.Phase, news.Detail), news.Phase == outage.PhaseRestarted && e.Phase == news.Phase && !own:
		return news.At
	case news.Phase == outage.PhaseRecovered && l.clearedSince(e):
		return news.At
	case news.Phase == outage.PhaseRecovered && own:
		return time.Time{}
	case own:
		return cmp.Or(l.said[name].at, e.At)
	case news.Phase == outage.PhaseRestarted, e.Phase >= news.Phase && e.Phase != outage.PhaseRecovered && !e.Over:
		return e.At.Add(news.Lag)
	case a.Phase.Bad() && (e.Phase == outage.PhaseRecovered || e.Over):
		return e.At.Add(-policy.CrossedWithin)
	}

	return e.At
}

// hasNewDetail reports whether this node's last message lacks a detail, and is old enough for an update.
func (l *ledger) hasNewDetail(now time.Time, a *checker.Alert, name string) bool {
	e := l.Sent[name]
	said, known := l.said[name]

	return known && e.By == l.node && e.Phase == outage.NoPhase && slices.ContainsFunc(a.Details, func(d checker.Detail) bool {
		return now.Sub(e.At) >= d.Wait && !slices.Contains(said.details, d)
	})
}

// covered reports whether the messages about an outage stand for the page about a fault of the ring. A node that has booted
// or stood still has the incidents of an outage from its peers, and has not seen its danger.
func (l *ledger) covered(a *checker.Alert) bool {
	if !a.OfRing || a.Worst < checker.Critical || a.Phase.Bad() {
		return false
	}

	open := slices.ContainsFunc(slices.Collect(maps.Values(l.Sent)), Entry.ofOutage)
	for k, told := range l.Outages {
		until := told.To.Add(policy.SeenApart)
		within := !a.Seen.Before(told.From) && !instants.Earlier(a.Seen, a.Paged).After(until)

		if within || open && k == len(l.Outages)-1 && a.Since.Before(until) && a.Since.After(told.From) {
			return true
		}
	}

	return false
}

// clearedSince reports whether an all-clear has followed a message under another key. A new fault may have taken that key since.
func (l *ledger) clearedSince(e Entry) bool {
	for _, other := range l.Sent {
		if other.Phase == outage.PhaseRecovered && !other.Over && other.At.After(e.At) {
			return true
		}
	}

	return false
}
