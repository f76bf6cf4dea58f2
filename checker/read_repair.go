package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// Probes show a repair at once. Knet, the ring and the watchdogs each need some seconds to follow, and meanwhile look
// just as they did in the cut. This file tells that time from the cut itself.

// knetReturnsWithin is how long knet may take to use a link again.
const knetReturnsWithin = 10 * time.Second

// repairState follows the end of a cut that this node's own probes have shown.
type repairState struct {
	// cutOff says that a peer was cut off, and that not all have answered since.
	cutOff bool

	// at is when all peers answered again. It is zero if one has been silent since, so loss is not taken for a repair.
	at time.Time
}

// readRepair notes when the last peer that was cut off answers again.
func readRepair(f *facts, prev repairState) repairState {
	silent, cutOff := false, prev.cutOff
	for _, p := range f.peers {
		if p.out && !f.departed(p.node.ID) {
			silent = true
			cutOff = cutOff || p.pairState(f) == incident.PairLost
		}
	}

	switch {
	case silent:
		return repairState{cutOff: cutOff}
	case cutOff:
		return repairState{at: f.now}
	}

	return prev
}

// awaitsRing reports whether the network is back after a cut, and the ring or a watchdog has yet to follow.
func awaitsRing(f *facts) bool {
	if !networkBack(f) {
		return false
	}

	n := firstToReset(f)
	incomplete := f.split != nil || f.ring.forming || lacksQuorum(f) || len(peersWith(f, expelled)) > 0

	return incomplete || n != nil && cutExplains(n)
}

// networkBack reports whether a cut has just ended, and nothing keeps the nodes from forming one ring with quorum.
func networkBack(f *facts) bool {
	if !f.within(f.repair.at, mergeWithin) || !f.daemon.fresh || len(f.deadPairs) > 0 {
		return false
	}

	since := f.ago(f.repair.at)
	running := []uint32{f.local.ID}
	for _, p := range f.peers {
		id := p.node.ID

		switch {
		case f.departed(id):
			continue
		case corosyncStopped(f, p), p.member != Yes && !corosyncRuns(f, id):
			return false
		case p.knet == KnetDisconnected && since > knetReturnsWithin:
			return false
		case slices.ContainsFunc(p.paths, func(x *path) bool { return x.queue.Full() }): // It answers, but too late.
			return false
		case barelyReached(f, p):
			return false
		}

		// Bulletins need a moment to show the repair between two other nodes.
		misses := func(other uint32) bool { return f.pair(id, other) == incident.PairLost }
		if since >= 2*bulletinLag && slices.ContainsFunc(running[1:], misses) {
			return false
		}
		running = append(running, id)
	}
	slices.Sort(running)

	return quorateAsConfigured(f, running, f.device != nil && f.reachesDevice(f.local.ID) == Yes)
}

// cutEnded reports whether the paths of a cut carry packets again. Its incident has signs for some seconds more.
func cutEnded(f *facts, i *Incident) bool {
	if i.Cause != incident.Cut {
		return false
	}

	endedWithSplit := i.Place.Link == incident.AllLinks && i.Began().Before(f.repair.at) && networkBack(f)

	return endedWithSplit || pathsAnswer(f, i.Place)
}

// lossEnded reports whether this node has paths across the place of a loss, and all of them are sound again.
func lossEnded(f *facts, i *Incident) bool {
	if i.Cause != incident.Loss {
		return false
	}

	sound := false
	for _, path := range f.peerPaths {
		if i.Place.Concerns(f.edge(path)) {
			if sound = path.status == PathUp; !sound {
				return false
			}
		}
	}

	return sound
}

// pathsAnswer reports whether all paths across a place answer, here and according to the bulletins.
func pathsAnswer(f *facts, place incident.Place) bool {
	crosses := func(a, b uint32, link int) bool { return place.Concerns(incident.PathOf(a, b, link)) && !f.departed(b) }

	for peer, path := range f.peerPaths {
		back := path.state.recovered
		steady := path.status == PathUp && !f.within(back, bulletinLag)
		used := path.knet != KnetDisconnected || f.within(back, knetReturnsWithin)

		if crosses(f.local.ID, peer.node.ID, path.obs.Link) && !(steady && used) {
			return false
		}
	}

	for _, peer := range f.peers {
		if f.departed(peer.node.ID) {
			continue
		}

		bad := func(p mesh.Path) bool { return crosses(peer.node.ID, p.Node, p.Link) && p.State != mesh.Up }
		if !f.current(peer.view) || slices.ContainsFunc(peer.view.Paths, bad) {
			return false
		}
	}

	return true
}

// repairSaves reports whether a repaired network may still end a countdown.
func repairSaves(n *HANode) bool { return cutExplains(n) && !n.doomed() && !n.overdue() }
