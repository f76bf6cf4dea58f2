package alerts

import (
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// Only an agent that knows an incident closes its alert. Bulletins tell every agent which alerts are open, also one that
// cannot see the fault. An agent that saw it only for a while closes the alert too early if the others are away. So an
// agent that still sees the fault opens the alert again.

// closing is an alert that another node has closed while its incident is open here.
type closing struct {
	stamp   uint32    // of the closing message
	learned time.Time // when this node learned of it
	first   time.Time // earliest time at which to open it again
}

// overWithin is how long after the end of an incident the message about that is sent at the latest.
const overWithin = 30 * time.Second

// aboutEarlier reports whether the message is about an incident that has ended, and not about the open one that has its key.
func (e Entry) aboutEarlier(i *checker.Incident, name string, past []checker.Incident) bool {
	return slices.ContainsFunc(past, func(p checker.Incident) bool {
		if !p.HasKey(name) || p.Ended.After(i.Since.Add(seenApart)) {
			return false
		}
		return e.At.Before(i.Since) || e.Over && e.At.Sub(p.Ended) < overWithin
	})
}

// knownOnlyFromPeers reports whether this node knows an open alert only from the bulletins of others.
func (e Entry) knownOnlyFromPeers() bool { return !e.Over && e.Title.IsZero() }

// knows reports whether this node has had the incident of an open alert.
func knows(r *checker.Report, name string, e Entry) bool {
	return !e.knownOnlyFromPeers() || slices.ContainsFunc(r.Past, func(i checker.Incident) bool { return i.HasKey(name) && i.Ended.After(e.At) })
}

// abandoned reports whether an alert is older than the incident that has its key here, and its sender is not known to
// have it open. Such an alert does not announce the incident.
func (l *ledger) abandoned(now time.Time, i *checker.Incident, name string, peers []checker.PeerView) bool {
	e, sent := l.Sent[name]

	return sent && e.knownOnlyFromPeers() && i.Since.After(e.At.Add(seenApart)) && !l.openAtSender(now, name, peers)
}

// outlasts reports whether the fault of an open incident has gone on after another node closed its alert.
func (l *ledger) outlasts(now time.Time, i *checker.Incident, name string) bool {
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

	return i.Warned.Sub(c.learned) >= policy.OutlastsAfter && !now.Before(c.first)
}

// forgetClosings removes what was noted for incidents that have ended.
func (l *ledger) forgetClosings() {
	maps.DeleteFunc(l.closed, func(name string, _ closing) bool { return !l.open[name] })
}
