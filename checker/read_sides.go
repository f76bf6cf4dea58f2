package checker

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// This file divides the cluster into sides, anew in each Step. Nothing here is remembered from the start of a cut, so
// the sides follow a second fault and a node that returns.

// side is a set of nodes that reach each other, as far as this node knows.
type side struct {
	nodes []uint32 // They are sorted.
	apart bool     // it has left this node's ring; false: it will leave if the fault lasts
}

// division is the cluster as this node sees it. Nodes whose Corosync does not run are on no side.
type division struct {
	here []uint32 // this node, and the members that it reaches
	far  []side

	// deadPairs are members without a working link between them, whom other members reach.
	deadPairs []pair

	leaving bool // a member is unreachable or has stopped, so the membership is about to change
	rejoins bool // a member has restarted its Corosync, and is not in this ring yet
	mixed   bool // some nodes of here reach a far node, and others do not
	tangled bool // the members cannot agree on a ring, and nobody knows whom they will expel
}

// pair is two nodes, the lower id first.
type pair [2]uint32

func pairOf(a, b uint32) pair { return pair{min(a, b), max(a, b)} }

// divide returns the sides of the cluster.
func divide(f *facts) division {
	d := division{here: []uint32{f.local.ID}}

	// Once the cluster is divided, the headline says who has quorum. That must not outlast the loss of one of those nodes.
	divided := slices.ContainsFunc(f.peers, func(p *peer) bool { return f.cutOff(p) || p.lost() || corosyncStopped(f, p) })

	var unreached, apart []uint32
	for _, p := range f.peers {
		silent := divided && f.cutOf(p.node.ID) != nil && p.gap >= bulletinLag
		cutOff := (f.cutOff(p) || silent) && p.verdict != reachable
		switch {
		case corosyncStopped(f, p):
			d.leaving = d.leaving || p.inRing()
		case ahead(f, p), !p.inRing() && (cutOff || p.lost()):
			apart = append(apart, p.node.ID)
		case cutOff && p.verdict != muted:
			unreached = append(unreached, p.node.ID)
		case p.inRing():
			d.here = append(d.here, p.node.ID)
			d.rejoins = d.rejoins || startedAnew(f, p)
		}
	}
	slices.Sort(d.here)

	if f.ring.leftBehind { // the unreached members are in the new ring, too, or in none
		apart = slices.Concat(apart, unreached)
		unreached = nil
		slices.Sort(apart)
	}

	// A member that the others still reach does not leave as a side. What happens then depends on the token's way.
	if slices.ContainsFunc(unreached, func(n uint32) bool { return reachedFrom(f, d.here, n) }) {
		for _, n := range unreached {
			d.deadPairs = append(d.deadPairs, pairOf(f.local.ID, n))
		}
		d.here = slices.Concat(d.here, unreached)
		unreached = nil
		slices.Sort(d.here)
	}
	d.deadPairs = append(d.deadPairs, deadPairsAmong(f, d.here)...)

	d.leaving = d.leaving || d.rejoins || len(unreached) > 0
	d.far = slices.Concat(groupFar(f, unreached, false), groupFar(f, apart, true))
	slices.SortFunc(d.far, func(a, b side) int { return cmp.Compare(a.nodes[0], b.nodes[0]) })
	d.mixed = slices.ContainsFunc(apart, func(n uint32) bool {
		return reachedFrom(f, d.here, n) && missedFrom(f, d.here, n)
	})

	if len(d.deadPairs) > 0 {
		crossed := slices.ContainsFunc(d.deadPairs, func(p pair) bool { return neighbours(d.here, p) })
		d.tangled = crossed || d.leaving || f.ring.forming
	}
	return d
}

// corosyncStopped reports whether the peer's agent says that its Corosync does not run, and the local Corosync has
// noticed it.
func corosyncStopped(f *facts, p *peer) bool {
	said := f.current(p.view) && !p.view.Corosync
	knetLostFirst := p.knet == KnetDisconnected && (!p.out || p.knetSince.Before(p.since))

	return said && (!p.inRing() || knetLostFirst)
}

// startedAnew reports whether a member says that it is alone in another ring, as after a restart of its Corosync.
func startedAnew(f *facts, p *peer) bool {
	return f.current(p.view) && p.view.Corosync && p.view.Members == 1 && p.view.At.After(f.ring.at.Add(viewFresh))
}

