package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// A path that still carried packets carriedAfter the start of a cut is not a part of that cut.
const carriedAfter = 400 * time.Millisecond

// owner returns the incident that a path of a fault belongs to, or nil if there is none.
func (s *State) owner(e *Evidence, f fault, p Path) *Incident {
	var best *Incident
	bestClaim := noClaim
	for k := range s.Open {
		i := &s.Open[k]

		claim := i.claim(e, f, p)
		newer := best != nil && i.LastEvidence.After(best.LastEvidence)
		if claim > bestClaim || (claim == bestClaim && newer) {
			best = i
			bestClaim = claim
		}
	}
	return best
}

// claim ranks the incidents to which a bad path could belong. Among equal claims, the incident with the newest evidence gets the
// path.
type claim int

const (
	noClaim    claim = iota
	claimInner       // the path is between two nodes of the place, and only knet reports it down
	claimPlace       // the path crosses the place
	claimSeen        // the incident has had this path before
	claimWhole       // the path belongs to a fault of exactly this place, with all its paths bad
)

// claim returns how strongly one path of a fault belongs to the incident.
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
	case !same && (!i.admits(e, f) || (i.Steady && f.kind == silent && f.outlasts(e.GapPasses))):
		// The path crosses the place, but belongs to a separate fault, such as a node that is cut off behind a lossy link.
		return noClaim
	case i.HasSeen(p):
		return claimSeen
	}
	return claimPlace
}

// onlyMeets reports whether the incident is congestion, and merely shares some paths with packet loss or latency at another place.
// Any two nodes share a path, so the two faults would otherwise merge.
func (i *Incident) onlyMeets(f fault) bool {
	if f.kind != impaired || !f.whole || i.Cause != Delay || i.Queue.Longest == 0 {
		return false
	}

	return !i.Place.crossesAll(pathsOn(AllLinks, f.paths)) && !f.place.crossesAll(i.seenPaths())
}

// admits reports whether a fault that was located elsewhere can still be a part of the incident. Usually it can, because packet loss
// shows on some paths first, and a repair may fix some first. But a cut shows on all its paths at once. A newer cut during which
// other paths of the incident keep working is therefore a separate fault. The exception is a further link of the same nodes while
// their first fault still shows, unless that is only a persistent fault.
func (i *Incident) admits(e *Evidence, f fault) bool {
	if !i.onPaths() {
		// A host that stalls delays its answers, and not always on all paths.
		stalling := i.Cause == Stall && !f.whole && e.Now.Sub(i.LastEvidence) <= activeFor
		return stalling || i.stallExplains(e.Now, f) || f.kind == unlinked || (f.kind == silent && slices.Equal(i.Place.Side, f.place.Side))
	}

	newer := f.since.Sub(instants.Later(i.Since, i.renewed)) > timeError
	newCut := f.kind == silent && f.whole && newer && f.fresh()
	sameNodes := slices.Equal(i.Place.Side, f.place.Side) && e.Now.Sub(i.LastEvidence) < badFor && !i.Steady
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
