package facts

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file follows the quorum result of this node's side. That result belongs to no single incident: with two faults, the repair of
// one can restore quorum while the other still partitions the cluster.

const (
	// settledAfter is how long a ring that formed again and again must keep its token until it has a new result.
	settledAfter = 30 * time.Second

	// MergeWithin is how long two rings may take to become one once they reach each other.
	MergeWithin = 30 * time.Second

	// reportedWithin is how long a member may take to report that its quorum has changed.
	reportedWithin = 1200 * time.Millisecond

	// ResultOutside is the result of a node whose Corosync does not run. No outage.Result has it.
	ResultOutside outage.QuorumResult = "outside"
)

// sideState is what became of this node's side when it last settled.
type sideState struct {
	Result outage.QuorumResult
	Side   []uint32

	// ChangedAt is when the result last changed, or the side lost a node. It is zero until the agent has seen that.
	ChangedAt time.Time

	// ChangedFor are the nodes that had the same change: those that were on this side before and after.
	ChangedFor []uint32

	// mixed says that some nodes still reached the other side when this side got its result. The notification then states no result.
	mixed bool

	// differ is since when the members of the settled ring seem to have different results, or zero.
	differ time.Time

	// others says for each node beyond the partition whether it had quorum, when the management network last showed that.
	others map[uint32]bool

	// settledAt is when this side itself last got a new result, before any wait for the bulletins of the others.
	settledAt time.Time

	// AwaitsOthers says that the ring has settled, and that its result waits a moment for that of the other side.
	AwaitsOthers bool `json:"-"`
}

// readOwnSide returns the result of this side. It stays as it is while the ring changes.
func readOwnSide(f *Facts, prev sideState) sideState {
	result, side := settledResult(f)
	prev.AwaitsOthers = false

	// A ring that keeps re-forming has a new result every few seconds. Keep "unsettled" until it is stable.
	unstable := prev.Result == outage.ResultUnsettled && result != outage.ResultForced &&
		(result == prev.Result || (f.Ago(f.Daemon.LostAt) < settledAfter && f.Split != nil && !cleanCut(f)))

	// A node that has just started is alone, and a repair brings nodes back one by one. Wait until the rings have merged, or each
	// intermediate result would be reported.
	started := result == outage.ResultStopped && (prev.Result == ResultOutside || prev.Side == nil)
	regained := result == outage.ResultRuns && prev.Result == outage.ResultStopped
	if result == "" || unstable || ((started || regained) && merging(f)) || votesReturn(f) {
		prev.differ = time.Time{}
		return prev
	}

	// The members may all have lost or kept the vote in the same moment, and their bulletins have yet to arrive. So may those
	// of the other side, with which one notification can state the result of both.
	waitedSince := prev.differ
	if !membersDiffer(f) && !awaitsOtherSide(f) {
		prev.differ = time.Time{}
	} else if prev.differ = cmp.Or(prev.differ, f.Now); f.Within(prev.differ, reportedWithin) {
		prev.AwaitsOthers = awaitsOtherSide(f)
		return prev
	}

	next := prev
	next.Result, next.Side = result, side

	// Nodes that return without changing the result need no notification: the last one is still true.
	left := func(node uint32) bool { return !slices.Contains(side, node) }
	cleared := prev.mixed && f.Split != nil && cleanCut(f)

	// One agent notifies for all sides that hear each other, so a new result of another side is a change here too.
	next.others = quorumOfOthers(f, prev.others)
	othersChanged := len(next.others) > 0 && !maps.Equal(next.others, prev.others)

	ownChanged := result != prev.Result || slices.ContainsFunc(prev.Side, left)
	if ownChanged {
		next.settledAt = instants.Later(cmp.Or(waitedSince, f.Now), f.Now.Add(-reportedWithin))
	}

	if prev.Result != "" && (ownChanged || cleared || othersChanged) {
		next.ChangedAt, next.ChangedFor = f.Now, slices.DeleteFunc(slices.Clone(prev.Side), left)
		if membersDiffer(f) {
			// Each node notices the loss of the QDevice at its own heartbeat. The first must not wait for the others to notify.
			next.ChangedFor = slices.DeleteFunc(next.ChangedFor, func(node uint32) bool { return hasOtherQuorum(f, node) })
		}
		next.mixed = f.Split != nil && !f.Split.Transitive
	}
	next.mixed = next.mixed && f.Split != nil

	return next
}

