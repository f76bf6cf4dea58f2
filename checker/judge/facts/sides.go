package facts

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// This file divides the cluster into sides, anew in each Step. Nothing here is remembered from the start of a cut, so
// the sides follow a second fault and a node that returns.

// Side is a set of nodes that reach each other, as far as this node knows.
type Side struct {
	Nodes []uint32 // They are sorted.
	apart bool     // it has left this node's ring; false: it will leave if the fault lasts
}

// Division is the cluster as this node sees it. Nodes whose Corosync does not run are on no side.
type Division struct {
	Here []uint32 // this node, and the members that it reaches
	Far  []Side

	// deadPairs are members without a working link between them, whom other members reach.
	deadPairs []Pair

	leaving bool // a member is unreachable or has stopped, so the membership is about to change
	rejoins bool // a member has restarted its Corosync, and is not in this ring yet
	mixed   bool // some nodes of here reach a far node, and others do not
	tangled bool // the members cannot agree on a ring, and nobody knows whom they will expel
}

// Pair is two nodes, the lower id first.
type Pair [2]uint32

func PairOf(a, b uint32) Pair { return Pair{min(a, b), max(a, b)} }

// divide returns the sides of the cluster.
func divide(f *Facts) Division {
	d := Division{Here: []uint32{f.Local.ID}}

	// Once the cluster is partitioned, the headline says which nodes have quorum. A further silent peer then counts as lost sooner,
	// so that the headline does not keep claiming quorum for it.
	divided := slices.ContainsFunc(f.Peers, func(p *Peer) bool { return f.CutOff(p) || p.Lost() || CorosyncStopped(f, p) || stoppedBehindCut(f, p) })

	var unreached, apart []uint32
	for _, p := range f.Peers {
		silent := divided && f.cutOf(p.Node.ID) != nil && p.Gap >= BulletinLag
		cutOff := (f.CutOff(p) || silent) && p.Reachability != Reachable
		switch {
		case CorosyncStopped(f, p):
			d.leaving = d.leaving || p.InRing()
		case ahead(f, p), !p.InRing() && (cutOff || p.Lost()):
			apart = append(apart, p.Node.ID)
		case cutOff && p.Reachability != Muted:
			unreached = append(unreached, p.Node.ID)
		case p.InRing():
			d.Here = append(d.Here, p.Node.ID)
			d.rejoins = d.rejoins || startedAnew(f, p)
		}
	}
	slices.Sort(d.Here)

	if f.Ring.leftBehind { // the unreached members are in the new ring, too, or in none
		apart = slices.Concat(apart, unreached)
		unreached = nil
		slices.Sort(apart)
	}

	// A member that other nodes still reach does not leave as a separate side. The effect then depends on whether the token must
	// pass the dead pair.
	if slices.ContainsFunc(unreached, func(n uint32) bool { return ReachedFrom(f, d.Here, n) }) {
		for _, n := range unreached {
			d.deadPairs = append(d.deadPairs, PairOf(f.Local.ID, n))
		}
		d.Here = slices.Concat(d.Here, unreached)
		unreached = nil
		slices.Sort(d.Here)
	}
	d.deadPairs = append(d.deadPairs, deadPairsAmong(f, d.Here)...)

	d.leaving = d.leaving || d.rejoins || len(unreached) > 0
	d.Far = slices.Concat(groupFar(f, unreached, false), groupFar(f, apart, true))
	slices.SortFunc(d.Far, func(a, b Side) int { return cmp.Compare(a.Nodes[0], b.Nodes[0]) })
	d.mixed = slices.ContainsFunc(apart, func(n uint32) bool {
		return ReachedFrom(f, d.Here, n) && missedFrom(f, d.Here, n)
	})

	if len(d.deadPairs) > 0 {
		crossed := slices.ContainsFunc(d.deadPairs, func(p Pair) bool { return neighbours(d.Here, p) })
		d.tangled = crossed || d.leaving || f.Ring.Forming
	}
	return d
}

// CorosyncStopped reports whether the peer's agent says that its Corosync does not run, and the local Corosync has
// noticed it.
func CorosyncStopped(f *Facts, p *Peer) bool {
	said := f.Current(p.View) && !p.View.Corosync
	knetLostFirst := p.Knet == checker.KnetDisconnected && (!p.Out || p.KnetSince.Before(p.Since))

	return said && (!p.InRing() || knetLostFirst)
}

// stoppedBehindCut reports whether the last bulletin of a peer said that its Corosync was stopped, and is only overdue because
// of a silence that is too young to be a cut. Without it, a partition that has been foreseen would vanish for some seconds.
func stoppedBehindCut(f *Facts, p *Peer) bool {
	return p.View != nil && !p.View.Corosync && !p.InRing() && p.Out && p.Gap < f.CutAfter+BulletinLag
}

