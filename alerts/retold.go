package alerts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// Heavy loss divides the cluster in the same way again and again, and two lossy places share each split. While the last
// message of this side is still true, none of that is news.

// A picture says who is on this side of a split, and whether it has quorum. What the other side has is a guess.
type picture struct {
	side    []checker.NodeRef
	quorate bool
}

// pictureOf returns the picture of a report. It is empty unless the cluster has clear sides.
func pictureOf(r *checker.Report) picture {
	if r == nil || r.Outcome == nil || !r.Outcome.Transitive || len(r.Outcome.Partitions) == 0 {
		return picture{}
	}

	here := r.Outcome.Partitions[0]

	return picture{side: here.Nodes, quorate: here.Quorate}
}

// is reports whether both pictures show the same split.
func (p picture) is(o picture) bool {
	return len(p.side) > 0 && slices.Equal(p.side, o.side) && p.quorate == o.quorate
}

// lastWord is the newest message of this side about a split that loss has caused.
type lastWord struct {
	picture
	at time.Time
}

// splitsByLoss reports whether an incident has divided the cluster, although some packets pass.
func splitsByLoss(i *checker.Incident) bool {
	return i.Cause.Random() && !i.Silent && !i.Split.IsZero() && i.Result.Fate != incident.FateForced
}

// noteOwnWord notes what a message of this node has said. A guess leaves the result to be told.
func (l *ledger) noteOwnWord(now time.Time, n *Notification) {
	if n.Report != nil && decided(n.Report) && splitsByLoss(&n.Incident) {
		l.lastWord = lastWord{pictureOf(n.Report), now}
	}
}

// notePeersWord notes a message that another member has sent since the ring has settled. It saw the same ring.
func (l *ledger) notePeersWord(r *checker.Report, i *checker.Incident, e Entry) {
	settled := l.decision.made
	aboutThisRing := !settled.IsZero() && e.At.After(settled.Add(-resultFirst)) && e.By != l.node && isMember(r, e.By)

	if aboutThisRing && splitsByLoss(i) && e.At.After(l.lastWord.at) {
		l.lastWord = lastWord{pictureOf(r), e.At}
	}
}

// retells reports whether a message about the split of an incident would only repeat the last word of this side.
func (l *ledger) retells(r *checker.Report, i *checker.Incident) bool {
	last := l.lastWord
	stands := last.at.After(i.Since) && l.cleared.Before(last.at) && !l.sideSpokeAfter(r, last.at)

	return splitsByLoss(i) && stands && last.is(pictureOf(r))
}

// leavesSplitToOther reports whether loss shares its split with the incident of the headline, whose messages tell it.
func leavesSplitToOther(r *checker.Report, i *checker.Incident) bool {
	return splitsByLoss(i) && slices.ContainsFunc(r.Incidents, func(o checker.Incident) bool {
		return o.Key != i.Key && summarized(r, &o) && o.Severity == checker.Critical && o.Muted == ""
	})
}