// neighbours reports whether the token passes directly between two members. It visits them in the order of their ids.
func neighbours(members []uint32, p pair) bool {
	distance := slices.Index(members, p[1]) - slices.Index(members, p[0])
	return distance == 1 || distance == len(members)-1
}

// deadPairsAmong returns the pairs of other nodes that have no working link, according to their bulletins.
func deadPairsAmong(f *facts, nodes []uint32) []pair {
	var dead []pair
	for _, v := range f.views {
		if !slices.Contains(nodes, v.Node) {
			continue
		}
		for k := range v.Paths {
			path := &v.Paths[k]
			if path.Gap < bulletinLag {
				continue
			}

			p := pairOf(v.Node, path.Node)
			if path.Node == f.local.ID || slices.Contains(dead, p) || !slices.Contains(nodes, path.Node) {
				continue
			}

			// After an outage that this node shared, the bulletins need a moment to show its end.
			outdated := justBack(f, p[0]) || justBack(f, p[1])
			if !outdated && f.pair(p[0], p[1]) == incident.PairLost {
				dead = append(dead, p)
			}
		}
	}

	slices.SortFunc(dead, func(a, b pair) int { return slices.Compare(a[:], b[:]) })
	return dead
}

// justBack reports whether a path from this node to a peer has recovered too recently for bulletins to show it.
func justBack(f *facts, node uint32) bool {
	p := f.peer(node)
	return p != nil && !p.recovered().IsZero() && f.ago(p.recovered()) < 2*bulletinLag
}

// reachedFrom reports whether one of these nodes still exchanges packets with a far node. A bulletin counts only if it
// is new enough to know of the outage that this node sees.
func reachedFrom(f *facts, nodes []uint32, far uint32) bool {
	p := f.peer(far)
	if p.heard && !p.out && p.knet != KnetDisconnected {
		return true
	}

	return slices.ContainsFunc(f.views, func(v *PeerView) bool {
		current := v.At.Sub(p.since) >= v.lag() && f.current(v)
		return current && slices.Contains(nodes, v.Node) && v.answers(far)
	})
}

// missedFrom reports whether one of these nodes has no working link to a far node.
func missedFrom(f *facts, nodes []uint32, far uint32) bool {
	if f.peer(far).out {
		return true
	}

	misses := func(n uint32) bool { return n != f.local.ID && f.pair(n, far) == incident.PairLost }
	return !justBack(f, far) && slices.ContainsFunc(nodes, misses)
}

// groupFar divides far nodes by their last known connections with each other.
func groupFar(f *facts, nodes []uint32, apart bool) []side {
	var sides []side
	for rest := slices.Clone(nodes); len(rest) > 0; {
		group := connected(rest[0], rest, func(a, b uint32) bool { return lastConnected(f, a, b) })
		rest = slices.DeleteFunc(rest, func(n uint32) bool { return slices.Contains(group, n) })
		sides = append(sides, side{nodes: group, apart: apart})
	}
	return sides
}

// connected returns a node, and those of some others that it reaches directly or through them, sorted.
func connected(node uint32, others []uint32, reach func(a, b uint32) bool) []uint32 {
	group := []uint32{node}
	for k := 0; k < len(group); k++ {
		for _, other := range others {
			if !slices.Contains(group, other) && reach(group[k], other) {
				group = append(group, other)
			}
		}
	}
	slices.Sort(group)

	return group
}

// lastConnected reports whether neither a nor b has lost the other, according to their newest bulletins. Nodes without
// bulletins stay together, because they were members of one ring.
func lastConnected(f *facts, a, b uint32) bool {
	return !slices.ContainsFunc(f.views, func(v *PeerView) bool {
		return (v.Node == a && lostForGood(v, b)) || (v.Node == b && lostForGood(v, a))
	})
}

// lostForGood reports whether the author of a bulletin has lost a node. A lossy link that still carries probes does not count,
// because knet takes it down only for a moment.
func lostForGood(v *PeerView, node uint32) bool {
	flaps := func(p mesh.Path) bool {
		return p.Node == node && p.Gap < bulletinLag && p.LossRatio > 0 && p.LossRatio < 2*onset.MostLoss
	}

	return v.toward(node).lost && !slices.ContainsFunc(v.Paths, flaps)
}

// ahead reports whether a peer is in a ring that has left this node behind.
func ahead(f *facts, p *peer) bool {
	return f.ring.leftBehind && f.current(p.view) && f.ring.olderThan(p.view)
}
