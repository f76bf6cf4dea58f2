package describe

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// A deadline promises that following the instruction in time prevents fencing. To check that promise, this file simulates the
// instruction on the present damage, and examines the ring that would result.

// achievableDeadline returns the deadline within which an instruction prevents fencing. It is zero if the nodes may be fenced anyway.
func achievableDeadline(f *facts.Facts, in incident.Instruction) *checker.Seconds {
	if len(in.Saves) == 0 {
		return in.Deadline
	}

	left := harmAfter(f, in)
	if left >= facts.LosesMuch || rivalMayGetVote(f, in) {
		return new(checker.Seconds(0))
	}
	if in.Deadline == nil {
		return nil
	}

	deadline := min(*in.Deadline, deadlineOfVotes(f, in.Saves))
	if left != facts.LosesSome || f.HA == nil {
		return &deadline
	}

	// Some packet loss remains, so the ring may have to form twice. Leave time for the second attempt.
	for _, n := range f.HA.Nodes {
		saved := slices.ContainsFunc(in.Saves, func(r checker.NodeRef) bool { return r.Name == n.Name })
		if saved && n.Deadline != nil {
			deadline = min(deadline, max(0, *n.Deadline-checker.Seconds(f.Timers.Membership())))
		}
	}

	return &deadline
}

// harmAfter returns the worst harm between two nodes of the ring that the saved nodes have after an instruction. It is
// CarriesNothing, too, if that ring has too few votes.
func harmAfter(f *facts.Facts, in incident.Instruction) (worst facts.Harm) {
	left := f.Damage.Where(func(p incident.Path) bool { return !repairsPath(f, in, p) })
	if len(left) == 0 {
		return facts.NoKnownHarm
	}

	between := func(a, b uint32) facts.Harm {
		unseen := allSilent(f, f.Refs([]uint32{a, b})) && !repairsPath(f, in, incident.PathOf(a, b, incident.AllLinks))
		if unseen && !facts.LastConnected(f, a, b) {
			return facts.CarriesNothing
		}
		return left.Between(f, a, b)
	}

	ring := facts.ConnectedNodes(in.Saves[0].ID, candidates(f, in), func(a, b uint32) bool { return between(a, b) != facts.CarriesNothing })
	if f.Daemon.Quorate() && f.Split == nil && slices.Equal(ring, f.Daemon.Members) {
		// The present ring already works in spite of its dead paths, so these must not cancel the deadline.
		left = left.Where(func(p incident.Path) bool { return left.Between(f, p.A, p.B) != facts.CarriesNothing })
	}

	for k, a := range ring {
		for _, b := range ring[:k] {
			worst = max(worst, between(a, b))
		}
	}
	if !f.Voting.Outcome(facts.VotingHistory(f, facts.Division{Here: ring}), ring, f.Device != nil).Quorate {
		return facts.CarriesNothing
	}

	return worst
}

// candidates returns the nodes that may take part in a ring after an instruction. That includes a node that has only just become
// unreachable: it may depend on the same broken network, and come back with only some of its paths.
func candidates(f *facts.Facts, in incident.Instruction) []uint32 {
	const longGone = 2 * time.Minute

	return slices.DeleteFunc(checker.IDsOf(facts.AllNodes(f)), func(node uint32) bool {
		p := f.Peer(node)
		if p == nil || slices.Contains(in.Target.Nodes, f.Ref(node)) {
			return false
		}

		gone := (f.Departed(node) || p.Gap >= longGone) && !facts.CorosyncRuns(f, node)

		return gone || facts.CorosyncStopped(f, p)
	})
}

// deadlineOfVotes returns the earliest deadline of the nodes that will be fenced before the saved nodes, if the saved nodes need their
// votes. A later repair would restore quorum only for a moment. The result is infinite if no such vote is needed.
func deadlineOfVotes(f *facts.Facts, saved []checker.NodeRef) checker.Seconds {
	deadline := checker.Seconds(math.MaxInt64)

	_, theirs := facts.CountdownsAmong(f, saved)
	if theirs == nil {
		return deadline
	}

	left, earliest := checker.IDsOf(facts.AllNodes(f)), deadline
	for _, n := range f.HA.Nodes {
		if n.Counting != checker.Yes || n.Reset == nil || n.Reset.Latest >= theirs.Earliest {
			continue
		}

		left = slices.DeleteFunc(left, func(node uint32) bool { return node == f.NodeID(n.Name) })
		earliest = min(earliest, *cmp.Or(n.Deadline, new(checker.Seconds(0))))
	}

	if hasDevice := f.Device != nil && f.ReachesDevice(saved[0].ID) != checker.No; facts.QuorateAsConfigured(f, left, hasDevice) {
		return deadline
	}

	return earliest
}

// repairsPath reports whether following an instruction repairs a path.
func repairsPath(f *facts.Facts, in incident.Instruction, p incident.Path) bool {
	switch in.Action {
	case incident.ActionRestoreQuorum:
		return true
	case incident.ActionRepairLostLinks:
		return p.A == f.Local.ID || p.B == f.Local.ID
	case incident.ActionRepair, incident.ActionRepairOrDevice, incident.ActionStartOrRepair, incident.ActionRestoreRing:
		return covers(in.Target, p)
	case incident.ActionStopLoss, incident.ActionLimitTraffic, incident.ActionRemoveBondMember:
		return covers(in.Target, p) && f.Damage[p] != facts.CarriesNothing
	}

	return in.Reconnect && covers(in.Target, p)
}

// covers reports whether the name of a target includes a path.
func covers(t incident.Target, p incident.Path) bool {
	has := func(nodes []checker.NodeRef, node uint32) bool {
		return slices.ContainsFunc(nodes, func(n checker.NodeRef) bool { return n.ID == node })
	}
	leads := func(from, to uint32) bool {
		return has(t.Nodes, from) && (!checker.NamesBothEnds(t) || has(t.Across, to))
	}

	onLink := t.Link == incident.AllLinks || t.Link == p.Link

	return onLink && (t.Kind == incident.TargetCluster || leads(p.A, p.B) || leads(p.B, p.A))
}

// rivalMayGetVote reports whether an instruction suggests repairing the path to the QDevice, although another side could also use its
// vote. The QDevice votes for the side that reaches it first, so the repair may not save this side.
func rivalMayGetVote(f *facts.Facts, in incident.Instruction) bool {
	return in.Action == incident.ActionRepairOrDevice && f.Split != nil &&
		slices.ContainsFunc(f.Split.Partitions[1:], func(p checker.Partition) bool { return p.Votes+f.Device.Votes >= p.Needed })
}
