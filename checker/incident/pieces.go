package incident

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// Chance picks the first paths that show a loss, and these may all end at one node. That node then gets an incident beside
// the one of the line. Peers take two incidents of one agent for two faults, so the agent must join them before it tells them.

// joinPieces lets new loss absorb an incident that only has some of its paths. It makes one move in a Step.
func (s *State) joinPieces(e *Evidence) {
	for a := range s.Open {
		for b := range s.Open {
			whole, piece := &s.Open[a], &s.Open[b]

			if whole.newLoss(e.Now) && piece.newLoss(e.Now) && piece.pieceOf(whole) {
				s.move(e, whole, whole.Named)
				return
			}
		}
	}
}

// pieceOf reports whether a larger incident began with this one, and lies on all its bad paths.
func (i *Incident) pieceOf(whole *Incident) bool {
	together := i.Since.Sub(whole.Since).Abs() <= impairedWithin
	explained := len(i.seenPaths()) > 0 && i.partOf(whole.Named)

	return together && explained && whole.Named.before(i.Named)
}

// newLoss reports whether the incident is loss that is too young to be known as a property of its line.
func (i *Incident) newLoss(now time.Time) bool {
	loses := i.Cause == Loss || i.Probes.Lost > 0

	return loses && !i.Silent && now.Sub(i.Opened) < policy.WarnAfter
}
