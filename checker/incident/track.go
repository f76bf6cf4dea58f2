package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// Times that a fault must last before it opens or moves an incident. Symptom.settles has the others.
const (
	// A path without answers must have been bad enough for a warning for standFor.
	standFor = 300 * time.Millisecond

	// Packet loss that may come from a network card waits for cardFor. By then it shows on the paths within the card's site too,
	// which distinguishes it from loss between the sites.
	cardFor = 4 * time.Second

	// An agent that has just started waits firstAnswerFor before a path that has never answered counts as cut.
	firstAnswerFor = 3 * time.Second
)

// A fault is a set of bad paths with the place that explains them: a node, a site, a link or a switch. It is "whole" if all paths
// of that place are bad, so that the place is certain. Otherwise its place is a guess from the shape of the bad paths.

// track assigns each fault to its incident. It moves an incident whose place turns out to be wrong, and opens an incident for a new
// fault.
func (s *State) track(e *Evidence, faults []fault, passed time.Duration) {
	for _, f := range faults {
		confirmed := s.confirmed(e, f)
		if len(confirmed) > 0 {
			s.ensureIncidents(e, f, confirmed, faults)
		}

		for _, b := range f.paths {
			i := s.owner(e, f, b.Path)

			// Symptoms that are too weak to open an incident still count for one that had evidence a few seconds ago.
			if i != nil && (len(confirmed) > 0 || e.Now.Sub(i.LastEvidence) <= activeFor) {
				i.add(e, i.measured(e.Now, passed), b)
			}
		}
	}

	for k := range s.Open {
		s.findPart(e, &s.Open[k], faults) // An incident may blame a switch that turns out to work. Then find the node or link to name.
	}
}

// confirmed returns the paths of a fault that have been bad enough, for long enough, to open an incident. If Corosync has lost its
// token, a member or quorum, and no incident explains that, weak symptoms suffice, because they are the best explanation available.
func (s *State) confirmed(e *Evidence, f fault) []Path {
	costly := slices.ContainsFunc(s.costs, func(c Cost) bool { return s.unexplained(e, c) })
	mayBeCards := f.kind == impaired && f.mayBeCards(e)

	var paths []Path
	for _, b := range f.paths {
		wait := s.bad.settles(b) // how long this kind of symptom must last
		if mayBeCards {
			wait = max(wait, cardFor)
		}
		if f.kind == silent {
			wait = max(wait, e.UnprobedFor)
		}
		if f.kind == silent && !b.witnessed && s.atStart(b.first) {
			// This agent has only just started, and has never had an answer on the path.
			wait = max(wait, firstAnswerFor)
		}

		// The path is bad enough for a warning now. A silence must also have been so without a break, or it is only a short gap.
		age := e.Now.Sub(b.first)
		lasting := e.Now.Sub(b.warned) < breakFor && (f.kind == impaired || b.warned.Sub(b.steady) >= standFor)
		if (lasting && age >= wait) || (costly && age >= settleFor) {
			paths = append(paths, b.Path)
		}
	}
	return paths
}

// mayBeCards reports whether further paths may yet show that the fault lies in the network cards of one or two nodes.
func (f fault) mayBeCards(e *Evidence) bool {
	side := f.place.Side
	oneEnd := len(side) > 1 && hub(pathsOn(AllLinks, f.paths)) != 0
	twoSites := len(side) == 2 && e.Site(side[0]) != e.Site(side[1])
	return oneEnd || twoSites
}

