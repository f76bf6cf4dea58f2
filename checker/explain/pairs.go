package explain

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file names the place of a fault of the network. It names no pair of nodes that no line shows as lost.

// neighbours returns for each node of some pairs the nodes that it is paired with.
func neighbours(pairs []incident.Path) map[uint32][]uint32 {
	of := map[uint32][]uint32{}
	for _, p := range pairs {
		if p.A != p.B {
			of[p.A] = appendNew(of[p.A], p.B)
			of[p.B] = appendNew(of[p.B], p.A)
		}
	}
	return of
}

// blocks divides pairs into blocks of two groups, the smaller one first. In a block, each node of one group is paired
// with each node of the other.
func blocks(pairs []incident.Path) (out [][2][]uint32) {
	pairs = slices.Clone(pairs)
	for of := neighbours(pairs); len(of) > 0; of = neighbours(pairs) {
		ids := slices.Sorted(maps.Keys(of))
		far := of[slices.MaxFunc(ids, func(a, b uint32) int { return len(of[a]) - len(of[b]) })]
		near := slices.DeleteFunc(ids, func(id uint32) bool {
			return slices.ContainsFunc(far, func(o uint32) bool { return !slices.Contains(of[id], o) })
		})
		slices.Sort(far)
		out = append(out, [2][]uint32{near, far})

		pairs = slices.DeleteFunc(pairs, func(p incident.Path) bool {
			return slices.Contains(near, p.A) && slices.Contains(far, p.B) || slices.Contains(near, p.B) && slices.Contains(far, p.A)
		})
	}
	return out
}

// sides returns the two groups of nodes that lost each other, the smaller one first. It returns nil unless each node of
// one group lost each node of the other, and no other.
func sides(pairs []incident.Path) (a, b []uint32) {
	if all := blocks(pairs); len(all) == 1 {
		return all[0][0], all[0][1]
	}
	return nil, nil
}

// eachOther returns the nodes of some pairs if they are more than two, and each lost each other one.
func eachOther(pairs []incident.Path) []uint32 {
	of := neighbours(pairs)
	ids := slices.Collect(maps.Keys(of))
	if len(ids) < 3 || slices.ContainsFunc(ids, func(id uint32) bool { return len(of[id]) < len(ids)-1 }) {
		return nil
	}
	return ids
}

// everyPair reports whether all nodes lost each other. A node that only corosync.conf knows does not count if a list of
// members shows the cluster without it.
func (l *Logs) everyPair(pairs []incident.Path) bool {
	ids := eachOther(pairs)
	listed := slices.ContainsFunc(l.nodes, func(n *node) bool { return n.ringSizes[len(ids)] })
	return ids != nil && !slices.ContainsFunc(l.allIDs(), func(id uint32) bool {
		logged := slices.ContainsFunc(l.nodes, func(n *node) bool { return n.id == id || n.peers[id] || slices.Contains(n.members, id) })
		return !slices.Contains(ids, id) && (logged || !listed)
	})
}

// maxPlaces limits the places that one sentence lists.
const maxPlaces = 6

// place names where a fault of the network was, as the words after "between". If the id of a node that logged it is a
// guess, the pairs are guesses, too. Then it names each such node with the ids that it lost, which is all that is known.
func (l *Logs) place(f *fault) string {
	witnesses := witnessesOf(f.downs)
	guessed := slices.ContainsFunc(witnesses, func(n *node) bool { return n.guessed })
	sidesKnown := f.sides[0] != nil && l.wholeSet(f.sides[0]) && l.wholeSet(f.sides[1])
	sure := l.wholeSet(f.ids) && (len(f.ids) == 2 || l.everyPair(f.pairs) || sidesKnown)
	if !guessed || sure || len(witnesses) > maxPlaces {
		return l.between(f.pairs)
	}

	var places []string
	for _, n := range witnesses {
		own, _ := divide(f.downs, func(d down) bool { return d.node == n })
		if lost := l.names(peersOf(own)); len(lost) == 1 {
			places = append(places, n.name+" and "+lost[0])
		} else {
			places = append(places, n.name+" and each of "+format.List(lost))
		}
	}
	return strings.Join(places, ", and between ")
}

// between names pairs of nodes, as the words after "between".
func (l *Logs) between(pairs []incident.Path) string {
	if l.everyPair(pairs) {
		return "all nodes"
	}
	if ids := eachOther(pairs); ids != nil {
		return "every pair of " + format.List(l.names(ids))
	}
	all := blocks(pairs)
	if len(all) == 0 || len(all) > maxPlaces {
		return "some of " + format.List(l.names(slices.Collect(maps.Keys(neighbours(pairs)))))
	}

	var places []string
	for _, b := range all {
		if len(b[0])+len(b[1]) == 2 {
			places = append(places, format.List(l.names(slices.Concat(b[0], b[1]))))
		} else {
			places = append(places, format.List(l.names(b[0]))+" on one side and "+format.List(l.names(b[1]))+" on the other")
		}
	}
	return strings.Join(places, ", and between ")
}
