package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file follows what becomes of this node's side. That belongs to no single incident: with two faults, the repair of
// one can give the side its quorum back while the other still divides the cluster.

const (
	// settledAfter is how long a ring that formed again and again must keep its token until it has a new fate.
	settledAfter = 30 * time.Second

	// mergeWithin is how long two rings may take to become one once they reach each other.
	mergeWithin = 30 * time.Second

	// toldWithin is how long a member may take to tell that its quorum has changed.
	toldWithin = 1200 * time.Millisecond

	// fateOutside is the fate of a node whose Corosync does not run. No Result has it.
	fateOutside incident.Fate = "outside"
)

// fateState is what became of this node's side when it last settled.
type fateState struct {
	fate incident.Fate
	side []uint32

	// newsAt is when the fate last changed, or the side lost a node. It is zero until the agent has seen that.
	newsAt time.Time

	// newsTo are the nodes for which that was news, too: those that were on this side before and after.
	newsTo []uint32

	// mixed says that some nodes still reached the other side when this one got its fate. The words for that tell no result.
	mixed bool

	// differ is since when the members of the settled ring seem to have different fates, or zero.
	differ time.Time
}

// readFate returns the fate of this side. It stays as it is while the ring changes.
func readFate(f *facts, prev fateState) fateState {
	fate, side := settledFate(f)

	restless := prev.fate == incident.FateUnsettled && fate != incident.FateForced &&
		(fate == prev.fate || f.ago(f.daemon.lostAt) < settledAfter && f.split != nil && !cleanCut(f))

	// A node that has just started is alone, and a repair brings nodes back one by one.
	started := fate == incident.FateStopped && (prev.fate == fateOutside || prev.side == nil)
	regained := fate == incident.FateRuns && prev.fate == incident.FateStopped
	if fate == "" || restless || (started || regained) && merging(f) || votesReturn(f) {
		prev.differ = time.Time{}
		return prev
	}

	// The members may all have lost or kept the vote in the same moment, and their bulletins have yet to arrive.
	if !membersDiffer(f) {
		prev.differ = time.Time{}
	} else if prev.differ = cmp.Or(prev.differ, f.now); f.within(prev.differ, toldWithin) {
		return prev
	}

	next := prev
	next.fate, next.side = fate, side

	// Nodes that return without changing the fate need no message: what was said of this side is still true.
	left := func(node uint32) bool { return !slices.Contains(side, node) }
	cleared := prev.mixed && f.split != nil && cleanCut(f)
	if prev.fate != "" && (fate != prev.fate || slices.ContainsFunc(prev.side, left) || cleared) {
		next.newsAt, next.newsTo = f.now, slices.DeleteFunc(slices.Clone(prev.side), left)
		if membersDiffer(f) { // Each notices the loss of the QDevice at its own heartbeat, and the first must speak.
			next.newsTo = slices.DeleteFunc(next.newsTo, func(node uint32) bool { return hasOtherQuorum(f, node) })
		}
		next.mixed = f.split != nil && !f.split.Transitive
	}
	next.mixed = next.mixed && f.split != nil

	return next
}

// settledFate returns the present fate and the nodes that share it. The fate is empty until the ring has settled.
func settledFate(f *facts) (incident.Fate, []uint32) {
	d := &f.daemon

	switch {
	case f.in.Status.Daemon == corosync.DaemonStopped && !d.runningAt.IsZero(): // When a node boots, its agent may start first.
		return fateOutside, []uint32{f.local.ID}
	case f.split != nil:
		return fateHere(f), idsOf(f.split.Partitions[0].Nodes)
	case d.members == nil || f.ring.forming || !d.decided(d.members):
		return "", nil
	case forcedQuorum(f):
		return incident.FateForced, d.members
	case d.quorate():
		return incident.FateRuns, d.members
	}

	return incident.FateStopped, idsOf(observedHere(f, division{here: d.members})[0].Nodes)
}

// fateHere returns what has become of this side of the present cut. It is empty until that has settled.
func fateHere(f *facts) incident.Fate {
	o := f.split

	switch here := o.Partitions[0]; {
	case f.ring.unsettled && !o.Transitive:
		return incident.FateUnsettled
	case !o.Happened || here.Basis != BasisObserved:
		return ""
	case forcedQuorum(f):
		return incident.FateForced
	case here.Quorate:
		return incident.FateRuns
	}

	return incident.FateStopped
}

// cleanCut reports whether the cluster is divided into sides between which nothing passes, so that they will stay as they are.
func cleanCut(f *facts) bool {
	heardOutside := func(p *peer) bool { return p.member == No && !p.out && !corosyncStopped(f, p) }
	justHeard := func(p *peer) bool { return p.member == No && p.out && p.gap < 2*f.token }

	// A ring that was unsettled comes to rest when the nodes that disturbed it have fallen silent.
	silenced := slices.ContainsFunc(f.peers, func(p *peer) bool { return p.member == No && p.out && p.since.After(f.ring.at) })
	disturbed := f.ring.unsettled && (!silenced || slices.ContainsFunc(f.peers, justHeard))

	return f.split.Transitive && !disturbed && !slices.ContainsFunc(f.peers, heardOutside)
}

// merging reports whether this ring is about to become one with that of a node that it has only just got to reach.
func merging(f *facts) bool {
	return slices.ContainsFunc(f.peers, func(p *peer) bool {
		runs := f.current(p.view) && p.view.Corosync
		met := instants.Later(p.recovered(), instants.Later(f.daemon.runningAt, f.daemon.restarted))

		return p.member == No && !p.out && runs && f.within(met, mergeWithin)
	})
}

// votesReturn reports whether this node has only just got its quorum back, and another member has not said the same yet.
// The QDevice gives each node its vote by itself.
func votesReturn(f *facts) bool {
	const votesApart = 2400 * time.Millisecond

	justBack := f.daemon.quorate() && f.within(f.daemon.lackedAt, votesApart)

	return justBack && len(peersWith(f, memberWithoutQuorum)) > 0
}

// membersDiffer reports whether another member of this ring seems to have another fate than this node, by the vote of the QDevice.
func membersDiffer(f *facts) bool {
	if f.split == nil {
		return f.device != nil && len(nonMembers(f)) > 0 && len(observedHere(f, division{here: f.daemon.members})) > 1
	}

	return f.split.Happened && slices.ContainsFunc(f.split.Partitions[1:], func(p Partition) bool { return !p.Apart })
}

// hasOtherQuorum reports whether only one of this node and a peer has quorum, according to the peer's bulletin.
func hasOtherQuorum(f *facts, node uint32) bool {
	p := f.peer(node)

	return p != nil && f.current(p.view) && p.view.Quorate != f.daemon.quorate()
}
