package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// impactOfFailure says what would happen to the present members if the degraded paths of an incident stopped carrying
// packets: usually, which side would keep quorum. It is empty if all members are on one side of these paths.
func impactOfFailure(f *facts.Facts, i *checker.Incident) format.Text {
	if !f.Clustered {
		return format.Text{}
	}
	if slices.ContainsFunc(f.DeadPairs, func(p facts.Pair) bool { return i.Place.Separates(p[0], p[1]) }) {
		return format.Textf("the token does not use this path now, but the next membership change would exclude a node")
	}

	// Divide the members into those on this side of the fault and those beyond it. Bystanders are at neither end of a bad path.
	var here, there []uint32
	bystanders := false
	for k := range f.Nodes {
		n := f.Nodes[k].ID
		if p := f.Peer(n); p != nil && !p.InRing() {
			continue
		}
		if i.Place.Has(n) == i.Place.Has(f.Local.ID) {
			here = append(here, n)
		} else {
			there = append(there, n)
		}
		bystanders = bystanders || (!i.Place.Has(n) && !slices.Contains(i.Across, n))
	}

	switch {
	case len(here) == 0 || len(there) == 0:
		return format.Text{}
	case bystanders && len(i.Across) > 0:
		return format.Textf("if it fails, other nodes will still reach both ends, so the ring may keep re-forming")
	}
	return format.Textf("if it fails, %s", wouldSplit(f, here, there))
}

// wouldSplit predicts the votes and the quorum of two groups of nodes after a partition between them. It assumes that each
// node keeps the connection to the quorum device that it has now.
func wouldSplit(f *facts.Facts, here, there []uint32) checker.SidesText {
	h := facts.VotingHistory(f, facts.Division{Here: here, Far: []facts.Side{{Nodes: there}}})
	both := [][]uint32{here, there}

	// For some nodes it is unknown whether they reach the device. Try both extremes: the vote is known if they agree.
	config := f.Voting
	atLeast := config.SplitReach(h, both, func(n uint32) bool { return f.ReachesDevice(n) == checker.Yes })
	atMost := config.SplitReach(h, both, func(n uint32) bool { return f.ReachesDevice(n) != checker.No })

	var partitions []checker.Partition
	for k, nodes := range both {
		vote := checker.Unknown
		switch {
		case atLeast[k].Device && atMost[k].Device:
			vote = checker.Yes
		case !atLeast[k].Device && !atMost[k].Device:
			vote = checker.No
		}
		partitions = append(partitions, facts.WithDeviceVote(f, nodes, h, vote))
	}

	o := checker.Outcome{Transitive: true}
	facts.AddPartitions(&o, partitions)
	return checker.SidesText{Outcome: o, Expected: facts.ExpectedVotes(f)}
}
