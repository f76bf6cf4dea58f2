package describe

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// An incident keeps its location while part of its fault is repaired, and two faults that begin together share one incident. This file
// finds the part that is broken now, because only that part may be named for repair.

// pairStates has the pairs of nodes across the place of an incident, by what is known of them.
type pairStates struct {
	lost             []facts.Pair
	working, unknown int
}

// pairsAcross returns the present state of the pairs of nodes that an incident has separated on all links. It is empty for other
// faults.
func pairsAcross(f *facts.Facts, i *checker.Incident) (s pairStates) {
	if i.Cause != incident.Cut || i.Place.Link != incident.AllLinks {
		return s
	}

	for _, a := range i.Place.Side {
		for k := range f.Nodes {
			b := f.Nodes[k].ID
			if a == b || !i.Place.Separates(a, b) || (i.Place.Has(b) && b < a) {
				continue
			}

			switch pairNow(f, a, b) {
			case incident.PairLost:
				s.lost = append(s.lost, facts.PairOf(a, b))
			case incident.PairUnknown:
				s.unknown++
			default:
				s.working++
			}
		}
	}

	return s
}

// pairNow is f.Pair without the seconds that knet and the bulletins need to report a repair. A path of this node that carries probes
// works, even if another fault keeps its far end out of the ring.
func pairNow(f *facts.Facts, a, b uint32) incident.PairState {
	state := f.Pair(a, b)

	ownPath := a == f.Local.ID || b == f.Local.ID

	back := false
	for _, node := range []uint32{a, b} {
		switch p := f.Peer(node); {
		case node == f.Local.ID:
		case p == nil || p.Out:
			return state
		case ownPath && p.Reachability == facts.Muted:
			back = true
		case facts.JustRecovered(f, node), state == incident.PairUnknown && f.Within(instants.Later(p.Recovered(), f.Started), facts.MergeWithin):
			back = true
		}
	}

	if back {
		return incident.PairProbed
	}

	return state
}

// lastDeadPairs returns the paths of a larger fault that are still down, if all its other paths are known to work. It returns several
// paths only if they keep the ring re-forming. Otherwise they lead to nodes that have not returned yet, and the paths need no repair.
func lastDeadPairs(f *facts.Facts, i *checker.Incident) (incident.Target, bool) {
	if (f.Split == nil && len(f.DeadPairs) == 0) || (!i.Place.Inside && justBegan(f, i)) {
		return incident.Target{}, false
	}
	if i.Verdict.Kind == policy.Gap && i.Split.IsZero() && !i.Place.Inside {
		// This incident had only short interruptions, so a pair that is still down belongs to another fault.
		return incident.Target{}, false
	}

	s := pairsAcross(f, i)
	if len(s.lost) == 0 || s.working == 0 || s.unknown > 0 {
		return incident.Target{}, false
	}

	if len(s.lost) == 1 {
		a, b := f.Refs(s.lost[0][:1]), f.Refs(s.lost[0][1:])

		return incident.Target{Kind: incident.TargetPath, Nodes: a, Across: b, Link: incident.AllLinks}, true
	}

	shared, others := sharedEnd(s.lost)
	some := incident.Target{Kind: incident.TargetNetwork, Nodes: f.Refs(others), Across: f.Refs(shared), Link: incident.AllLinks}

	reachedByOthers := !allSilent(f, some.Nodes) && !repairUnderWay(f)
	blocksRing := f.Split == nil || !f.Split.Transitive || reachedByOthers

	return some, len(shared) > 0 && blocksRing && !allSilent(f, some.Across) && len(others) < len(f.Peers)
}

// justBegan reports whether bulletins from before a fault may still show that its paths work.
func justBegan(f *facts.Facts, i *checker.Incident) bool {
	return f.Ago(i.Began()) < facts.MaxBulletinAge+facts.BulletinLag
}

