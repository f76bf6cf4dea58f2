package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// impactOfFailure describes what would happen if the paths of an incident failed altogether, from the present members. It is
// empty if one of its sides has no members.
func impactOfFailure(f *facts.Facts, i *checker.Incident) format.Text {
	if !f.Clustered {
		return format.Text{}
	}
	if slices.ContainsFunc(f.DeadPairs, func(p facts.Pair) bool { return i.Place.Separates(p[0], p[1]) }) {
		return format.Textf("the token does not take this path now, but the next change of the ring would expel a node")
	}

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
		return format.Textf("if it fails, other nodes still reach both ends, so the ring may re-form again and again")
	}
	return format.Textf("if it fails, %s", wouldSplit(f, here, there))
}

// wouldSplit describes two sides that lose each other while each keeps the path to the quorum device that it has now.
func wouldSplit(f *facts.Facts, here, there []uint32) checker.SidesText {
	h := facts.VotingHistory(f, facts.Division{Here: here, Far: []facts.Side{{Nodes: there}}})
	both := [][]uint32{here, there}

	// The vote of the device is known if it goes to the same side whether or not the nodes without evidence reach it.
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
