package incident

import (
	"slices"
	"time"
)

// The records of the nodes differ a little, and so does their luck with the model. One may find that a line hurts while
// another does not. This file lets them tell the same.

// peerConfirms reports whether a peer has found that a line hurts, and this node's survey does not contradict that. A peer
// may not know yet of a cure that has helped here.
func (i *Incident) peerConfirms(e *Evidence, line *Line) bool {
	finds := func(t PeerIncident) bool { return t.Hurts && t.Named.Key() == i.Key }
	undecided := line.Judged() && !line.Tolerated() && !i.Tolerated

	return undecided && slices.ContainsFunc(e.Peers, finds)
}

// followPeers notes that a peer keeps an incident open for its line.
func (i *Incident) followPeers(e *Evidence) {
	const fresh = 1500 * time.Millisecond

	holds := func(t PeerIncident) bool {
		return t.Cause.Random() && e.Now.Sub(t.Warned) < fresh && t.Named.Key() == i.Key
	}
	quietHere := !i.Steady && e.Now.Sub(i.signed) > activeFor && len(i.Lost) == 0 && !i.NoQuorum
	mayBeLine := i.Cause != Cut || i.WorstGap.Duration() < badFor
	if quietHere && mayBeLine && e.Survey != nil && slices.ContainsFunc(e.Peers, holds) {
		if !i.HeldByPeer(e.Now) {
			i.heldFrom = e.Now
		}
		i.heldAt = e.Now
	}
}

// HeldByPeer reports whether the line of the incident hurts according to a peer, although not to this node.
func (i *Incident) HeldByPeer(now time.Time) bool {
	return !i.Steady && !i.heldAt.IsZero() && now.Sub(i.heldAt) < badFor
}