// sharedEnd returns the node that is in every pair, and the nodes at the other ends. It returns nil if no node is in every pair.
func sharedEnd(pairs []facts.Pair) (shared, others []uint32) {
	for _, node := range pairs[0] {
		if slices.ContainsFunc(pairs, func(p facts.Pair) bool { return !slices.Contains(p[:], node) }) {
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
func silentPart(f *facts.Facts, i *checker.Incident) (incident.Target, bool) {
	if f.Split == nil || (len(ownSide(f, i)) > 1 && f.Split.Transitive) || !i.Place.Inside || pairsAcross(f, i).working == 0 {
		return incident.Target{}, false
	}

	all := facts.AllNodes(f)
	silent := facts.PeersWith(f, func(f *facts.Facts, p *facts.Peer) bool {
		return i.Place.Has(p.Node.ID) && p.Out && !facts.ReachedFrom(f, checker.IDsOf(all), p.Node.ID)
	})
	others := slices.DeleteFunc(all, func(n checker.NodeRef) bool { return slices.Contains(silent, n) })

	return incident.Target{Kind: incident.TargetSwitch, Nodes: silent, Across: others, Link: incident.AllLinks}, len(silent) > 0
}

// spansPlace reports whether this side of the present cut has nodes at both ends of an incident's paths.
func spansPlace(f *facts.Facts, i *checker.Incident) bool {
	return slices.ContainsFunc(f.Split.Partitions[0].Nodes, func(n checker.NodeRef) bool {
		return n.ID != f.Local.ID && i.Place.Separates(n.ID, f.Local.ID)
	})
}

// Repaired reports whether all paths of an incident that has partitioned the cluster carry packets again.
func Repaired(f *facts.Facts, i *checker.Incident) bool {
	if i.Split.IsZero() && !i.NoQuorum && f.Daemon.Fresh {
		return false
	}

	s := pairsAcross(f, i)

	return s.working > 0 && s.unknown+len(s.lost) == 0
}

// afterRepair returns what is left to do after the paths of a network partition work again.
func afterRepair(f *facts.Facts) incident.Instruction {
	var recovered time.Time
	for _, p := range f.Peers {
		recovered = instants.Later(recovered, p.Recovered())
	}

	missing, stopped := facts.NonMembers(f), facts.PeersWith(f, facts.CorosyncStopped)
	obstacle, blocked := lastObstacle(f, missing)

	switch {
	case !f.Daemon.Fresh:
		return reviveInstruction(f, []uint32{f.Local.ID})
	case len(missing) == 0 && f.Daemon.Quorate():
		return incident.Instruction{Action: incident.ActionFindCause}
	case len(stopped) > 0 && len(stopped) == len(missing):
		return reviveInstruction(f, checker.IDsOf(stopped))
	case blocked:
		// One dead path still keeps a node out of the ring, so waiting would not help.
		return incident.Instruction{Action: incident.ActionRepair, Target: obstacle, Avoid: incident.AvoidCorosyncRestart}
	case f.Within(recovered, facts.MergeWithin), recovered.IsZero():
		// Corosync needs a moment to merge the rings. If that takes longer, knet still has a link down although probes pass.
		return incident.Instruction{Action: incident.ActionAwaitRing}
	}

	return incident.Instruction{Action: incident.ActionRepairLostLinks, Avoid: incident.AvoidCorosyncRestart}
}

// lastObstacle returns a dead path between another member and a missing node that this node reaches. It keeps that node
// out of the ring, however long one waits.
func lastObstacle(f *facts.Facts, missing []checker.NodeRef) (incident.Target, bool) {
	for _, outside := range missing {
		for _, member := range f.Daemon.Members {
			if member != f.Local.ID && pairNow(f, member, outside.ID) == incident.PairLost && corosyncAnswers(f, outside.ID) {
				return incident.Target{Kind: incident.TargetPath, Nodes: f.Refs([]uint32{member}), Across: []checker.NodeRef{outside}, Link: incident.AllLinks}, true
			}
		}
	}

	return incident.Target{}, false
}

// corosyncAnswers reports whether a peer answers this node's probes, and says that its Corosync runs.
func corosyncAnswers(f *facts.Facts, node uint32) bool {
	p := f.Peer(node)

	return p != nil && !p.Out && f.Current(p.View) && p.View.Corosync
}

// cutOffToo reports whether any of these nodes would be unable to join the others even if its Corosync were running.
func cutOffToo(f *facts.Facts, nodes []checker.NodeRef) bool {
	return slices.ContainsFunc(nodes, func(n checker.NodeRef) bool {
		if n.ID == f.Local.ID {
			return ownPathsLack(f)
		}

		misses := func(member uint32) bool { return f.Pair(n.ID, member) == incident.PairLost }
		p := f.Peer(n.ID)

		return (p != nil && p.Out && p.Gap >= facts.BulletinLag/2) || slices.ContainsFunc(f.Daemon.Members, misses)
	})
}

// ownPathsLack reports whether this node reaches too few nodes for quorum, or misses one that the others reach.
func ownPathsLack(f *facts.Facts) bool {
	reached, missed := []uint32{f.Local.ID}, []uint32(nil)
	for _, p := range f.Peers {
		if p.Out {
			missed = append(missed, p.Node.ID)
		} else {
			reached = append(reached, p.Node.ID)
		}
	}
	slices.Sort(reached)

	othersReach := func(node uint32) bool { return facts.ReachedFrom(f, reached, node) }

	return len(missed) > 0 && (!facts.QuorateAsConfigured(f, reached, false) || slices.ContainsFunc(missed, othersReach))
}
