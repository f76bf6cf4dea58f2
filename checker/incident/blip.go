package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/base/onset"
)

// The longest times from the first sign of a blip, or the end of its gap, to its last. One lost ping takes a link down for
// less than the first, and one late answer stays in the figures for less than the second.
const (
	flapWithin = 4 * time.Second
	lateWithin = 13 * time.Second
)

// A gap of longestBlip or more is an outage, after which its link has to prove itself.
const longestBlip = 2 * time.Second

// A path that has lost fewProbes in ten seconds may lose far less in the long run.
const fewProbes = 0.03

// Blip reports whether the incident is a single link flap, short gap or late answer that has cost nothing, or a few lost
// probes on one of several links. Every line has one now and then. If they recur, they become a Line.
func (i *Incident) Blip() bool {
	if !i.costNothing() || i.standsForLine() || !i.onPaths() || i.Outages.flapping() {
		return false
	}

	switch lasted := i.Warned.Sub(i.Since); i.Cause {
	case Knet, Cut:
		return lasted < i.cut.longest+flapWithin && i.WorstGap.Duration() < longestBlip
	case Delay:
		return lasted < lateWithin && i.Queue.Longest == 0
	case Loss:
		return lasted < lateWithin && i.Loss <= fewProbes && i.Place.Link != AllLinks
	}
	return false
}

// costNothing reports whether the incident has been no more than a warning, and has lost no token.
func (i *Incident) costNothing() bool { return i.Worst == Warning && i.TokenLosses == 0 }

// standsForLine reports whether the incident is about its Line as a whole. One more gap or stall of a line that does not hurt
// is not, even if it is the longest so far.
func (i *Incident) standsForLine() bool {
	return i.Line != nil && (i.Steady || i.Tolerated || !i.oneMoreSpellOf(i.Line))
}

// Faint reports whether the incident is a little loss that has cost nothing, and whose Line is not known to hurt.
func (i *Incident) Faint() bool {
	return i.harmlessLoss() && !i.Tolerated && i.Loss < fewProbes
}

// Doubtful reports whether the incident is loss that a usable link has by chance, too: one that loses 1 % of its packets
// loses twice fewProbes in some ten seconds. Only its Line can tell, here or on a peer, unless the signs go on.
func (i *Incident) Doubtful(now time.Time) bool {
	peerInsists := i.HeldByPeer(now) && now.Sub(i.heldFrom) > onset.Steady
	brief := i.Bad.Duration() < onset.Judged

	return i.harmlessLoss() && i.Loss <= 2*fewProbes && brief && !peerInsists
}

// Unprobed reports whether the incident is present loss without a lost probe. Only link flaps show it, because a node has no agent.
func (i *Incident) Unprobed(now time.Time) bool {
	cause := i.Cause
	if cause == Unknown { // The flap that opens an incident may cost the token before the cause is set.
		cause = i.mostLikely()
	}

	return cause == Loss && i.Loss == 0 && !i.Silent && now.Sub(i.signed) < badFor
}

func (i *Incident) harmlessLoss() bool {
	return i.loses() && i.costNothing() && !i.Steady
}

// passed reports whether an incident is a blip that is over. It needs no calm period, unless it follows another.
func (s *State) passed(i *Incident, now time.Time) bool {
	justBefore := func(p Incident) bool { return p.Key == i.Key && i.Since.Sub(p.Warned) < leastCalm }

	return i.Blip() && now.Sub(i.Warned) >= badFor && !slices.ContainsFunc(s.Past, justBefore)
}
