package view

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// These methods decide whether a fault is drawn at a node or on a line. Package incident says where the fault is.

// markGone marks the silent nodes that have a neighbour which answers. Incidents cannot tell this: a node that was shut
// down has none, and their places do not say which side is the silent one. A node that hears nobody marks none.
func (s *linkStates) markGone() {
	var heard []int
	for i := range s.Nodes {
		if !s.silent(i) {
			heard = append(heard, i)
		}
	}

	for _, site := range s.sites {
		answers := len(heard) > 1 && slices.ContainsFunc(heard, site.has)
		for i := site.first; i < site.end; i++ {
			s.gone[i] = answers && !slices.Contains(heard, i)
		}
	}
}

// markPorts marks the ports of the nodes at which the faults of a link are. A fault of a whole site is drawn on its lines.
func (s *linkStates) markPorts(l int) {
	places := s.places(l)
	named := func(node int) bool {
		return slices.ContainsFunc(places, func(p incident.Place) bool { return p.Has(s.Nodes[node].ID) })
	}

	for _, site := range s.sites {
		spared := false
		for i := site.first; i < site.end; i++ {
			spared = spared || !s.gone[i] && !named(i)
		}

		for i := site.first; i < site.end; i++ {
			if spared && named(i) {
				s.ports[i*len(s.Links)+l] = s.portFault(&site, i, l)
			}
		}
	}
}

// renewedWithin is the greatest age of the evidence of a fault that lasts. An incident with older evidence is in its calm
// period, and does not explain the present.
const renewedWithin = time.Second

// places returns where the faults of a link are. An incident opens up to some seconds after its paths have turned bad.
// The map does not wait for that: meanwhile it asks package incident for the places of these paths.
func (s *linkStates) places(l int) []incident.Place {
	var places []incident.Place
	for k := range s.r.Incidents {
		i := &s.r.Incidents[k]
		onLink := i.Place.Link == incident.AllLinks || i.Place.Link == s.Links[l]
		if onLink && !i.Traits().Condition && !i.Place.Host && s.r.At.Sub(i.LastEvidence) < renewedWithin {
			places = append(places, i.Place)
		}
	}

	for _, i := range s.slow {
		if i.Place.Link == incident.AllLinks || i.Place.Link == s.Links[l] {
			places = append(places, i.Place)
		}
	}

	bad := s.badPaths(l)
	for _, path := range bad {
		if !slices.ContainsFunc(places, func(p incident.Place) bool { return p.Concerns(path) }) {
			return incident.Places(bad)
		}
	}

	return places
}

// badPaths returns the paths of a link that fail or are down, without those of nodes that are gone.
func (s *linkStates) badPaths(l int) (bad []incident.Path) {
	for a := range s.Nodes {
		for b := range a {
			if s.at(pair{a, b}, l) >= failing && !s.gone[a] && !s.gone[b] {
				bad = append(bad, incident.PathOf(s.Nodes[a].ID, s.Nodes[b].ID, s.Links[l]))
			}
		}
	}

	return bad
}

// portFault returns the state of a node's best path on a link, if that is a fault of its port. A place may stand for only
// some paths of a node, or for a single one. These are drawn as wires, and the result is unobserved.
func (s *linkStates) portFault(site *MapSite, node, l int) health {
	best, paths, inside := down, 0, false
	for other := range s.Nodes {
		if h := s.at(pair{node, other}, l); h != unobserved && !s.gone[node] && !s.gone[other] {
			best = min(best, h)
			paths++
			inside = inside || site.has(other)
		}
	}

	if best == works || paths < 2 || !inside {
		return unobserved
	}

	return best
}

// has reports whether the node with an index is at the site.
func (s *MapSite) has(node int) bool { return node >= s.first && node < s.end }
