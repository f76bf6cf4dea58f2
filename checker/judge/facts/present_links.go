package facts

import (
	"math/bits"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// linkTable holds, for each linkHealth, link and node, the nodes with a higher index that were reported in that state.
type linkTable [LinkDown + 1][totem.MaxLinks][whatif.MaxNodes]uint64

// presentLinks adds the links between members that are not known to work.
func presentLinks(f *Facts, present *whatif.Present, open []checker.Incident) {
	nodes := f.Nodes

	var table linkTable
	note := func(from, to, link int, health linkHealth) {
		if from >= 0 && to >= 0 && link >= 0 && link < totem.MaxLinks {
			table[health][link][min(from, to)] |= 1 << max(from, to)
		}
	}

	var failing []*checker.Incident
	for k := range open {
		if i := &open[k]; FailsItsLink(f, i) {
			failing = append(failing, i)
		}
	}

	for _, g := range f.Grades {
		if g.Health == linkWorks && slices.ContainsFunc(failing, func(i *checker.Incident) bool { return i.ShowsOn(g.Path) }) {
			g.Health = linkFailing
		}
		note(f.index(g.Path.A), f.index(g.Path.B), g.Path.Link, g.Health)
	}

	var tooBad [totem.MaxLinks][whatif.MaxNodes]uint64
	for _, p := range f.Writes.TooBad {
		a, b := f.index(p.A), f.index(p.B)
		note(a, b, p.Link, linkFailing)
		tooBad[p.Link][min(a, b)] |= 1 << max(a, b)
	}

	var members uint64
	for _, id := range f.Daemon.Members {
		if i := f.index(id); i >= 0 {
			members |= 1 << i
		}
	}

	add := func(list *[]whatif.Pairs, link, node int, peers uint64) {
		if peers == 0 {
			return
		}

		pairs := whatif.Pairs{Link: link, Node: nodes[node].ID, Peers: make([]uint32, 0, bits.OnesCount64(peers))}
		for ; peers != 0; peers &= peers - 1 {
			pairs.Peers = append(pairs.Peers, nodes[bits.TrailingZeros64(peers)].ID)
		}
		*list = append(*list, pairs)
	}

	for _, l := range f.In.Cluster.Links {
		for node := range nodes {
			if members>>node&1 == 0 || l.Number < 0 || l.Number >= totem.MaxLinks {
				continue
			}

			rest := members &^ (2<<node - 1)
			down := table[LinkDown][l.Number][node] & rest
			failing := table[linkFailing][l.Number][node] & rest &^ down

			add(&present.Down, l.Number, node, down)
			add(&present.Failing, l.Number, node, failing)
			add(&present.TooBad, l.Number, node, failing&tooBad[l.Number][node])
			add(&present.Unobserved, l.Number, node, rest&^(down|failing|table[linkWorks][l.Number][node]))
		}
	}
	present.Pauses = f.Writes.pausesOf(present.Failing)
}
