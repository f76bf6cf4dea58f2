package incident

import (
	"cmp"
	"fmt"
	"iter"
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
func (p Place) Separates(a, b uint32) bool {
	return p.Has(a) != p.Has(b) || ((p.Inside || (p.Host && a != b)) && p.Has(a))
}

// crosses reports whether the fault lies on a path.
func (p Place) crosses(e Path) bool {
	return p.Separates(e.A, e.B) && p.onLink(e.Link)
}

// Concerns reports whether a path leads from one side to the other or, if both of its ends are the same node, whether that node is on the
// smaller side.
func (p Place) Concerns(x Path) bool {
	if x.A == 0 || (x.Link != AllLinks && p.Link != AllLinks && p.Link != x.Link) {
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

// contains reports whether the nodes and links of o are among those of p.
func (p Place) contains(o Place) bool {
	foreign := slices.ContainsFunc(o.Side, func(n uint32) bool { return !p.Has(n) })
	return len(o.Side) > 0 && !foreign && p.Host == o.Host && p.onLink(o.Link)
}

// onLink reports whether the place includes a link, or AllLinks.
func (p Place) onLink(link int) bool { return p.Link == AllLinks || p.Link == link }

// crossesAll reports whether the fault lies on all of these paths.
func (p Place) crossesAll(paths []Path) bool {
	return !slices.ContainsFunc(paths, func(x Path) bool { return !p.crosses(x) })
}

// meets reports whether two places have a link in common. They then share a path, because each reaches all nodes.
func (p Place) meets(o Place) bool { return p.onLink(o.Link) || o.onLink(p.Link) }

// before reports whether p is preferred to o as the name of a fault: the larger place is.
func (p Place) before(o Place) bool {
	return cmp.Or(cmp.Compare(len(o.Side), len(p.Side)), cmp.Compare(p.Link, o.Link), cmp.Compare(p.Key(), o.Key())) < 0
}

// union returns the place that has the nodes and links of both.
func (p Place) union(o Place) Place {
	for _, node := range o.Side {
		p.Side = with(p.Side, node)
	}
	if p.Link != o.Link {
		p.Link = AllLinks
	}
	p.Inside = p.Inside || o.Inside
	return p
}

// usual returns the canonical form of a place, so that all nodes use the same key. A switch with all nodes but one behind it affects
// the same paths as a switch with all nodes.
func (p Place) usual(nodes []uint32) Place {
	if p.Inside && len(p.Side) == len(nodes)-1 {
		p.Side = nodes
	}
	return p
}

// paths returns all paths of the cluster on which the fault would lie.
func (p Place) paths(e *Evidence) iter.Seq[Path] {
	return func(yield func(Path) bool) {
		for _, link := range e.links(p.Link) {
			for _, near := range p.Side {
				for _, far := range e.Nodes {
					once := !p.Has(far) || (p.Inside && near < far)
					if once && !yield(PathOf(near, far, link)) {
						return
					}
				}
			}
		}
	}
}
