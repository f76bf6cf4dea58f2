package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// Probes show a repair at once. Knet, the ring and the watchdogs each need some seconds to follow, and meanwhile look just as they
// did during the partition. This file recognizes those seconds, so that nobody is told to repair a network that already works.

// knetReturnsWithin is how long knet may take to use a link again.
const knetReturnsWithin = 10 * time.Second

// repairState follows the end of a cut that this node's own probes have shown.
type repairState struct {
	// cutOff says that a peer was cut off, and that not all have answered since.
	cutOff bool

	// at is when all peers answered again. It is zero if a peer has been silent since, so that packet loss is not taken for a
	// repair.
	at time.Time
}

// readRepair notes when the last peer that was cut off answers again.
func readRepair(f *Facts, prev repairState) repairState {
	silent, cutOff := false, prev.cutOff
	for _, p := range f.Peers {
		if p.Out && !f.Departed(p.Node.ID) {
			silent = true
			cutOff = cutOff || p.pairState(f) == incident.PairLost
		}
	}

	switch {
	case silent:
		return repairState{cutOff: cutOff}
	case cutOff:
		return repairState{at: f.Now}
	}

	return prev
}

// AwaitsRing reports whether the network is back after a cut, and the ring or a watchdog has yet to follow.
func AwaitsRing(f *Facts) bool {
	if !networkBack(f) {
		return false
	}

	n := FirstToReset(f)
	incomplete := f.Split != nil || f.Ring.Forming || LacksQuorum(f) || len(PeersWith(f, Expelled)) > 0

	return incomplete || (n != nil && CutExplains(n))
}

// networkBack reports whether a cut has just ended, and nothing keeps the nodes from forming one ring with quorum.
func networkBack(f *Facts) bool {
	if !f.Within(f.repair.at, MergeWithin) || !f.Daemon.Fresh || len(f.DeadPairs) > 0 {
		return false
	}

	if _, remains := BadLinkRemains(f); remains {
		return false
	}

	since := f.Ago(f.repair.at)
	running := []uint32{f.Local.ID}
	for _, p := range f.Peers {
		id := p.Node.ID

		switch {
		case f.Departed(id):
			continue
		case CorosyncStopped(f, p), p.Member != checker.Yes && !CorosyncRuns(f, id):
			return false
		case p.Knet == checker.KnetDisconnected && since > knetReturnsWithin:
			return false
		case slices.ContainsFunc(p.Paths, func(x *Path) bool { return x.Queue.Full() }): // It answers, but too late.
			return false
		case barelyReached(f, p):
			return false
		}

		// Bulletins need a moment to show the repair between two other nodes.
		misses := func(other uint32) bool { return f.Pair(id, other) == incident.PairLost }
		if since >= 2*BulletinLag && slices.ContainsFunc(running[1:], misses) {
			return false
		}
		running = append(running, id)
	}
	slices.Sort(running)

	return QuorateAsConfigured(f, running, f.Device != nil && f.ReachesDevice(f.Local.ID) == checker.Yes)
}

// BadLinkRemains returns a path that is too unreliable for HA, or was when it was last measured. A fenced node that boots
// answers over such a path, too, so its return is no repair.
func BadLinkRemains(f *Facts) (incident.Path, bool) {
	if len(f.Writes.Last) > 0 {
		return f.Writes.Last[0], true
	}
	for k := range f.LastSeen {
		if l := &f.LastSeen[k]; l.Outdated() && len(l.TooBad) > 0 {
			return l.TooBad[0], true
		}
	}

	return incident.Path{}, false
}

// CutEnded reports whether the paths of a cut carry packets again. Its incident has symptoms for some seconds more.
func CutEnded(f *Facts, i *checker.Incident) bool {
	if i.Cause != incident.Cut {
		return false
	}

	endedWithSplit := i.Place.Link == incident.AllLinks && i.Began().Before(f.repair.at) && networkBack(f)

	return endedWithSplit || pathsAnswer(f, i.Place)
}

// LossEnded reports whether this node has paths across the place of an incident about packet loss, and all of them are healthy
// again.
func LossEnded(f *Facts, i *checker.Incident) bool {
	if i.Cause != incident.Loss {
		return false
	}

	healthy := false
	for _, path := range f.PeerPaths {
		if i.Place.Concerns(f.Edge(path)) {
			if healthy = path.Status == checker.PathUp; !healthy {
				return false
			}
		}
	}

	return healthy
}

// LinkReturns reports whether all paths of this node on a link answer, and one has only just begun to. knet uses it a moment later.
func LinkReturns(f *Facts, link int) bool {
	returns := false
	for _, path := range f.Paths {
		if path.Obs.Link != link {
			continue
		}
		if path.Out {
			return false
		}
		returns = returns || f.Within(path.State.Recovered, knetReturnsWithin)
	}

	return returns
}

// pathsAnswer reports whether all paths across a place answer, here and according to the bulletins.
func pathsAnswer(f *Facts, place incident.Place) bool {
	crosses := func(a, b uint32, link int) bool { return place.Concerns(incident.PathOf(a, b, link)) && !f.Departed(b) }

	for peer, path := range f.PeerPaths {
		back := path.State.Recovered
		steady := path.Status == checker.PathUp && !f.Within(back, BulletinLag)
		used := path.Knet != checker.KnetDisconnected || f.Within(back, knetReturnsWithin)

		if crosses(f.Local.ID, peer.Node.ID, path.Obs.Link) && !(steady && used) {
			return false
		}
	}

	for _, peer := range f.Peers {
		if f.Departed(peer.Node.ID) {
			continue
		}

		bad := func(p mesh.Path) bool { return crosses(peer.Node.ID, p.Node, p.Link) && p.State != mesh.Up }
		if !f.Current(peer.View) || slices.ContainsFunc(peer.View.Paths, bad) {
			return false
		}
	}

	return true
}

// RepairSaves reports whether a repaired network may still end a countdown.
func RepairSaves(n *checker.HANode) bool { return CutExplains(n) && !n.Doomed() && !n.Overdue() }
