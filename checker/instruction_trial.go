package checker

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// A deadline promises that an instruction prevents a reset. This file tries the instruction on the present damage, and
// looks at the ring that would follow.

// triedDeadline returns the deadline that an instruction can keep. It is zero if the nodes may be reset anyway.
func triedDeadline(f *facts, in incident.Instruction) *Seconds {
	if len(in.Saves) == 0 {
		return in.Deadline
	}

	left := harmAfter(f, in)
	if left >= losesMuch || rivalMayGetVote(f, in) {
		return new(Seconds(0))
	}
	if in.Deadline == nil {
		return nil
	}

	deadline := min(*in.Deadline, deadlineOfVotes(f, in.Saves))
	if left != losesSome || f.ha == nil {
		return &deadline
	}

	// The ring may have to form twice. Start from the nodes' own deadlines, because the headline tries the instruction again.
	for _, n := range f.ha.Nodes {
		saved := slices.ContainsFunc(in.Saves, func(r NodeRef) bool { return r.Name == n.Name })
		if saved && n.Deadline != nil {
			deadline = min(deadline, max(0, *n.Deadline-Seconds(f.timers.Membership())))
		}
	}

	return &deadline
}

// harmAfter returns the worst harm between two nodes of the ring that the saved nodes have after an instruction. It is
// carriesNothing, too, if that ring has too few votes.
func harmAfter(f *facts, in incident.Instruction) (worst harm) {
	left := f.damage.where(func(p incident.Path) bool { return !mends(f, in, p) })
	if len(left) == 0 {
		return noKnownHarm
	}

	between := func(a, b uint32) harm {
		unseen := allSilent(f, f.refs([]uint32{a, b})) && !mends(f, in, incident.PathOf(a, b, incident.AllLinks))
		if unseen && !lastConnected(f, a, b) {
			return carriesNothing
		}
		return left.between(f, a, b)
	}

	ring := connected(in.Saves[0].ID, candidates(f, in), func(a, b uint32) bool { return between(a, b) != carriesNothing })
	if f.daemon.quorate() && f.split == nil && slices.Equal(ring, f.daemon.members) { // This ring works around its dead paths.
		left = left.where(func(p incident.Path) bool { return left.between(f, p.A, p.B) != carriesNothing })
	}

	for k, a := range ring {
		for _, b := range ring[:k] {
			worst = max(worst, between(a, b))
		}
	}
	if !f.voting.Outcome(votingHistory(f, division{here: ring}), ring, f.device != nil).Quorate {
		return carriesNothing
	}

	return worst
}

// candidates returns the nodes that may take part in a ring after an instruction. One that has only just fallen silent may
// hang on the same broken network, and so come back in part.
func candidates(f *facts, in incident.Instruction) []uint32 {
	const longGone = 2 * time.Minute

	return slices.DeleteFunc(idsOf(allNodes(f)), func(node uint32) bool {
		p := f.peer(node)
		if p == nil || slices.Contains(in.Target.Nodes, f.ref(node)) {
			return false
		}

		gone := (f.departed(node) || p.gap >= longGone) && !corosyncRuns(f, node)

		return gone || corosyncStopped(f, p)
	})
}

// deadlineOfVotes returns the earliest deadline of the nodes that reset before some others, if those have no quorum without
// them. A later repair would give them quorum only for a moment. It is infinite if they need no such node.
func deadlineOfVotes(f *facts, saved []NodeRef) Seconds {
	deadline := Seconds(math.MaxInt64)

	_, theirs := countingAmong(f, saved)
	if theirs == nil {
		return deadline
	}

	left, earliest := idsOf(allNodes(f)), deadline
	for _, n := range f.ha.Nodes {
		if n.Counting != Yes || n.Reset == nil || n.Reset.Latest >= theirs.Earliest {
			continue
		}

		left = slices.DeleteFunc(left, func(node uint32) bool { return node == f.nodeID(n.Name) })
		earliest = min(earliest, *cmp.Or(n.Deadline, new(Seconds(0))))
	}

	if hasDevice := f.device != nil && f.reachesDevice(saved[0].ID) != No; quorateAsConfigured(f, left, hasDevice) {
		return deadline
	}

	return earliest
}

// mends reports whether somebody who follows an instruction repairs a path.
func mends(f *facts, in incident.Instruction, p incident.Path) bool {
	switch in.Action {
	case incident.ActionRestoreQuorum:
		return true
	case incident.ActionRepairLostLinks:
		return p.A == f.local.ID || p.B == f.local.ID
	case incident.ActionRepair, incident.ActionRepairOrDevice, incident.ActionStartOrRepair, incident.ActionRestoreRing:
		return covers(in.Target, p)
	case incident.ActionStopLoss, incident.ActionLimitTraffic, incident.ActionRemoveBondMember:
		return covers(in.Target, p) && f.damage[p] != carriesNothing
	}

	return in.Reconnect && covers(in.Target, p)
}

// covers reports whether the name of a target includes a path.
func covers(t incident.Target, p incident.Path) bool {
	has := func(nodes []NodeRef, node uint32) bool {
		return slices.ContainsFunc(nodes, func(n NodeRef) bool { return n.ID == node })
	}
	leads := func(from, to uint32) bool { return has(t.Nodes, from) && (!namesBothEnds(t) || has(t.Across, to)) }

	onLink := t.Link == incident.AllLinks || t.Link == p.Link

	return onLink && (t.Kind == incident.TargetCluster || leads(p.A, p.B) || leads(p.B, p.A))
}

// rivalMayGetVote reports whether an instruction offers the repair of the quorum device, and another side could use its
// vote. The device gives that to the side that reaches it first.
func rivalMayGetVote(f *facts, in incident.Instruction) bool {
	return in.Action == incident.ActionRepairOrDevice && f.split != nil &&
		slices.ContainsFunc(f.split.Partitions[1:], func(p Partition) bool { return p.Votes+f.device.Votes >= p.Needed })
}
