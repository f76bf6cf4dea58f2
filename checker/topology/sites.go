package topology

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Site is a place whose nodes fail together, because they share power, switches and the connection to other places.
type Site struct {
	Name    string         `json:"name"`
	Nodes   []uint32       `json:"nodes"`                 // ascending
	Found   bool           `json:"found"`                 // derived from round-trip times; false: configured
	Within  format.Seconds `json:"rtt_within,omitempty"`  // longest usual round trip between two of its nodes, on the fastest link; 0: unknown
	Between format.Seconds `json:"rtt_between,omitempty"` // shortest to a node of another site; 0: unknown
}

// RoundTrip is the round-trip time between two nodes.
type RoundTrip struct {
	A, B uint32
	RTT  time.Duration
}

// nearness is a criterion for the distance between sites.
type nearness struct {
	far   time.Duration // shortest round trip between sites: no switch takes that long, but 100 km of fibre do
	times float64       // least ratio between the round trip to another site and the longest one before it
}

// SiteDistance is the shortest round trip between two sites that FindSites tells apart.
const SiteDistance = time.Millisecond

// strict is the criterion for new sites.
func strict() nearness { return nearness{far: SiteDistance, times: 3} }

// loose is the criterion for sites that are in effect.
func loose() nearness { return nearness{far: 700 * time.Microsecond, times: 2} }

// Two nodes without probes between them are neighbours if their distances to all others are equal within this share or this time.
const (
	alikeShare = 0.1
	alikeTime  = 200 * time.Microsecond
)

// FindSites derives sites from usual round-trip times. It sorts them and looks for the first wide gap between two of them. Nodes that are
// connected by the shorter ones, directly or through others, share a site. Without such a gap, or if all nodes are connected, there is only
// one place, and FindSites returns nil. Nodes without any round trip get no site. The result does not depend on the order of nodes and
// trips.
func FindSites(nodes []Node, trips []RoundTrip) []Site {
	return find(nodes, tripsOf(nodes, trips), strict())
}

// matrix holds the shortest round trip between any two nodes, by their indices; 0: unknown.
type matrix [][]time.Duration

func tripsOf(nodes []Node, trips []RoundTrip) matrix {
	index := make(map[uint32]int, len(nodes))
	m := make(matrix, len(nodes))
	for i, n := range nodes {
		index[n.ID], m[i] = i, make([]time.Duration, len(nodes))
	}
	for _, t := range trips {
		a, okA := index[t.A]
		b, okB := index[t.B]
		if !okA || !okB || a == b || t.RTT <= 0 {
			continue
		}
		if old := m[a][b]; old == 0 || t.RTT < old {
			m[a][b], m[b][a] = t.RTT, t.RTT
		}
	}
	return m
}

func find(nodes []Node, m matrix, limit nearness) []Site {
	cut, ok := m.gap(limit)
	if !ok {
		return nil
	}
	group := Groups(len(m), func(a, b int) bool { return m.near(a, b, cut) })
	members := map[int][]uint32{} // by group
	for i, n := range nodes {
		if m.known(i) {
			members[group[i]] = append(members[group[i]], n.ID)
		}
	}
	if len(members) < 2 {
		return nil
	}
	var out []Site
	for _, ids := range members {
		slices.Sort(ids)
		out = append(out, Site{Nodes: ids, Found: true})
	}
	slices.SortFunc(out, func(a, b Site) int { return cmp.Compare(a.Nodes[0], b.Nodes[0]) })
	m.describe(nodes, out)
	return out
}

// gap returns the shortest round trip that puts two nodes at different sites.
func (m matrix) gap(limit nearness) (time.Duration, bool) {
	var known []time.Duration
	for a := range m {
		for b := range a {
			if m[a][b] > 0 {
				known = append(known, m[a][b])
			}
		}
	}
	slices.Sort(known)
	for i := 1; i < len(known); i++ {
		if known[i] >= limit.far && float64(known[i]) >= limit.times*float64(known[i-1]) {
			return known[i], true
		}
	}
	return 0, false
}

// Groups returns the connected components of a graph of n vertices: those of one component have the same number.
func Groups(n int, connected func(a, b int) bool) []int {
	group := make([]int, n)
	for a := range group {
		group[a] = a
		for b := range a {
			if old := group[b]; connected(a, b) && old != group[a] {
				for i := range group[:a] {
					if group[i] == old {
						group[i] = group[a]
					}
				}
			}
		}
	}
	return group
}

func (m matrix) near(a, b int, cut time.Duration) bool {
	if m[a][b] > 0 {
		return m[a][b] < cut
	}
	compared := false
	for k := range m {
		x, y := m[a][k], m[b][k]
		if x == 0 || y == 0 {
			continue
		}
		if (x - y).Abs() > max(alikeTime, time.Duration(alikeShare*float64(max(x, y)))) {
			return false
		}
		compared = true
	}
	return compared
}

func (m matrix) known(i int) bool {
	return slices.ContainsFunc(m[i], func(d time.Duration) bool { return d > 0 })
}

// describe sets the names of sites, and the round trips within and between them.
func (m matrix) describe(nodes []Node, sites []Site) {
	at := make([]int, len(nodes)) // site of each node; -1: none
	for i, n := range nodes {
		at[i] = slices.IndexFunc(sites, func(s Site) bool { return slices.Contains(s.Nodes, n.ID) })
	}
	nameSites(nodes, at, sites)

	for i := range sites {
		sites[i].Within, sites[i].Between = 0, 0
	}
	for a := range m {
		for b := range a {
			x, y, rtt := at[a], at[b], format.Seconds(m[a][b])
			if rtt == 0 || x < 0 || y < 0 {
				continue
			}
			if x == y {
				sites[x].Within = max(sites[x].Within, rtt)
				continue
			}
			for _, s := range []*Site{&sites[x], &sites[y]} {
				if s.Between == 0 || rtt < s.Between {
					s.Between = rtt
				}
			}
		}
	}
}
