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

// An alert keeps the key of its first message, whichever node has sent that. This file finds that key, and tells the messages
// about an alert from those about an earlier one at the same place.

// nameOf returns the key of an open alert in the messages to the receiver. It marks all its keys as open. No two alerts get
// the same key: each would answer the other's message with one of its own, without end.
func (l *ledger) nameOf(a *checker.Alert, open []checker.Alert) string {
	ofOther := func(key string) bool {
		return slices.ContainsFunc(open, func(o checker.Alert) bool { return o.Key() == key && (a.Outage == nil || !a.HasKey(key)) })
	}

	name, worst := a.Key(), checker.OK
	for k, key := range a.Keys {
		if k > 0 && (l.open[key] || ofOther(key)) {
			continue
		}
		l.open[key] = true
		if e, ok := l.Sent[key]; ok && !e.Over && e.Severity > worst {
			name, worst = key, e.Severity
		}
	}

	if a.Outage != nil && !l.config.Everyone {
		name = cmp.Or(l.nameOfOutage(a, ofOther), name)
	}
	l.open[name] = true

	return name
}

// nameOfOutage returns the key with the newest message about an outage, or "". The sides of a cut may have opened one alert
// each, and all of these stay open.
func (l *ledger) nameOfOutage(a *checker.Alert, ofOther func(key string) bool) (name string) {
	var newest Entry
	for _, key := range slices.Sorted(maps.Keys(l.Sent)) {
		e := l.Sent[key]
		if e.Phase == outage.NoPhase || e.Over && e.At.Before(a.Opened) || ofOther(key) {
			continue
		}

		l.open[key] = true
		if cmp.Or(cmp.Compare(e.Stamp, newest.Stamp), cmp.Compare(newest.By, e.By)) > 0 {
			name, newest = key, e
		}
	}

	return name
}

// lastMessage returns the last message about an open alert, and whether the receiver has that open. closed says that another node
// has sent its end. Usually it ends here soon, too.
func (l *ledger) lastMessage(now time.Time, a *checker.Alert, name string, s Input) (e Entry, told, closed bool) {
	e, known := l.Sent[name]

	aboutOther := e.aboutEarlier(a, name, s.Report.Past) || l.abandoned(now, a, name, s.Peers)

	switch {
	case !known, aboutOther && (a.Outage == nil || !e.ofOutage()), e.Over && a.Opened.After(e.At):
		return Entry{}, false, false
	case !e.Over:
		return e, !e.Lingers, false
	case a.Severity > e.Severity || l.outlasts(now, a, name):
		return e, false, false
	}

	e.Severity = a.Severity
	l.Sent[name] = e

	return e, false, true
}

// aboutEarlier reports whether the message is about an incident that has ended, and not about the open one that has its key.
func (e Entry) aboutEarlier(a *checker.Alert, name string, past []checker.Incident) bool {
	return slices.ContainsFunc(past, func(p checker.Incident) bool {
		if !p.HasKey(name) || p.Ended.After(a.Since.Add(policy.SeenApart)) {
			return false
		}
		return e.At.Before(a.Since) || e.Over && e.At.Sub(p.Ended) < policy.OverWithin
	})
}

// knownOnlyFromPeers reports whether this node knows an open alert only from the bulletins of others.
func (e Entry) knownOnlyFromPeers() bool { return !e.Over && e.Title.IsZero() }

// abandoned reports whether a message is older than the alert that has its key here, and its sender is not known to have it open.
func (l *ledger) abandoned(now time.Time, a *checker.Alert, name string, peers []checker.PeerView) bool {
	e, sent := l.Sent[name]

	return sent && e.knownOnlyFromPeers() && a.Since.After(e.At.Add(policy.SeenApart)) && !l.openAtSender(now, name, peers)
}
