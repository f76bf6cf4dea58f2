package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// A path that has carried packets carriedAfter the start of a cut is not a part of it.
const carriedAfter = 400 * time.Millisecond

// owner returns the incident that a path of a fault belongs to, or nil if there is none.
func (s *State) owner(e *Evidence, f fault, p Path) *Incident {
	var best *Incident
	bestClaim := noClaim
	for k := range s.Open {
		i := &s.Open[k]

		claim := i.claim(e, f, p)
		newer := best != nil && i.Warned.After(best.Warned)
		if claim > bestClaim || (claim == bestClaim && newer) {
			best = i
			bestClaim = claim
		}
	}
	return best
}

// claim is the right of an incident to a path. Of equal ones, the incident with the newest evidence gets the path.
type claim int

const (
	noClaim    claim = iota
	claimInner       // only knet misses a path between two of its nodes
	claimPlace       // the path is in its place
	claimSeen        // it has had the path before
	claimWhole       // the path is a part of a whole fault at its place
)

// claim returns the right of the incident to one path of a fault.
func (i *Incident) claim(e *Evidence, f fault, p Path) claim {
	if i.ignores(f) || i.drainedBefore(f) || i.onlyMeets(f) {
		return noClaim
	}
	if !i.Place.crosses(p) {
		if i.Place.Has(p.A) && i.Place.onLink(p.Link) && f.kind == unlinked {
			return claimInner
		}
		return noClaim
	}

	same := i.Place.contains(f.place) && f.place.contains(i.Place)
	switch {
	case same && f.whole && f.kind != unlinked:
		return claimWhole
	case !same && (!i.admits(e, f) || i.Steady && f.kind == silent && f.outlasts(e.GapPasses)):
		return noClaim
	case i.HasSeen(p):
		return claimSeen
	}
	return claimPlace
}

// onlyMeets reports whether the incident is a queue, and shares only some paths with a whole impairment at another place.
func (i *Incident) onlyMeets(f fault) bool {
	if f.kind != impaired || !f.whole || i.Cause != Delay || i.Queue.Longest == 0 {
		return false
	}

	return !i.Place.crossesAll(pathsOn(AllLinks, f.paths)) && !f.place.crossesAll(i.seenPaths())
}

// admits reports whether a fault at another place can be a part of the incident. Loss shows on some paths first, and a
// repair may mend some first. But a cut shows on all its paths at once, so a newer one that spares paths of the
// incident is a fault of its own, unless it is one more link of nodes that are still in trouble on all. The usual
// loss of their line does not count as trouble.
func (i *Incident) admits(e *Evidence, f fault) bool {
	if !i.onPaths() {
		// A host that stalls delays its answers, and not always on all paths.
		stalling := i.Cause == Stall && !f.whole && e.Now.Sub(i.Warned) <= activeFor
		return stalling || i.stallExplains(e.Now, f) || f.kind == unlinked || (f.kind == silent && slices.Equal(i.Place.Side, f.place.Side))
	}

	newer := f.since.Sub(instants.Later(i.Since, i.renewed)) > timeError
	newCut := f.kind == silent && f.whole && newer && f.fresh()
	sameNodes := slices.Equal(i.Place.Side, f.place.Side) && e.Now.Sub(i.Warned) < badFor && !i.Steady
	if !newCut || sameNodes {
		return true
	}

	for p := range i.Place.paths(e) {
		if !f.place.crosses(p) && e.carried(p).After(f.since.Add(carriedAfter)) {
			return false
		}
	}
	return true
}
