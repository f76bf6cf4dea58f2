package incident

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Place is where a fault is: on the paths between the nodes of Side and all others. An empty Side is the ring as a whole.
type Place struct {
	Side []uint32 `json:"side"`           // the smaller side, ascending; of two equal ones the one without the lowest id
	Link int      `json:"link"`           // or AllLinks
	Host bool     `json:"host,omitempty"` // the node itself, if the paths to it are another incident

	// Inside means that the paths between the nodes of Side are bad, too, as behind a faulty switch. Side may then have all nodes.
	Inside bool `json:"inside,omitempty"`
}

// AllLinks is the Place.Link of a fault on all links.
const AllLinks = -1

// Key returns a name made of node ids and link numbers, so that it is the same on every node: "3", "4,5", "17-32", "3@0" on link 0,
// "3/host", "ring".
func (p Place) Key() string {
	if len(p.Side) == 0 {
		return "ring"
	}
	var parts []string
	for i := 0; i < len(p.Side); {
		n := 1
		for i+n < len(p.Side) && p.Side[i+n] == p.Side[i]+uint32(n) {
			n++
		}
		if n > 2 {
			parts = append(parts, fmt.Sprintf("%d-%d", p.Side[i], p.Side[i+n-1]))
		} else {
			n = 1
			parts = append(parts, strconv.FormatUint(uint64(p.Side[i]), 10))
		}
		i += n
	}
	key := strings.Join(parts, ",")
	if p.Link != AllLinks {
		key += "@" + strconv.Itoa(p.Link)
	}
	if p.Host {
		key += "/host"
	}
	return key
}

// Has reports whether a node is on the smaller side.
func (p Place) Has(node uint32) bool { return slices.Contains(p.Side, node) }

// Separates reports whether the fault lies between two different nodes.
func (p Place) Separates(a, b uint32) bool { return p.Has(a) != p.Has(b) || p.Inside && p.Has(a) }

// crosses reports whether the fault lies on a path.
func (p Place) crosses(e Path) bool {
	return p.Separates(e.A, e.B) && (p.Link == AllLinks || p.Link == e.Link)
}

// Concerns reports whether a path leads from one side to the other or, if both of its ends are the same node, whether that node is on the
// smaller side.
func (p Place) Concerns(x Path) bool {
	if x.A == 0 || x.Link != AllLinks && p.Link != AllLinks && p.Link != x.Link {
		return false
	}
	if x.A == x.B {
		return p.Has(x.A)
	}
	return p.Separates(x.A, x.B)
}

// Path is a link between two nodes, in both directions.
type Path struct {
	A, B uint32 // A < B
	Link int
}

// PathOf returns the path between two nodes.
func PathOf(a, b uint32, link int) Path { return Path{min(a, b), max(a, b), link} }

func (e Path) compare(o Path) int {
	return cmp.Or(cmp.Compare(e.A, o.A), cmp.Compare(e.B, o.B), cmp.Compare(e.Link, o.Link))
}

// Places returns the fewest places that explain why these paths of one link are bad, if no sites are known.
func Places(paths []Path) []Place {
	return Evidence{Site: func(uint32) string { return "" }}.explain(paths)
}

// explain returns the fewest places that explain why these paths of one link are bad. Connected paths that all lead from one set of nodes
// to another are one fault between the two sets. If all lead from one site to another, the sets are these sites, unless only one of
// their nodes is affected. If there are no two such sets and no shared device, the node with the most bad paths is a fault, and
// the other paths are examined again.
func (e Evidence) explain(edges []Path) []Place {
	var out []Place
	for len(edges) > 0 {
		group, rest := connected(edges)
		edges = rest
		for len(group) > 0 {
			a, b, ok := e.betweenSites(group)
			if !ok {
				a, b, ok = twoSides(group)
			}
			if ok {
				out = append(out, Place{Side: smaller(a, b), Link: group[0].Link})
				break
			}
			if p, ok := e.shared(group); ok && !e.twoCards(p.Side) {
				out = append(out, p)
				break
			}
			worst := mostEdges(group)
			out = append(out, Place{Side: []uint32{worst}, Link: group[0].Link})
			group = slices.DeleteFunc(group, func(e Path) bool { return e.A == worst || e.B == worst })
			var others []Path
			group, others = connected(group)
			edges = append(edges, others...)
		}
	}
	return out
}