// quorumOfOthers adds what the management network shows of the other sides to what it has shown earlier in this partition.
func quorumOfOthers(f *Facts, earlier map[uint32]bool) map[uint32]bool {
	if f.Split == nil {
		return nil
	}

	all := map[uint32]bool{}
	maps.Copy(all, earlier)
	for _, p := range f.Split.Partitions {
		for _, n := range p.Nodes {
			// To a node that has booted during the partition, a result that was reported long ago would look new.
			if peer := f.Peer(n.ID); p.Apart && p.Basis == checker.BasisObserved && HeardAcross(f, peer) && peer.State.SeenMember {
				all[n.ID] = p.Quorate
			}
		}
	}

	return all
}

// settledResult returns the present result and the nodes that share it. The result is empty until the ring has settled.
func settledResult(f *Facts) (outage.QuorumResult, []uint32) {
	d := &f.Daemon

	switch {
	case f.In.Status.Daemon == corosync.DaemonStopped && !d.RunningAt.IsZero(): // When a node boots, its agent may start first.
		return ResultOutside, []uint32{f.Local.ID}
	case f.Split != nil:
		return ResultOfCut(f), checker.IDsOf(f.Split.Partitions[0].Nodes)
	case d.Members == nil || f.Ring.Forming || !d.Decided(d.Members):
		return "", nil
	case ForcedQuorum(f):
		return outage.ResultForced, d.Members
	case d.Quorate():
		return outage.ResultRuns, d.Members
	}

	return outage.ResultStopped, checker.IDsOf(LocalPartitions(f, Division{Here: d.Members})[0].Nodes)
}

// ResultOfCut returns what has become of this side of the present cut. It is empty until that has settled.
func ResultOfCut(f *Facts) outage.QuorumResult {
	o := f.Split

	switch here := o.Partitions[0]; {
	case f.Ring.Unsettled && !o.Transitive:
		return outage.ResultUnsettled
	case !o.Happened || here.Basis != checker.BasisObserved:
		return ""
	case ForcedQuorum(f):
		return outage.ResultForced
	case here.Quorate:
		return outage.ResultRuns
	}

	return outage.ResultStopped
}

// cleanCut reports whether the cluster is divided into sides between which nothing passes, so that they will stay as they are.
func cleanCut(f *Facts) bool {
	heardOutside := func(p *Peer) bool { return p.Member == checker.No && !p.Out && !CorosyncStopped(f, p) }
	justHeard := func(p *Peer) bool { return p.Member == checker.No && p.Out && p.Gap < 2*f.Token }

	// A ring that was unsettled comes to rest when the nodes that disturbed it have fallen silent.
	silenced := slices.ContainsFunc(f.Peers, func(p *Peer) bool { return p.Member == checker.No && p.Out && p.Since.After(f.Ring.at) })
	disturbed := f.Ring.Unsettled && (!silenced || slices.ContainsFunc(f.Peers, justHeard))

	return f.Split.Transitive && !disturbed && !slices.ContainsFunc(f.Peers, heardOutside)
}

// merging reports whether this ring is about to become one with that of a node that it has only just got to reach.
func merging(f *Facts) bool {
	return slices.ContainsFunc(f.Peers, func(p *Peer) bool {
		runs := f.Current(p.View) && p.View.Corosync
		met := instants.Later(p.Recovered(), instants.Later(f.Daemon.RunningAt, f.Daemon.Restarted))

		return p.Member == checker.No && !p.Out && runs && f.Within(met, MergeWithin)
	})
}

// votesReturn reports whether this node has only just got its quorum back, and another member has not said the same yet.
// The QDevice gives each node its vote by itself.
func votesReturn(f *Facts) bool {
	const votesApart = 2400 * time.Millisecond

	justBack := f.Daemon.Quorate() && f.Within(f.Daemon.lackedAt, votesApart)

	return justBack && len(PeersWith(f, MemberWithoutQuorum)) > 0
}

// membersDiffer reports whether another member of this ring seems to have another result than this node, by the vote of the QDevice.
func membersDiffer(f *Facts) bool {
	if f.Split == nil {
		return f.Device != nil && len(NonMembers(f)) > 0 && len(LocalPartitions(f, Division{Here: f.Daemon.Members})) > 1
	}

	return f.Split.Happened && slices.ContainsFunc(f.Split.Partitions[1:], func(p checker.Partition) bool { return !p.Apart })
}

// hasOtherQuorum reports whether only one of this node and a peer has quorum, according to the peer's bulletin.
func hasOtherQuorum(f *Facts, node uint32) bool {
	p := f.Peer(node)

	return p != nil && f.Current(p.View) && p.View.Quorate != f.Daemon.Quorate()
}
