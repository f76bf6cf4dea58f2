package incident

import "slices"

// Places returns the fewest places that explain why these paths of one link are bad, if no sites are known.
func Places(paths []Path) []Place {
	e := Evidence{Site: func(uint32) string { return "" }}
	return e.places(paths)
}

// places returns the fewest places that explain why these paths of one link are bad. Connected paths that all lead from one set of nodes
// to another are one fault between the two sets. If all lead from one site to another, the sets are these sites, unless only one of
// their nodes is affected. If there are no two such sets and no shared device, the node with the most bad paths is a fault, and
// the other paths are examined again.
func (e *Evidence) places(edges []Path) []Place {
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
func (e *Evidence) betweenSites(edges []Path) (a, b []uint32, ok bool) {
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
	return e.involved(one, edges), e.involved(other, edges), true
}

// involved returns the nodes of a site, without those that another fault has taken out of the ring. A whole fault (whole.go) omits
// those nodes too, and both methods must give the same key.
func (e *Evidence) involved(site string, edges []Path) []uint32 {
	return slices.DeleteFunc(slices.Clone(e.Members(site)), func(node uint32) bool {
		endsThere := func(p Path) bool { return p.A == node || p.B == node }

		return e.Absent != nil && e.Absent(node) && !slices.ContainsFunc(edges, endsThere)
	})
}

// neighbourReaches reports whether another node of the same site reaches a peer that node cannot reach, which shows that the link
// between the sites works. A path with mere packet loss proves nothing: a faulty network card would show on the paths within the
// site too.
func (e *Evidence) neighbourReaches(node uint32, edges []Path) bool {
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
	if len(a) < len(b) || (len(a) == len(b) && slices.Min(a) > slices.Min(b)) {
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
		if n > count[worst] || (n == count[worst] && node > worst) {
			worst = node
		}
	}
	return worst
}

// shared returns the place of a switch that several nodes share, if that explains the bad paths of one link: they are
// all paths of at least two nodes, or all paths between at least three sites.
func (e *Evidence) shared(edges []Path) (Place, bool) {
	var nodes []uint32
	bad := map[Path]bool{}
	for _, p := range edges {
		nodes = with(with(nodes, p.A), p.B)
		bad[PathOf(p.A, p.B, 0)] = true
	}
	if len(nodes) < 3 {
		return Place{}, false
	}

	var cutOff []uint32
	reached := map[uint32][]uint32{} // by each node, with itself
	for _, a := range nodes {
		reached[a] = slices.DeleteFunc(slices.Clone(nodes), func(b uint32) bool { return bad[PathOf(a, b, 0)] })
		if len(reached[a]) == 1 {
			cutOff = append(cutOff, a)
		}
	}
	if e.sitesApart(reached) {
		cutOff = nodes
	}

	place := Place{Side: cutOff, Link: edges[0].Link, Inside: true}
	return place, len(cutOff) >= 2 && place.crossesAll(edges)
}

// sitesApart reports whether the nodes fall into at least three groups that reach only themselves, and that are sites.
// If the sites are not known, two groups of several nodes show that they are.
func (e *Evidence) sitesApart(reached map[uint32][]uint32) bool {
	groups, large := 0, 0
	sites := map[string]bool{}

	for node, group := range reached {
		for _, other := range group {
			if !slices.Equal(reached[other], group) || e.Site(other) != e.Site(node) {
				return false
			}
		}

		sites[e.Site(node)] = true
		if node == group[0] {
			groups++
			large += min(len(group)-1, 1)
		}
	}
	return len(sites) >= 3 || (groups >= 3 && large >= 2 && sites[""])
}

// twoCards reports whether these are two nodes that do not form a site. Two faulty network cards are then more likely than a shared
// switch.
func (e *Evidence) twoCards(side []uint32) bool {
	return len(side) == 2 && (e.Site(side[0]) == "" || !slices.Equal(side, e.Members(e.Site(side[0]))))
}
