package facts

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
)

// readSpare returns since when the cluster has lacked a spare vote that it should have, or zero if it does not. While
// the votes are unknown, the last answer stands.
func readSpare(f *Facts, since time.Time) time.Time {
	switch {
	case !f.Daemon.SpareKnown, f.Ring.Forming:
		return since
	case lacksSpare(f):
		return cmp.Or(since, f.Now)
	}
	return time.Time{}
}

// lacksSpare reports whether no node may fail any more, because nodes or the quorum device are missing.
func lacksSpare(f *Facts) bool {
	if !f.Daemon.Quorum.Quorate || f.Daemon.Spare.Nodes > 0 {
		return false
	}

	forgotten := ForgottenNodes(f)
	deviceMissing := f.Device != nil && !deviceVotes(f.Daemon.Quorum.Votes)
	if len(forgotten) == 0 && !deviceMissing {
		return false
	}

	// Some clusters have no spare vote even when healthy, such as two nodes without a QDevice. Package lint reports that.
	should := slices.Sorted(slices.Values(slices.Concat(f.Daemon.Members, forgotten)))
	return f.Voting.Spare(votequorum.History{}, should, f.Device != nil).Nodes > 0
}

// ForgottenNodes returns the nodes that are not members, and whose absence nobody has explained. A clean shutdown is no explanation,
// because it does not say that somebody will start the node again.
func ForgottenNodes(f *Facts) []uint32 {
	var nodes []uint32
	for _, p := range f.Peers {
		id := strconv.FormatUint(uint64(p.Node.ID), 10)
		usuallyOff := slices.Contains(f.In.UsuallyOff, p.Node.Name) || slices.Contains(f.In.UsuallyOff, id)
		if !p.InRing() && !usuallyOff && !UnderMaintenance(f, p.Node.ID) {
			nodes = append(nodes, p.Node.ID)
		}
	}
	return nodes
}
