package incident

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Latency that is unusually high for its paths is a property of a place, not a Symptom. This file assigns it to the incident at that
// place, and opens an incident if there is none. That incident is inactive, so the next fault at the place is diagnosed from
// scratch, but is reported under the same key.

// RaisedPath is a path whose latency is above its baseline, according to the agent at one of its ends.
type RaisedPath struct {
	Path
	policy.Rise
}

// unusualPlace is a place with at least one unusual path.
type unusualPlace struct {
	place Place
	paths []Path
	rise  policy.Rise
}

// unusualPlaces returns the places of the unusual paths. Paths cross the limit one after the other, so those that are only
// raised count for the place, too. All nodes have the same paths from the bulletins, and so find the same places.
func (s *State) unusualPlaces(e *Evidence) (found []unusualPlace) {
	if !slices.ContainsFunc(e.Raised, func(r RaisedPath) bool { return s.isUnusual(e, r) }) {
		return nil
	}

	var paths []Path
	for _, r := range e.Raised {
		paths = append(paths, r.Path)
	}
	slices.SortFunc(paths, Path.compare)
	paths = slices.Compact(paths)

	var places []Place
	for _, link := range e.links(AllLinks) {
		for _, p := range e.places(slices.DeleteFunc(slices.Clone(paths), func(p Path) bool { return p.Link != link })) {
			if e.Links < 2 {
				p.Link = AllLinks
			}
			if k := slices.IndexFunc(places, func(o Place) bool { return slices.Equal(o.Side, p.Side) }); k >= 0 {
				places[k] = places[k].union(p)
			} else {
				places = append(places, p)
			}
		}
	}

	for _, p := range places {
		if rise, ok := s.worstRise(e, p); ok {
			there := slices.DeleteFunc(slices.Clone(paths), func(x Path) bool { return !p.crosses(x) })
			found = append(found, unusualPlace{p.usual(e.Nodes), there, rise})
		}
	}

	return found
}

// isUnusual reports whether a raised path counts as unusual. That normally takes a minute. A path with growing jitter counts at once
// if its latency already has an incident, here or on a peer, because that incident would otherwise read as ended in each pause.
func (s *State) isUnusual(e *Evidence, r RaisedPath) bool {
	here := func(i Incident) bool { return i.shown() && i.Cause == Delay && i.Place.crosses(r.Path) }
	there := func(t PeerIncident) bool { return t.Cause == Delay && t.Named.crosses(r.Path) }
	delays := slices.ContainsFunc(s.Open, here) || slices.ContainsFunc(e.Peers, there)

	return r.Unusual || (r.Growing && r.Jitters && delays)
}

// worstRise returns the figures of the worst unusual path of a place. The latency of the place counts as growing while that of any
// path does. The baseline is the highest among the paths, so that it does not jump when another path becomes the worst.
func (s *State) worstRise(e *Evidence, p Place) (worst policy.Rise, ok bool) {
	var growing bool
	var grownFor, usual format.Seconds

	for _, r := range e.Raised {
		if !p.crosses(r.Path) || !s.isUnusual(e, r) {
			continue
		}
		growing, grownFor, usual = growing || r.Growing, max(grownFor, r.GrownFor), max(usual, r.Usual.Mean)
		if !ok || r.Trips.Mean+r.Trips.Spread > worst.Trips.Mean+worst.Trips.Spread {
			worst, ok = r.Rise, true
		}
	}
	worst.Growing, worst.GrownFor, worst.Usual.Mean = growing, grownFor, usual

	return worst, ok
}

// placeUnusual gives each unusual place to its incident, and takes it from the others.
func (s *State) placeUnusual(e *Evidence) {
	for _, u := range s.unusualPlaces(e) {
		s.ownerOf(e, u).takeRise(e.Now, u)
	}

	for k := range s.Open {
		i := &s.Open[k]
		if i.Unusual == nil || i.unusualAt.Equal(e.Now) || s.atStart(e.Now) {
			// Just after a start, the bulletins that confirm the latency have yet to arrive.
			continue
		}

		if e.Measured != nil && i.Cause.IsLossOrDelay() && !slices.ContainsFunc(i.seenPaths(), e.Measured) {
			// No agent measures the paths, so nothing shows that the latency is back to normal.
			continue
		}

		i.Unusual, i.pastUnusual = nil, i.Unusual
		if i.Cause.IsLossOrDelay() {
			i.LastEvidence = e.Now
		}
	}
}

// ownerOf returns the incident of an unusual place. It opens one, or widens the one that had a part of that place.
func (s *State) ownerOf(e *Evidence, u unusualPlace) *Incident {
	var part *Incident
	for k := range s.Open {
		i := &s.Open[k]

		switch covers := i.Place.crossesAll(u.paths); {
		case covers && i.Unusual != nil:
			return i
		case i.Unusual != nil && i.onPaths() && !i.unusualAt.Equal(e.Now) && slices.ContainsFunc(u.paths, i.Place.crosses):
			part = i
		case covers && i.onPaths() && i.Cause.IsLossOrDelay():
			part = cmp.Or(part, i)
		}
	}

	switch there := s.at(u.place); {
	case part != nil && !part.Place.crossesAll(u.paths):
		s.move(e, part, u.place)
		return s.at(u.place)
	case there != nil || part != nil:
		return cmp.Or(there, part)
	}

	i := s.begin(e, u.place, Delay, u.rise.Since)
	i.LastEvidence, i.inactive = u.rise.Since, true

	return i
}

// takeRise assigns the unusual latency of a place to an incident. Once a minor fault at that place is over, the latency becomes the
// cause again.
func (i *Incident) takeRise(now time.Time, u unusualPlace) {
	i.Unusual, i.unusualAt = &u.rise, now

	if i.inactive && i.Line == nil && !i.Alarmed() && i.Verdict.ActiveLevel <= policy.Unusual {
		i.Cause, i.Evidence = Delay, map[Cause]format.Seconds{Delay: format.Seconds(firstStep)}
		i.Probes, i.Reason = period.Count{}, ""
	}
	if i.Cause.IsLossOrDelay() {
		for _, p := range u.paths {
			i.addEnds(p)
		}
	}
}

// StaysUnusual reports whether the incident is packet loss or latency, and the latency has not returned to its baseline.
func (i *Incident) StaysUnusual() bool {
	return i.Unusual != nil && i.Cause.IsLossOrDelay() && !i.Verdict.Repaired
}

// Worsens reports whether the latency of an incident is growing, or has been harmful and has not returned to its baseline.
func (i *Incident) Worsens() bool {
	return i.Unusual != nil && !i.Verdict.Repaired && (i.Unusual.Growing || i.Verdict.Level >= policy.Costly)
}

// LineWasRise reports whether the persistent fault of an incident only reflects a rise in latency that has ended.
func (i *Incident) LineWasRise() bool {
	return i.Unusual == nil && i.pastUnusual != nil && i.Line != nil && i.Line.Cause == Delay && i.Line.Loss.Lost == 0
}

// LastRise returns the unusual round trips that the incident has, or had last. It is nil if it never had any.
func (i *Incident) LastRise() *policy.Rise { return cmp.Or(i.Unusual, i.pastUnusual) }
