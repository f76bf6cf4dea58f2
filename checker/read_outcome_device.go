package checker

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file predicts where the vote of the quorum device goes. A side that does not reach the server knows that it gets
// none. A side that reaches it cannot tell whether the other side does.

// deviceAnswerLasts is how long an answer of the server shows that this node reaches it. It is probed once a second,
// and a cut is declared only after several probes.
const deviceAnswerLasts = 1500 * time.Millisecond

// withDeviceVote returns the quorum of a set of nodes. It is unknown if the vote of the device is unknown and decides.
func withDeviceVote(f *facts, nodes []uint32, h votequorum.History, vote Tri) Partition {
	p := partitionOf(f, nodes, h, vote == Yes)
	if vote != Unknown {
		return p
	}

	if with := partitionOf(f, nodes, h, true); with.Quorate != p.Quorate {
		p.Basis = BasisUnknown
		p.WithDevice = with.Votes
		p.Reason = fmt.Sprintf("the QDevice decides: %d votes with it, %d without, %d needed",
			with.Votes, p.Votes, p.Needed)
	}
	return p
}

// voteHere predicts whether this side gets the vote of the device. It tries the best and the worst case that the
// evidence allows.
func voteHere(f *facts, d division, h votequorum.History) Tri {
	config := f.voting
	if config.Device == nil {
		return No
	}

	sides := [][]uint32{d.here}
	for _, s := range d.far {
		sides = append(sides, s.nodes)
	}
	mayReach := func(n uint32) bool { return slices.Contains(d.here, n) && f.reachesDevice(n) != No }
	if !slices.ContainsFunc(d.here, mayReach) {
		return No
	}

	// The fault that divides the cluster may have cut the path to the server, too. An answer from its first moment may
	// have been on the way already.
	since := splitSince(f, d).Add(bulletinLag / 2)
	worst := func(n uint32) bool {
		switch {
		case n == f.local.ID:
			return f.reachedDeviceSince(n, instants.Later(since, f.now.Add(-deviceAnswerLasts)))
		case slices.Contains(d.here, n):
			return f.reachedDeviceSince(n, instants.Later(since, f.now.Add(-deviceAnswerLasts-bulletinLag/2)))
		}
		return !lackedDevice(f, n)
	}

	everyNodeMay := !slices.ContainsFunc(d.here, func(n uint32) bool { return !mayReach(n) })
	switch {
	case config.SplitReach(h, sides, worst)[0].Device:
		return Yes
	case everyNodeMay && !config.SplitReach(h, sides, mayReach)[0].Device:
		return No
	}
	return Unknown
}

// voteThere predicts whether a far side gets the vote of the device, given the partitions of this side.
func voteThere(f *facts, d division, s side, near []Partition) Tri {
	config := f.voting
	quorateHere := slices.ContainsFunc(near, func(p Partition) bool { return p.Quorate })
	mayReach := slices.ContainsFunc(s.nodes, func(n uint32) bool { return !lackedDevice(f, n) })
	if config.Device == nil || quorateHere || !mayReach {
		return No
	}

	// If the server refuses a side that reaches it and that the vote would make quorate, another side has the vote.
	refused := near[0].Basis == BasisObserved && f.reachedDeviceSince(f.local.ID, f.now.Add(-viewFresh))
	if refused && len(d.far) == 1 && config.Outcome(votingHistory(f, d), d.here, true).Quorate {
		return Yes
	}
	return Unknown
}

// lackedDevice reports whether a far node did not reach the device when this node last heard of it.
func lackedDevice(f *facts, node uint32) bool {
	if reaches := f.reachesDevice(node); reaches != Unknown {
		return reaches == No
	}

	c := f.cutOf(node)
	lackedAtCut := c != nil && slices.Contains(c.state.Deviceless, node)

	return f.device.Node(node).Lost() || lackedAtCut
}
