package incident

import (
	"cmp"
	"slices"
	"time"
)

// This file handles faults without two sides. A faulty switch also separates the nodes behind it from each other, which looks like one
// fault for each of them. Place.Inside describes such a fault.

// shared returns the place of a device that several nodes share, if connected paths of one link are bad because of it: all paths of a site
// or of at least three nodes, or all paths between at least three sites. Two nodes of different sites are two faults.
func (e Evidence) shared(edges []Path) (Place, bool) {
	var nodes, cutOff []uint32
	bad, sites := map[[2]uint32]bool{}, map[string]bool{}
	for _, p := range edges {
		nodes = with(with(nodes, p.A), p.B)
		bad[[2]uint32{p.A, p.B}], bad[[2]uint32{p.B, p.A}] = true, true
	}
	if len(nodes) < 3 {
		return Place{}, false
	}
	sitesApart := true
	for _, a := range nodes {
		sites[e.Site(a)] = true
		reached := slices.DeleteFunc(slices.Clone(nodes), func(b uint32) bool { return a == b || bad[[2]uint32{a, b}] })
		if len(reached) == 0 {
			cutOff = append(cutOff, a)
		}
		sitesApart = sitesApart && !slices.ContainsFunc(reached, func(b uint32) bool { return e.Site(a) != e.Site(b) })
	}
	if sitesApart && len(sites) >= 3 {
		cutOff = nodes
	}
	place := Place{Side: cutOff, Link: edges[0].Link, Inside: true}
	site := len(cutOff) == 2 && e.Site(cutOff[0]) != "" && slices.Equal(cutOff, e.Members(e.Site(cutOff[0])))
	return place, (site || len(cutOff) >= 3) && !slices.ContainsFunc(edges, func(p Path) bool { return !place.crosses(p) })
}

// widen makes one incident of those that turn out to be parts of the fault of a shared device: loss is detected later on some paths than on
// others, and the parts of a split see only their own paths.
func (s *State) widen(e Evidence) {
	for k := 0; k < len(s.Open); k++ {
		i := s.Open[k]
		if !i.onPaths() {
			continue
		}
		place := i.Named
		for _, o := range s.Open {
			if i.cutWith(o.Named, o.Cause, o.Since) {
				place = place.union(o.Named)
			}
		}
		for _, t := range e.Peers {
			apart := i.Named.Link == AllLinks && i.Named.Has(e.Local) && t.Named.Has(t.By) && !t.Named.covers(&i) // each blames its own side
			if apart && i.cutWith(t.Named, t.Cause, t.Since) || t.Named.Inside && i.partOf(t.Named, t.Since) {
				place = place.union(t.Named)
			}
		}
		if e.Now.Sub(i.Since) < partsFor {
			p, ok := e.shared(paths(s.bad, max(i.Place.Link, 0), func(b badPath) bool {
				return e.Now.Sub(b.warned) < badFor && b.steady == i.Cause.Steady() && b.since.Sub(i.Since).Abs() <= alikeFor
			}))
			if p.Link = i.Place.Link; ok && p.contains(i.Place) {
				place = place.union(p)
			}
		}
		if place.Inside {
			s.gather(i, place)
		}
	}
}

// gather gives an incident a new place and key, and lets it absorb the other incidents that are parts of that place.
func (s *State) gather(i Incident, place Place) {
	old := i.Key
	if i.Key = place.Key(); i.Key != old {
		i.Former = append(slices.Clip(i.Former), old)
	}
	if i.Key != old || !i.Named.Inside {
		i.Named, i.Place = place, place
	}
	s.Open = slices.DeleteFunc(s.Open, func(o Incident) bool {
		part := o.Key != old && (o.Key == i.Key || o.partOf(place, i.Since))
		if part {
			i.absorb(o)
		}
		return part || o.Key == old
	})
	s.Open = append(s.Open, i)
	slices.SortFunc(s.Open, func(a, b Incident) int { return cmp.Compare(a.Key, b.Key) })
}

// onPaths reports whether the incident is about paths, not about a host or the ring as a whole.
func (i *Incident) onPaths() bool { return !i.Cause.Own() && !i.Place.Host && len(i.Place.Side) > 0 }

// partOf reports whether the incident is a part of a fault at a place that began at about the same time.
func (i *Incident) partOf(p Place, since time.Time) bool {
	return i.onPaths() && p.contains(i.Named) && i.Since.Sub(since).Abs() <= alikeFor
}

// cutWith reports whether the incident is a cut, and another fault is one of other nodes on the same link at the same moment.
func (i *Incident) cutWith(p Place, cause Cause, since time.Time) bool {
	return i.Cause == Cut && cause == Cut && p.Link == i.Named.Link && i.Since.Sub(since).Abs() <= timeError && !p.contains(i.Named) && !i.Named.contains(p)
}

// union returns the place of a device that the nodes of both places share.
func (p Place) union(o Place) Place {
	for _, node := range o.Side {
		p.Side = with(p.Side, node)
	}
	p.Link, p.Inside = min(p.Link, o.Link), true // AllLinks is the least
	return p
}
