package incident

import (
	"slices"
	"time"
)

// This file handles faults without two sides. A faulty switch also separates the nodes behind it from each other, which looks like one
// fault for each of them. Place.Inside describes such a fault.

// shared returns the place of a device that several nodes share, if that explains the bad paths of one link: they are all paths of at least two
// nodes, or all paths between at least three sites.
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
	return place, len(cutOff) >= 2 && !slices.ContainsFunc(edges, func(p Path) bool { return !place.crosses(p) })
}

// twoCards reports whether these are two nodes that are not one site. It is more likely that each of them has a fault than that they share one.
func (e Evidence) twoCards(side []uint32) bool {
	return len(side) == 2 && (e.Site(side[0]) == "" || !slices.Equal(side, e.Members(e.Site(side[0]))))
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
			if i.Cause == Cut && i.beganWith(o.Named, o.Cause, o.Since) {
				place = place.union(o.Named)
			}
		}
		unheard := i.Named.Link == AllLinks && (i.Cause == Cut || i.Cause == MTU) // no bulletins passed: they are in large packets
		for _, t := range e.Peers {
			apart := unheard && i.Named.Has(e.Local) && t.Named.Has(t.By) && !t.Named.covers(&i) // each blames its own side
			if apart && i.beganWith(t.Named, t.Cause, t.Since) || t.Named.Inside && t.Named.contains(i.Named) && s.partOf(&i, t.Named, t.Since) {
				place = place.union(t.Named)
			}
		}
		if e.Now.Sub(i.Since) < partsFor {
			bad := paths(s.bad, max(i.Place.Link, 0), func(b badPath) bool {
				alike := b.since.Sub(i.Since).Abs() <= alikeFor || i.Place.Inside && s.atStart(b.since)
				return e.Now.Sub(b.warned) < badFor && b.steady == i.Cause.Steady() && alike
			})
			p, ok := e.shared(bad)
			ok = ok && slices.ContainsFunc(bad, func(x Path) bool { return !i.Named.crosses(x) && !s.ofAnother(&i, x) })
			if p.Link = i.Place.Link; ok && p.contains(i.Place) && (!e.twoCards(p.Side) || i.Named.contains(p)) {
				place = place.union(p)
			}
		}
		if place.Inside {
			if len(place.Side) == len(e.Nodes)-1 { // the same paths
				place.Side = e.Nodes
			}
			s.gather(i, place)
		}
	}
}

// ofAnother reports whether a fault that is distinct from the incident's explains a bad path.
func (s *State) ofAnother(i *Incident, x Path) bool {
	return slices.ContainsFunc(s.Open, func(o Incident) bool { return o.Place.crosses(x) && i.distinct(o.Place, o.Cause, o.Since) })
}

// gather replaces an incident, and the others that are parts of a place, with one incident about that place. The oldest continues.
func (s *State) gather(i Incident, place Place) {
	key := place.Key()
	var parts, others []Incident
	for _, o := range s.Open {
		if o.Key == i.Key || o.Key == key || s.partOf(&o, place, i.Since) {
			parts = append(parts, o)
		} else {
			others = append(others, o)
		}
	}
	slices.SortStableFunc(parts, func(a, b Incident) int { return a.Opened.Compare(b.Opened) })
	whole := parts[0]
	if whole.Key != key {
		whole.Former = append(slices.Clip(whole.Former), whole.Key)
	}
	if whole.Key != key || !whole.Named.Inside {
		whole.Key, whole.Named, whole.Place = key, place, place
	}
	for _, part := range parts[1:] {
		whole.absorb(part)
	}
	s.Open = append(others, whole)
	s.Open.sort()
}

// narrow moves an incident from a shared device to the place that has explained all of its bad paths for a while: the device works again,
// but some nodes have not come back.
func (s *State) narrow(e Evidence, i *Incident) {
	places := e.explain(paths(s.pathsOf(i), max(i.Place.Link, 0), func(badPath) bool { return true }))
	switch {
	case len(places) != 1 || places[0].Inside || i.Wide.IsZero():
		i.Wide = e.Now
	case e.Now.Sub(i.Wide) >= partsFor:
		i.Place, i.Ends, i.Across, i.Wide = Place{Side: places[0].Side, Link: i.Place.Link}, nil, nil, time.Time{}
	}
}

// distinct reports whether a fault is not the incident's, although their paths may overlap: only one of them is that of a shared device, and
// the other is a node's own or began at another time.
func (i *Incident) distinct(p Place, cause Cause, since time.Time) bool {
	return i.Place.Inside != p.Inside && (i.Cause.Own() || cause.Own() || i.Since.Sub(since).Abs() > alikeFor)
}

// onPaths reports whether the incident is about paths, not about a host or the ring as a whole.
func (i *Incident) onPaths() bool { return !i.Cause.Own() && !i.Place.Host && len(i.Place.Side) > 0 }

// partOf reports whether an incident is a part of a fault that began at about the same time: its nodes, or its bad paths, are in that place.
func (s *State) partOf(i *Incident, p Place, since time.Time) bool {
	bad := s.pathsOf(i)
	explained := len(bad) > 0 && !slices.ContainsFunc(bad, func(b badPath) bool { return !p.crosses(b.Path) })
	return i.onPaths() && i.Since.Sub(since).Abs() <= alikeFor && (explained || p.contains(i.Named))
}

// beganWith reports whether a fault of other nodes began at the same moment as the incident, on the same link and with the same cause.
func (i *Incident) beganWith(p Place, cause Cause, since time.Time) bool {
	return i.Cause == cause && p.Link == i.Named.Link && i.Since.Sub(since).Abs() <= timeError && !p.contains(i.Named) && !i.Named.contains(p)
}

// union returns the place of a device that the nodes of both places share.
func (p Place) union(o Place) Place {
	for _, node := range o.Side {
		p.Side = with(p.Side, node)
	}
	p.Link, p.Inside = min(p.Link, o.Link), true // AllLinks is the least
	return p
}
