package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// An incident keeps its place while a part of its fault is repaired, and two faults that begin together share one. This file
// finds the part that is broken now, because only that may be named, and needs repair.

// pairStates has the pairs of nodes across the place of an incident, by what is known of them.
type pairStates struct {
	lost             []pair
	working, unknown int
}

// pairsAcross returns the present state of the pairs that a cut of all links has separated. It is empty for other faults.
func pairsAcross(f *facts, i *Incident) (s pairStates) {
	if i.Cause != incident.Cut || i.Place.Link != incident.AllLinks {
		return s
	}

	for _, a := range i.Place.Side {
		for k := range f.nodes {
			b := f.nodes[k].ID
			if a == b || !i.Place.Separates(a, b) || i.Place.Has(b) && b < a {
				continue
			}

			switch pairNow(f, a, b) {
			case incident.PairLost:
				s.lost = append(s.lost, pairOf(a, b))
			case incident.PairUnknown:
				s.unknown++
			default:
				s.working++
			}
		}
	}

	return s
}

// pairNow is f.pair without the seconds that knet and the bulletins need to show a repair. A path of this node that carries
// probes works, even if another fault keeps its far end out of the ring.
func pairNow(f *facts, a, b uint32) incident.PairState {
	state := f.pair(a, b)

	ownPath := a == f.local.ID || b == f.local.ID

	back := false
	for _, node := range []uint32{a, b} {
		switch p := f.peer(node); {
		case node == f.local.ID:
		case p == nil || p.out:
			return state
		case ownPath && p.verdict == muted:
			back = true
		case justBack(f, node), state == incident.PairUnknown && f.within(instants.Later(p.recovered(), f.started), mergeWithin):
			back = true
		}
	}

	if back {
		return incident.PairProbed
	}

	return state
}

// lastDeadPairs returns the paths of a larger place that are still down, if all its other paths are known to work. Several
// are named only if they keep the ring from settling. Otherwise they are those of nodes that have yet to return.
func lastDeadPairs(f *facts, i *Incident) (incident.Target, bool) {
	if f.split == nil && len(f.deadPairs) == 0 || !i.Place.Inside && justBegan(f, i) {
		return incident.Target{}, false
	}
	if i.Verdict.Kind == policy.Gap && i.Split.IsZero() && !i.Place.Inside { // A pair that is still dead belongs to another fault.
		return incident.Target{}, false
	}

	s := pairsAcross(f, i)
	if len(s.lost) == 0 || s.working == 0 || s.unknown > 0 {
		return incident.Target{}, false
	}

	if len(s.lost) == 1 {
		a, b := f.refs(s.lost[0][:1]), f.refs(s.lost[0][1:])

		return incident.Target{Kind: incident.TargetPath, Nodes: a, Across: b, Link: incident.AllLinks}, true
	}

	shared, others := sharedEnd(s.lost)
	some := incident.Target{Kind: incident.TargetNetwork, Nodes: f.refs(others), Across: f.refs(shared), Link: incident.AllLinks}

	reachedByOthers := !allSilent(f, some.Nodes) && !repairUnderWay(f)
	tangled := f.split == nil || !f.split.Transitive || reachedByOthers

	return some, len(shared) > 0 && tangled && !allSilent(f, some.Across) && len(others) < len(f.peers)
}

// justBegan reports whether bulletins from before a fault may still show that its paths work.
func justBegan(f *facts, i *Incident) bool { return f.ago(i.Began()) < viewFresh+bulletinLag }

// sharedEnd returns the node that is in every pair, and the nodes at the other ends. It returns nil if no node is in every pair.
func sharedEnd(pairs []pair) (shared, others []uint32) {
	for _, node := range pairs[0] {
		if slices.ContainsFunc(pairs, func(p pair) bool { return !slices.Contains(p[:], node) }) {
			continue
		}

		for _, p := range pairs {
			others = append(others, p[0]+p[1]-node)
		}
		slices.Sort(others)

		return []uint32{node}, others
	}

	return nil, nil
}

