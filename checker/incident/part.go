package incident

import (
	"cmp"
	"slices"
	"time"
)

// Faults that begin together can share an incident, whose place is then a presumed switch with all their nodes behind it. That
// presumption is disproved if a path through the switch works, or if the paths failed one after the other. The key stays, but the
// text must not blame the switch. This file finds what to name instead.

// Part is the place of one fault of an incident, with the ends of its bad paths.
type Part struct {
	Place        Place
	Ends, Across []uint32
}

// Broken returns what is broken: the place of the incident, or its main fault if that place has paths that work.
func (i *Incident) Broken() Part {
	if i.part != nil {
		return *i.part
	}
	return Part{i.Place, i.Ends, i.Across}
}

// findPart examines an incident at a switch. It keeps the last result once the faults have ended.
func (s *State) findPart(e *Evidence, i *Incident, faults []fault) {
	if !i.Place.Inside {
		i.part = nil
		return
	}

	own := slices.DeleteFunc(slices.Clone(faults), func(f fault) bool {
		return !slices.ContainsFunc(f.paths, func(b *badPath) bool { return len(b.seen) > 0 && s.owner(e, f, b.Path) == i })
	})
	if len(own) == 0 {
		return
	}
	if len(s.healthyNodes(e, i.Place)) == 0 && !cutApart(own) {
		i.part = nil
		return
	}

	main := slices.MaxFunc(own, func(a, b fault) int { return cmp.Compare(a.weight(i.Cause), b.weight(i.Cause)) })
	place := main.place
	if place.Inside {
		healthy := s.healthyNodes(e, place)
		place.Side = slices.DeleteFunc(slices.Clone(place.Side), func(node uint32) bool { return slices.Contains(healthy, node) })
	}
	if len(place.Side) == 0 {
		return
	}

	named := Incident{Place: place}
	for _, b := range main.paths {
		named.addEnds(b.Path)
	}
	i.part = &Part{place, named.Ends, named.Across}
}

// cutApart reports whether some of these faults are cuts that began at different times. A switch fails at once.
func cutApart(faults []fault) bool {
	cuts := slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return f.kind != silent })

	return slices.ContainsFunc(cuts, func(f fault) bool { return f.since.Sub(cuts[0].since).Abs() > 2*timeError })
}

// healthyNodes returns the ends of those paths of a place that are known to work.
func (s *State) healthyNodes(e *Evidence, p Place) (nodes []uint32) {
	const lately = time.Second

	for path := range p.paths(e) {
		bad := slices.ContainsFunc(kinds, func(k kind) bool { return s.bad.find(path, k) != nil })
		if !bad && e.Now.Sub(e.carried(path)) < lately {
			nodes = with(with(nodes, path.A), path.B)
		}
	}
	return nodes
}

// weight ranks the faults of an incident: first those that match its cause, and then by their packet loss.
func (f fault) weight(cause Cause) float64 {
	lost := 0.0
	for _, b := range f.paths {
		if f.kind == impaired {
			lost += max(b.loss, 0.01)
		} else {
			lost++
		}
	}

	if fits := (f.kind == impaired) == cause.IsStatistical(); fits && f.kind != unlinked {
		return 1e6 + lost
	}
	return lost
}