// startedAnew reports whether a member says that it is alone in another ring, as after a restart of its Corosync.
func startedAnew(f *Facts, p *Peer) bool {
	return f.Current(p.View) && p.View.Corosync && p.View.Members == 1 && p.View.At.After(f.Ring.at.Add(MaxBulletinAge))
}

// neighbours reports whether the token passes directly between two members. It visits them in the order of their ids.
func neighbours(members []uint32, p Pair) bool {
	distance := slices.Index(members, p[1]) - slices.Index(members, p[0])
	return distance == 1 || distance == len(members)-1
}

// deadPairsAmong returns the pairs of other nodes that have no working link, according to their bulletins.
func deadPairsAmong(f *Facts, nodes []uint32) []Pair {
	var dead []Pair
	for _, v := range f.Views {
		if !slices.Contains(nodes, v.Node) {
			continue
		}
		for k := range v.Paths {
			path := &v.Paths[k]
			if path.Gap < BulletinLag {
				continue
			}

			p := PairOf(v.Node, path.Node)
			if path.Node == f.Local.ID || slices.Contains(dead, p) || !slices.Contains(nodes, path.Node) {
				continue
			}

			// After a downtime that this node shared, the bulletins need a moment to show its end.
			outdated := JustRecovered(f, p[0]) || JustRecovered(f, p[1])
			if !outdated && f.Pair(p[0], p[1]) == incident.PairLost {
				dead = append(dead, p)
			}
		}
	}

	slices.SortFunc(dead, func(a, b Pair) int { return slices.Compare(a[:], b[:]) })
	return dead
}

// JustRecovered reports whether a path from this node to a peer has recovered too recently for bulletins to show it.
func JustRecovered(f *Facts, node uint32) bool {
	p := f.Peer(node)
	return p != nil && !p.Recovered().IsZero() && f.Ago(p.Recovered()) < 2*BulletinLag
}

// ReachedFrom reports whether one of these nodes still exchanges packets with a far node. A bulletin counts only if it
// is new enough to know of the downtime that this node sees.
func ReachedFrom(f *Facts, nodes []uint32, far uint32) bool {
	p := f.Peer(far)
	if p.Heard && !p.Out && p.Knet != checker.KnetDisconnected {
		return true
	}

	return slices.ContainsFunc(f.Views, func(v *checker.PeerView) bool {
		current := v.At.Sub(p.Since) >= lag(v) && f.Current(v)
		return current && slices.Contains(nodes, v.Node) && answers(v, far)
	})
}

// missedFrom reports whether one of these nodes has no working link to a far node.
func missedFrom(f *Facts, nodes []uint32, far uint32) bool {
	if f.Peer(far).Out {
		return true
	}

	misses := func(n uint32) bool { return n != f.Local.ID && f.Pair(n, far) == incident.PairLost }
	return !JustRecovered(f, far) && slices.ContainsFunc(nodes, misses)
}

// groupFar divides far nodes by their last known connections with each other.
func groupFar(f *Facts, nodes []uint32, apart bool) []Side {
	var sides []Side
	for rest := slices.Clone(nodes); len(rest) > 0; {
		group := ConnectedNodes(rest[0], rest, func(a, b uint32) bool { return LastConnected(f, a, b) })
		rest = slices.DeleteFunc(rest, func(n uint32) bool { return slices.Contains(group, n) })
		sides = append(sides, Side{Nodes: group, apart: apart})
	}
	return sides
}

// ConnectedNodes returns a node, and those of some others that it reaches directly or through them, sorted.
func ConnectedNodes(node uint32, others []uint32, reach func(a, b uint32) bool) []uint32 {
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

// LastConnected reports whether neither a nor b has lost the other, according to their newest bulletins. Nodes without
// bulletins stay together, because they were members of one ring.
func LastConnected(f *Facts, a, b uint32) bool {
	return !slices.ContainsFunc(f.Views, func(v *checker.PeerView) bool {
		return (v.Node == a && lostForGood(v, b)) || (v.Node == b && lostForGood(v, a))
	})
}

// lostForGood reports whether the author of a bulletin has lost a node. A lossy link that still carries probes does not count,
// because knet takes it down only for a moment.
func lostForGood(v *checker.PeerView, node uint32) bool {
	flaps := func(p mesh.Path) bool {
		return p.Node == node && p.Gap < BulletinLag && p.LossRatio > 0 && p.LossRatio < 2*onset.MaxLoss
	}

	return PathsToward(v, node).Lost && !slices.ContainsFunc(v.Paths, flaps)
}

// ahead reports whether a peer is in a ring that has left this node behind.
func ahead(f *Facts, p *Peer) bool {
	return f.Ring.leftBehind && f.Current(p.View) && f.Ring.olderThan(p.View)
}
