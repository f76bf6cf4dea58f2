package alerts

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
)

// A full queue or heavy loss can split the cluster, and go on after the nodes have rejoined. The danger lasts, so no all-clear
// follows. This file sends an update instead. Otherwise the last message would claim for days that nodes lack quorum.

// The cluster must stay whole for reunitedAfter. That time doubles with each such update about an incident, up to mostDoublings times.
const (
	reunitedAfter = time.Minute
	mostDoublings = 5
)

// noteSplit notes the last time at which this node saw a split, or could not rule one out.
func (l *ledger) noteSplit(now time.Time, r *checker.Report) {
	if split := r.Outcome != nil && r.Outcome.Happened; split || !r.Quorum.Known || !r.Quorum.Quorate {
		l.splitAt = now
	}
}

// reunionIsDue reports whether the end of a split needs a message of its own. Any earlier update includes it.
func (l *ledger) reunionIsDue(now time.Time, r *checker.Report, i *checker.Incident, name string) bool {
	wait := reunitedAfter << min(l.said[name].reunions, mostDoublings)

	return l.reunionUntold(now, r, i, name) && now.Sub(l.splitAt) >= wait
}

// reunionUntold reports whether this node has sent the last message about a slow fault, and the split in that message is over.
func (l *ledger) reunionUntold(now time.Time, r *checker.Report, i *checker.Incident, name string) bool {
	own, e := l.said[name], l.Sent[name]
	stands := own.split && e.By == l.node && !e.Clear && !e.Over
	goesOn := splitsByLoss(i) && now.Sub(i.Warned) < time.Second
	if !stands || !goesOn || !l.config.SendResolved {
		return false
	}

	return r.Outcome == nil && r.Standing != nil && r.Standing.State != checker.NotSafe && now.After(l.splitAt)
}