// silentPart returns those nodes behind a supposed switch that nobody reaches, if the others there are reached.
func silentPart(f *facts, i *Incident) (incident.Target, bool) {
	if f.split == nil || len(ownSide(f, i)) > 1 && f.split.Transitive || !i.Place.Inside || pairsAcross(f, i).working == 0 {
		return incident.Target{}, false
	}

	all := allNodes(f)
	silent := peersWith(f, func(f *facts, p *peer) bool {
		return i.Place.Has(p.node.ID) && p.out && !reachedFrom(f, idsOf(all), p.node.ID)
	})
	others := slices.DeleteFunc(all, func(n NodeRef) bool { return slices.Contains(silent, n) })

	return incident.Target{Kind: incident.TargetSwitch, Nodes: silent, Across: others, Link: incident.AllLinks}, len(silent) > 0
}

// spansPlace reports whether this side of the present cut has nodes at both ends of an incident's paths.
func spansPlace(f *facts, i *Incident) bool {
	return slices.ContainsFunc(f.split.Partitions[0].Nodes, func(n NodeRef) bool {
		return n.ID != f.local.ID && i.Place.Separates(n.ID, f.local.ID)
	})
}

// repaired reports whether all paths of a cut that has divided the cluster carry packets again.
func repaired(f *facts, i *Incident) bool {
	if i.Split.IsZero() && !i.NoQuorum && f.daemon.fresh {
		return false
	}

	s := pairsAcross(f, i)

	return s.working > 0 && s.unknown+len(s.lost) == 0
}

// afterRepair returns what is left to do about a cut whose paths work again.
func afterRepair(f *facts) incident.Instruction {
	var recovered time.Time
	for _, p := range f.peers {
		recovered = instants.Later(recovered, p.recovered())
	}

	missing, stopped := nonMembers(f), peersWith(f, corosyncStopped)
	obstacle, blocked := lastObstacle(f, missing)

	switch {
	case !f.daemon.fresh:
		return reviveInstruction(f, []uint32{f.local.ID})
	case len(missing) == 0 && f.daemon.quorate():
		return incident.Instruction{Action: incident.ActionFindCause}
	case len(stopped) > 0 && len(stopped) == len(missing):
		return reviveInstruction(f, idsOf(stopped))
	case blocked:
		return incident.Instruction{Action: incident.ActionRepair, Target: obstacle, Avoid: incident.AvoidCorosyncRestart}
	case f.within(recovered, mergeWithin), recovered.IsZero():
		return incident.Instruction{Action: incident.ActionAwaitRing}
	}

	return incident.Instruction{Action: incident.ActionRepairLostLinks, Avoid: incident.AvoidCorosyncRestart}
}

// lastObstacle returns a dead path between another member and a missing node that this node reaches. It keeps that node
// out of the ring, however long one waits.
func lastObstacle(f *facts, missing []NodeRef) (incident.Target, bool) {
	for _, outside := range missing {
		for _, member := range f.daemon.members {
			if member != f.local.ID && pairNow(f, member, outside.ID) == incident.PairLost && corosyncAnswers(f, outside.ID) {
				return incident.Target{Kind: incident.TargetPath, Nodes: f.refs([]uint32{member}), Across: []NodeRef{outside}, Link: incident.AllLinks}, true
			}
		}
	}

	return incident.Target{}, false
}

// corosyncAnswers reports whether a peer answers this node's probes, and says that its Corosync runs.
func corosyncAnswers(f *facts, node uint32) bool {
	p := f.peer(node)

	return p != nil && !p.out && f.current(p.view) && p.view.Corosync
}

// cutOffToo reports whether one of some nodes could not join the others even if its Corosync ran.
func cutOffToo(f *facts, nodes []NodeRef) bool {
	return slices.ContainsFunc(nodes, func(n NodeRef) bool {
		if n.ID == f.local.ID {
			return ownPathsLack(f)
		}

		misses := func(member uint32) bool { return f.pair(n.ID, member) == incident.PairLost }
		p := f.peer(n.ID)

		return p != nil && p.out && p.gap >= bulletinLag/2 || slices.ContainsFunc(f.daemon.members, misses)
	})
}

// ownPathsLack reports whether this node reaches too few nodes for quorum, or misses one that the others reach.
func ownPathsLack(f *facts) bool {
	reached, missed := []uint32{f.local.ID}, []uint32(nil)
	for _, p := range f.peers {
		if p.out {
			missed = append(missed, p.node.ID)
		} else {
			reached = append(reached, p.node.ID)
		}
	}
	slices.Sort(reached)

	othersReach := func(node uint32) bool { return reachedFrom(f, reached, node) }

	return len(missed) > 0 && (!quorateAsConfigured(f, reached, false) || slices.ContainsFunc(missed, othersReach))
}