// ensureIncidents makes sure that each confirmed path of a fault has an incident, and that a whole fault has exactly one.
func (s *State) ensureIncidents(e *Evidence, f fault, confirmed []Path, all []fault) {
	paths := pathsOn(AllLinks, f.paths)
	unclaimed := slices.ContainsFunc(confirmed, func(p Path) bool { return s.owner(e, f, p) == nil })
	if !unclaimed && (!f.whole || f.kind == unlinked) {
		// All paths have an incident. The place is a guess, or only knet reports the paths down. Such a place must not move an
		// incident, because it changes while the evidence fades after a repair.
		return
	}

	if i := s.at(f.place); i != nil {
		if i.inactive && unclaimed {
			i.reactivate(e.Now, f.place, Unknown, f.since)
		}
		if f.kind == silent {
			if f.outlasts(e.GapPasses) && (i.Steady || i.Tolerated || i.resumed()) {
				// A link with persistent packet loss or delay has been silent for longer than Corosync tolerates. That is a new fault
				// with its own start.
				i = s.beginCut(e, *i, f.since)
			}
			i.renewed = instants.Later(i.renewed, f.since)
			i.dateCutAfterStalls(f) // Earlier stalls of the node must not count as part of the cut.
		}

		switch piece := s.predecessor(e, f, all); {
		case !i.Place.crossesAll(paths):
			// The fault has spread beyond the place of its incident.
			s.extend(e, i, f.place, paths)
		case piece == nil || !f.whole || !piece.partOf(f.place):
			// No second incident has a part of this fault, so there is nothing to merge.
		case f.kind == silent:
			// A second incident has a part of the cut, because a peer reported that part late. move merges all incidents
			// that overlap the target, so moving i to its own place merges the two.
			s.move(e, i, i.Named)
		case piece.isIntermittent():
			// Packet loss first shows on some paths only, and as short gaps, which opened a second incident. That older
			// incident moves to the place of i, and absorbs i.
			s.move(e, piece, i.Named)
		}
		return
	}

	if !unclaimed && !s.inPieces(e, f) {
		return
	}
	if i := s.predecessor(e, f, all); i != nil {
		s.extend(e, i, f.place, paths)
	} else if unclaimed && !f.pauses() {
		s.begin(e, f.place, Unknown, f.since)
	}
}

// pauses reports whether the fault is packet loss or latency without a symptom in this Step. An incident that opened now would have
// no cause.
func (f fault) pauses() bool {
	return f.kind == impaired && !slices.ContainsFunc(f.paths, func(b *badPath) bool { return len(b.seen) > 0 })
}

// outlasts reports whether a path of the fault has been silent for longer than gap.
func (f fault) outlasts(gap time.Duration) bool {
	return slices.ContainsFunc(f.paths, func(b *badPath) bool { return b.longest > gap })
}

// inPieces reports whether the paths of a fault are spread over several incidents that all began with the fault.
func (s *State) inPieces(e *Evidence, f fault) bool {
	paths := pathsOn(AllLinks, f.paths)

	return !slices.ContainsFunc(paths, func(p Path) bool {
		i := s.owner(e, f, p)
		return i != nil && (i.Place.crossesAll(paths) || !i.beganWith(f.since, f.kind != silent))
	})
}

// at returns the open incident that is at p, or that was opened at p and still has its key. It is nil if there is none.
func (s *State) at(p Place) *Incident {
	key := p.Key()
	if i := s.Open.find(key); i != nil {
		return i
	}

	k := slices.IndexFunc(s.Open, func(i Incident) bool { return i.Place.Key() == key })
	if k < 0 {
		return nil
	}
	return &s.Open[k]
}

// predecessor returns the incident that was opened for the first symptoms of a fault, at another place. That incident
// began with the fault, and no other fault is at its place.
func (s *State) predecessor(e *Evidence, f fault, all []fault) *Incident {
	var best *Incident
	for k := range s.Open {
		i := &s.Open[k]

		taken := slices.ContainsFunc(all, func(o fault) bool { return o.kind != unlinked && o.place.Key() == i.Place.Key() })
		shares := slices.ContainsFunc(f.paths, func(b *badPath) bool { return i.Place.crosses(b.Path) })
		active := e.Now.Sub(i.LastEvidence) < badFor
		together := i.beganWith(f.since, f.kind != silent)
		if taken || !shares || !active || !together || !i.onPaths() {
			continue
		}

		if best == nil || i.Since.Sub(f.since).Abs() < best.Since.Sub(f.since).Abs() {
			best = i
		}
	}
	return best
}
