package facts

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file predicts which side gets the vote of the QDevice. A side that cannot reach the server knows that it gets no vote. A side
// that reaches the server cannot tell whether the other side does too.

// deviceAnswerLasts is how long an answer of the server shows that this node reaches it. It is probed once a second,
// and a cut is declared only after several probes.
const deviceAnswerLasts = 1500 * time.Millisecond

// WithDeviceVote returns the quorum of a set of nodes. It is unknown if the vote of the device is unknown and decides.
func WithDeviceVote(f *Facts, nodes []uint32, h votequorum.History, vote checker.Tri) checker.Partition {
	p := partitionOf(f, nodes, h, vote == checker.Yes)
	if vote != checker.Unknown {
		return p
	}

	if with := partitionOf(f, nodes, h, true); with.Quorate != p.Quorate {
		p.Basis = checker.BasisUnknown
		p.WithDevice = with.Votes
		p.Reason = fmt.Sprintf("the QDevice decides: %d votes with it, %d without, %d needed",
			with.Votes, p.Votes, p.Needed)
	}
	return p
}

// voteHere predicts whether this side gets the vote of the device. It tries the best and the worst case that the
// evidence allows.
func voteHere(f *Facts, d Division, h votequorum.History) checker.Tri {
	config := f.Voting
	if config.Device == nil {
		return checker.No
	}

	sides := [][]uint32{d.Here}
	for _, s := range d.Far {
		sides = append(sides, s.Nodes)
	}
	mayReach := func(n uint32) bool { return slices.Contains(d.Here, n) && f.ReachesDevice(n) != checker.No }
	if !slices.ContainsFunc(d.Here, mayReach) {
		return checker.No
	}

	// The fault that divides the cluster may have cut the path to the server, too. An answer from its first moment may
	// have been on the way already.
	since := splitSince(f, d).Add(BulletinLag / 2)
	worst := func(n uint32) bool {
		switch {
		case n == f.Local.ID:
			return f.ReachedDeviceSince(n, instants.Later(since, f.Now.Add(-deviceAnswerLasts)))
		case slices.Contains(d.Here, n):
			return f.ReachedDeviceSince(n, instants.Later(since, f.Now.Add(-deviceAnswerLasts-BulletinLag/2)))
		}
		return !lackedDevice(f, n)
	}

	everyNodeMay := !slices.ContainsFunc(d.Here, func(n uint32) bool { return !mayReach(n) })
	switch {
	case config.SplitReach(h, sides, worst)[0].Device:
		return checker.Yes
	case everyNodeMay && !config.SplitReach(h, sides, mayReach)[0].Device:
		return checker.No
	}
	return checker.Unknown
}

// voteThere predicts whether a far side gets the vote of the device, given the partitions of this side.
func voteThere(f *Facts, d Division, s Side, near []checker.Partition) checker.Tri {
	config := f.Voting
	quorateHere := slices.ContainsFunc(near, func(p checker.Partition) bool { return p.Quorate })
	mayReach := slices.ContainsFunc(s.Nodes, func(n uint32) bool { return !lackedDevice(f, n) })
	if config.Device == nil || quorateHere || !mayReach {
		return checker.No
	}

	// If the server refuses a side that reaches it and that the vote would make quorate, another side has the vote.
	refused := near[0].Basis == checker.BasisObserved && f.ReachedDeviceSince(f.Local.ID, f.Now.Add(-MaxBulletinAge))
	if refused && len(d.Far) == 1 && config.Outcome(VotingHistory(f, d), d.Here, true).Quorate {
		return checker.Yes
	}
	return checker.Unknown
}

// lackedDevice reports whether a far node did not reach the device when this node last heard of it.
func lackedDevice(f *Facts, node uint32) bool {
	if reaches := f.ReachesDevice(node); reaches != checker.Unknown {
		return reaches == checker.No
	}

	c := f.cutOf(node)
	lackedAtCut := c != nil && slices.Contains(c.state.Deviceless, node)

	return f.Device.Node(node).Lost() || lackedAtCut
}
