package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Symptoms of loss and delay that begin within gradualWithin can be those of one fault that grows.
const gradualWithin = time.Minute

// begin opens an incident at a place. If an incident with that key is open, begin returns it instead, and reactivates it if
// necessary.
func (s *State) begin(e *Evidence, place Place, cause Cause, since time.Time) *Incident {
	key := place.Key()
	if i := s.Open.find(key); i != nil {
		if i.inactive {
			i.reactivate(e.Now, place, cause, since)
		}
		return i
	}

	i := Incident{
		Key:            key,
		Named:          place,
		Place:          place,
		Cause:          cause,
		Since:          since,
		Opened:         e.Now,
		LastEvidence:   e.Now,
		RecoveryPeriod: format.Seconds(policy.MinRecoveryPeriod),
		Evidence:       map[Cause]format.Seconds{},
		Timeline:       []Event{firstSign(since)},
	}
	i.beginAfter(s.unmeasured)

	s.Open = append(s.Open, i)
	s.Open.sort()
	return s.Open.find(key)
}

// onPaths reports whether the incident is about paths, not about a host or the ring as a whole.
func (i *Incident) onPaths() bool {
	return !i.Cause.IsLocal() && !i.Place.Host && len(i.Place.Side) > 0
}

// beganWith reports whether something that began at another time can be the same fault as the incident. gradual is false for a cut,
// which shows on all paths at once, and true for faults that show on one path after another.
func (i *Incident) beganWith(since time.Time, gradual bool) bool {
	apart := min(i.Since.Sub(since).Abs(), i.renewed.Sub(since).Abs())

	switch {
	case gradual && i.atOnePort():
		return apart <= impairedWithin
	case gradual && i.Cause != Cut:
		return apart <= gradualWithin
	}
	return apart <= timeError
}

// seenPaths returns the paths on which this node has seen the incident's fault. A stored incident has only their ends,
// so all paths between these stand in for them; their link may be AllLinks.
func (i *Incident) seenPaths() []Path {
	if i.seen != nil {
		return slices.Clip(i.seen)
	}

	var paths []Path
	for _, near := range i.Ends {
		for _, far := range i.Across {
			if near != far {
				paths = append(paths, PathOf(near, far, i.Place.Link))
			}
		}
	}
	slices.SortFunc(paths, Path.compare)
	return paths
}

// HasSeen reports whether a path leads between the ends of the incident's bad paths.
func (i *Incident) HasSeen(p Path) bool {
	leads := func(near, far uint32) bool { return slices.Contains(i.Ends, near) && slices.Contains(i.Across, far) }
	return leads(p.A, p.B) || leads(p.B, p.A)
}

// ShowsOn reports whether a path belongs to the place of an incident, and is not known to be unaffected.
func (i *Incident) ShowsOn(p Path) bool {
	return i.Place.Concerns(p) && (len(i.Ends) == 0 || i.Place.Inside || i.HasSeen(p))
}

// extend widens the place of an incident to explain more bad paths. It uses the proposed place if that explains both the old and the
// new paths, and otherwise the union of both places.
func (s *State) extend(e *Evidence, i *Incident, proposed Place, more []Path) {
	paths := slices.Concat(i.seenPaths(), more)
	if proposed.crossesAll(paths) {
		s.move(e, i, proposed)
		return
	}

	union := i.Named.union(proposed)
	union.Inside = union.Inside || !union.crossesAll(paths)
	s.move(e, i, union)
}

// move gives an incident another place, and so another key. The incident absorbs other incidents that began with it and that the new
// place explains. Pointers into s.Open are invalid afterwards.
func (s *State) move(e *Evidence, moved *Incident, place Place) {
	place = place.usual(e.Nodes)

	i := *moved
	formerKey := i.Key
	i.Key = place.Key()
	i.Named = place
	i.Former = slices.DeleteFunc(slices.Clone(i.Former), func(key string) bool { return key == i.Key })
	i.alsoKnownAs(formerKey)

	paths := i.seenPaths()
	var others Open
	for _, o := range s.Open {
		switch {
		case o.Key == formerKey:
		case o.Key == i.Key && o.inactive && o.shown():
			// An earlier fault at the new place is still in its recovery period. The moved incident counts as its recurrence.
			i.Returned, i.renewed = i.Began(), i.Began()
			i.absorb(o)
		case o.Key == i.Key, o.partOf(place) && o.beganWith(i.Began(), i.Cause != Cut) && i.mayAbsorb(e.Now, &o):
			paths = append(paths, o.seenPaths()...)
			i.absorb(o)
		default:
			others = append(others, o)
		}
	}
	i.setPlace(place, paths)

	s.Open = append(others, i)
	s.Open.sort()
}

// mayAbsorb reports whether another incident that began with this one, and lies within its place, can be the same fault. Stalls and
// the short delays that they cause show on all paths of their hosts, but explain neither packet loss nor a dead link. An incident
// with fencing is never absorbed, so that the history keeps its cause.
func (i *Incident) mayAbsorb(now time.Time, other *Incident) bool {
	return !other.hasFenced(now) && !(i.onlyStallsOrDelays() && other.outweighsStalls())
}

// partOf reports whether a place explains all that is known of the incident.
func (i *Incident) partOf(p Place) bool {
	seen := i.seenPaths()
	return i.onPaths() && p.crossesAll(seen) && (len(seen) > 0 || p.contains(i.Named))
}

// setPlace sets the place, and the ends of the bad paths that lie on it.
func (i *Incident) setPlace(place Place, paths []Path) {
	i.Place = place
	i.seen = nil
	i.Ends = nil
	i.Across = nil

	for _, p := range paths {
		i.addEnds(p)
	}
}
