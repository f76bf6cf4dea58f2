package alerts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// An incident outlasts its danger by a calm period, in which the last message must stay true. So the end of an alarm is
// told, and so is the next alarm.

// crossedWithin is how long an all-clear of another node may be on its way while the fault comes back.
const crossedWithin = 2 * time.Second

// clearUntold reports whether the danger of an incident is over, and the last message still tells it.
func (l *ledger) clearUntold(i *checker.Incident, name string) bool {
	e := l.Sent[name]
	stands := !e.Clear && e.Severity == checker.Critical && i.Severity == checker.Critical

	// A slow receiver may have accepted this node's last message only since.
	outdated := e.By == l.node || e.At.Before(i.Alarm.Clear)

	untold := stands && outdated && !l.clearedSince(i.Alarm.Last)

	return l.config.SendResolved && (len(i.Alarm.Summary) > 0 || outlivesSplit(i)) && untold
}

// outlivesSplit reports whether a queue or loss is still urgent after the end of its split. A quiet update then takes the
// place of the all-clear.
func outlivesSplit(i *checker.Incident) bool {
	return !i.Alarm.Clear.IsZero() && i.Verdict.ActiveLevel == policy.Urgent && i.Cause.IsLossOrDelay()
}

// clearWaits reports whether the all-clear of an incident would be better than the state of the cluster.
func (l *ledger) clearWaits(r *checker.Report, i *checker.Incident) bool {
	return l.wary || awaitsOtherAlarm(r, i)
}

// awaitsOtherAlarm reports whether the ring is whole, and the danger of another incident is not over yet. The two sides of
// a cut may have given it two incidents, and one all-clear must do for both. A link that is still down is a danger
// for as long as the loss or the queue of another one is urgent.
func awaitsOtherAlarm(r *checker.Report, i *checker.Incident) bool {
	return r.Outcome == nil && slices.ContainsFunc(r.Incidents, func(o checker.Incident) bool {
		if o.Verdict.ActiveLevel == policy.Urgent {
			return i.Silent && o.Cause.IsLossOrDelay() && o.Key != i.Key
		}

		return len(o.Alarm.Starts) > 0 && o.Alarm.Clear.IsZero()
	})
}

// lastSender returns the node that has sent the newest message about any open incident. It knows most, as after a forced
// quorum, and whoever sends the all-clear also sends the end.
func (l *ledger) lastSender() uint32 {
	var newest Entry
	for _, e := range l.Sent {
		if !e.Over && cmp.Or(cmp.Compare(e.Stamp, newest.Stamp), cmp.Compare(newest.By, e.By)) > 0 {
			newest = e
		}
	}
	return newest.By
}

// clearedSince reports whether people have had an all-clear since a time, under any key. It says who has quorum, so one
// is enough, also if each node has opened an alert of its own.
func (l *ledger) clearedSince(t time.Time) bool {
	return l.cleared.After(t) && !l.config.Everyone
}

// toldUnderOtherKey reports whether a critical fault has ended, and people have had an all-clear since it began. The key of
// its messages may have been closed by another node since, or have gone to a new fault.
func (l *ledger) toldUnderOtherKey(i *checker.Incident) bool {
	return i.Worst == checker.Critical && i.Resting() && l.clearedSince(i.Began())
}

// alarmUntold reports whether the fault of an incident has come back, or goes on although the last message was an all-clear.
func (l *ledger) alarmUntold(i *checker.Incident, e Entry) bool {
	a := &i.Alarm

	switch {
	case len(a.Starts) == 0, !a.Clear.IsZero(), i.Resting():
		return false
	case e.Clear:
		return a.Since().After(e.At.Add(-crossedWithin)) || a.Last.Sub(cmp.Or(e.learned, e.At)) >= policy.OutlastsAfter
	}

	returned := i.Returned.After(l.toldAt(e)) && !a.Since().Before(i.Returned)

	// A cut takes the incident of a lossy line over, and gives it a new beginning. That line may have paged days ago.
	cutSince := i.Cause == incident.Cut && i.Since.After(l.toldAt(e)) && i.Since.After(i.Opened) && a.Since().After(i.Since)

	return returned || cutSince
}

// Clear reports whether the message says that the danger is over, while its incident stays open for the calm period.
func (n Notification) Clear() bool {
	calms := n.Reason == Update || n.Reason == Repeat

	return n.Status == Firing && calms && len(n.Incident.Alarm.Summary) > 0 && n.Severity == checker.Critical
}

// Flaps reports whether the message says that faults come and go. Their next returns are told only if they last.
func (n Notification) Flaps() bool { return n.Status == Firing && n.Incident.Kind == policy.Unstable }
