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

// The key of an incident describes its inferred location, so it can change, and can differ between nodes for a while. A receiver
// must still see one alert. An alert therefore keeps the key of its first notification, its "name", whichever node sent that. This
// file finds the name, and distinguishes notifications about an alert from those about an earlier alert at the same location.

// nameOf returns the key under which the receiver knows an open alert, and marks all keys of the alert as open. Two alerts must not
// get the same name: each would see the other's notification as a difference, and they would notify endlessly.
func (l *ledger) nameOf(a *checker.Alert, open []checker.Alert) string {
	// An outage may use the keys of its own parts, although those are listed as alerts too.
	ofOther := func(key string) bool {
		return slices.ContainsFunc(open, func(o checker.Alert) bool { return o.Key() == key && (a.Outage == nil || !a.HasKey(key)) })
	}

	name, worst := a.Key(), checker.OK
	for k, key := range a.Keys {
		if k > 0 && (l.open[key] || ofOther(key)) {
			// This is a former key of the alert, which another alert now uses.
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

// nameOfOutage returns the key of the newest notification about an outage, or "". During a network partition each side may have
// opened its own alert. All of those are marked as open, because closing one would read as the end of the outage.
func (l *ledger) nameOfOutage(a *checker.Alert, ofOther func(key string) bool) (name string) {
	var newest Entry
	for _, key := range slices.Sorted(maps.Keys(l.Sent)) {
		e := l.Sent[key]
		if e.Phase == outage.NoPhase || (e.Over && e.At.Before(a.Opened)) || ofOther(key) {
			continue
		}

		l.open[key] = true
		if cmp.Or(cmp.Compare(e.Stamp, newest.Stamp), cmp.Compare(newest.By, e.By)) > 0 {
			name, newest = key, e
		}
	}

	return name
}

// lastMessage returns the last notification about an alert that is open on this node. notified says that the alert is open at the
// receiver too. closed says that another node has sent its end. The incident then usually ends here soon, and needs no notification.
func (l *ledger) lastMessage(now time.Time, a *checker.Alert, name string, s Input) (e Entry, notified, closed bool) {
	e, known := l.Sent[name]

	aboutOther := e.aboutEarlier(a, name, s.Report.Past) || l.abandoned(now, a, name, s.Peers)

	switch {
	case !known, aboutOther && (a.Outage == nil || !e.ofOutage()), e.Over && a.Opened.After(e.At):
		// Nothing was sent, or the entry belongs to an earlier incident with this key. The alert is new to the receiver.
		return Entry{}, false, false
	case !e.Over:
		// A lingering alert reports a past incident, so it does not count as a notification about this one.
		return e, !e.Lingers, false
	case a.Severity > e.Severity || l.outlasts(now, a, name):
		// Another node has closed the alert, but the fault has become worse or continues. Reopen the alert.
		return e, false, false
	}

	// Follow the incident as its severity falls, so that a new rise reopens the alert.
	e.Severity = a.Severity
	l.Sent[name] = e

	return e, false, true
}

// aboutEarlier reports whether the entry is about an incident that has ended, and not about the open alert that now has its key.
func (e Entry) aboutEarlier(a *checker.Alert, name string, past []checker.Incident) bool {
	return slices.ContainsFunc(past, func(p checker.Incident) bool {
		if !p.HasKey(name) || p.Ended.After(a.Since.Add(policy.SeenApart)) {
			return false
		}
		// The end of the earlier incident is sent with a delay, so it may be dated after the start of the new one.
		return e.At.Before(a.Since) || (e.Over && e.At.Sub(p.Ended) < policy.OverWithin)
	})
}

// knownOnlyFromPeers reports whether this node knows an open alert only from the bulletins of others.
func (e Entry) knownOnlyFromPeers() bool { return !e.Over && e.Title.IsZero() }

// abandoned reports whether an entry is left over from a peer's earlier incident: the entry is older than the alert that has its key
// here, and its sender is not known to have the incident open. Such an entry would otherwise suppress the new alert.
func (l *ledger) abandoned(now time.Time, a *checker.Alert, name string, peers []checker.PeerView) bool {
	e, sent := l.Sent[name]

	return sent && e.knownOnlyFromPeers() && a.Since.After(e.At.Add(policy.SeenApart)) && !l.openAtSender(now, name, peers)
}
