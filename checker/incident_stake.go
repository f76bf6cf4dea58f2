package checker

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// atStake describes what would happen if the paths of an incident failed altogether, from the present members. It is
// empty if one of its sides has no members.
func atStake(f *facts, i *Incident) format.Text {
	if !f.clustered {
		return format.Text{}
	}
	if slices.ContainsFunc(f.deadPairs, func(p pair) bool { return i.Place.Separates(p[0], p[1]) }) {
		return format.Textf("the token does not take this path now, but the next change of the ring would expel a node")
	}

	var here, there []uint32
	bystanders := false
	for k := range f.nodes {
		n := f.nodes[k].ID
		if p := f.peer(n); p != nil && !p.inRing() {
			continue
		}
		if i.Place.Has(n) == i.Place.Has(f.local.ID) {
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
func wouldSplit(f *facts, here, there []uint32) sides {
	h := votingHistory(f, division{here: here, far: []side{{nodes: there}}})
	both := [][]uint32{here, there}

	// The vote of the device is known if it goes to the same side whether or not the nodes without evidence reach it.
	config := f.voting
	atLeast := config.SplitReach(h, both, func(n uint32) bool { return f.reachesDevice(n) == Yes })
	atMost := config.SplitReach(h, both, func(n uint32) bool { return f.reachesDevice(n) != No })

	var partitions []Partition
	for k, nodes := range both {
		vote := Unknown
		switch {
		case atLeast[k].Device && atMost[k].Device:
			vote = Yes
		case !atLeast[k].Device && !atMost[k].Device:
			vote = No
		}
		partitions = append(partitions, withDeviceVote(f, nodes, h, vote))
	}

	o := Outcome{Transitive: true}
	o.add(partitions)
	return sides{o, expectedVotes(f)}
}