// connected returns the edges that are connected with the first one, and the rest.
func connected(edges []Path) (group, rest []Path) {
	if len(edges) == 0 {
		return nil, nil
	}
	nodes := map[uint32]bool{edges[0].A: true}
	rest = slices.Clone(edges)
	for grown := true; grown; {
		grown = false
		rest = slices.DeleteFunc(rest, func(e Path) bool {
			if !nodes[e.A] && !nodes[e.B] {
				return false
			}
			nodes[e.A], nodes[e.B], grown = true, true, true
			group = append(group, e)
			return true
		})
	}
	return group, rest
}

// betweenSites returns the nodes of two sites, if all edges lead from the one to the other and are not those of a single bad node.
func (e Evidence) betweenSites(edges []Path) (a, b []uint32, ok bool) {
	one, other := e.Site(edges[0].A), e.Site(edges[0].B)
	if one == "" || other == "" || one == other {
		return nil, nil, false
	}
	for _, p := range edges {
		x, y := e.Site(p.A), e.Site(p.B)
		if (x != one || y != other) && (x != other || y != one) {
			return nil, nil, false
		}
	}
	if node := hub(edges); node != 0 && len(edges) >= 3 && e.neighbourReaches(node, edges) {
		return nil, nil, false
	}
	return e.Members(one), e.Members(other), true
}

// neighbourReaches reports whether another node of the same site is known to reach a peer that node does not reach.
// A path that only loses packets proves nothing: a faulty card would show on the paths inside of the site, too.
func (e Evidence) neighbourReaches(node uint32, edges []Path) bool {
	for _, p := range edges {
		far := p.A + p.B - node
		if s := e.Pair(node, far); s == PairCarries || s == PairProbed {
			continue
		}
		for _, near := range e.Members(e.Site(node)) {
			if near != node && e.Pair(near, far) == PairCarries {
				return true
			}
		}
	}
	return false
}

// hub returns the node at which all edges end, or 0.
func hub(edges []Path) uint32 {
	for _, node := range []uint32{edges[0].A, edges[0].B} {
		if !slices.ContainsFunc(edges, func(e Path) bool { return e.A != node && e.B != node }) {
			return node
		}
	}
	return 0
}

// twoSides divides connected nodes such that every Path leads from one side to the other, if that is possible: the graph is bipartite.
func twoSides(edges []Path) (a, b []uint32, ok bool) {
	side := map[uint32]int{edges[0].A: 1}
	for grown := true; grown; {
		grown = false
		for _, e := range edges {
			x, y := side[e.A], side[e.B]
			switch {
			case x != 0 && x == y:
				return nil, nil, false
			case x == 0 && y != 0:
				side[e.A], grown = -y, true
			case y == 0 && x != 0:
				side[e.B], grown = -x, true
			}
		}
	}
	for node, s := range side {
		if s > 0 {
			a = append(a, node)
		} else {
			b = append(b, node)
		}
	}
	slices.Sort(a)
	slices.Sort(b)
	return a, b, true
}

// smaller returns the smaller side; of two equal ones the one without the lowest id.
func smaller(a, b []uint32) []uint32 {
	if len(a) < len(b) || len(a) == len(b) && slices.Min(a) > slices.Min(b) {
		return a
	}
	return b
}

// mostEdges returns the node with the most edges; of equal ones the one with the highest id.
func mostEdges(edges []Path) uint32 {
	count := map[uint32]int{}
	worst := edges[0].A
	for _, e := range edges {
		count[e.A]++
		count[e.B]++
	}
	for node, n := range count {
		if n > count[worst] || n == count[worst] && node > worst {
			worst = node
		}
	}
	return worst
}
