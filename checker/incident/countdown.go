package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file finds the incident that explains a fencing countdown. The countdown itself is stored with the outage.

// Countdown is the evidence that the watchdog of a node counts down.
type Countdown struct {
	Node  uint32
	Fault Cause // of the node itself; Unknown: the cause is in the network, or in other nodes
	New   bool  // no outage has it yet
}

// explainCountdowns assigns each countdown to an incident, which is critical while the countdown runs.
func (s *State) explainCountdowns(e *Evidence, passed time.Duration) {
	for _, c := range e.Countdowns {
		i := s.Open.Explaining(c.Node)
		if (i == nil || c.New) && !s.awaitsCut(e, c) {
			i = s.threatened(e, c)
			i.Evidence[c.Fault] = max(i.Evidence[c.Fault], format.Seconds(passed), 1)
			delete(i.Evidence, Unknown)
		}
		if i == nil {
			continue
		}

		// Only one incident may explain the countdown of a node.
		for k := range s.Open {
			s.Open[k].counted = slices.DeleteFunc(slices.Clone(s.Open[k].counted), func(node uint32) bool { return node == c.Node })
		}
		i.counted = with(i.counted, c.Node)
		i.noteEvidence(e.Now)
		i.endanger(e.Now)
	}
}

// Explaining returns the incident that explains the newest countdown of a node, or nil. The assignment is not stored, so after a
// restart of the agent Explaining falls back to the incident that stores the countdown.
func (o Open) Explaining(node uint32) (found *Incident) {
	for k := range o {
		i := &o[k]
		if slices.Contains(i.counted, node) {
			return i
		}
		if slices.ContainsFunc(i.Resets, func(r outage.Reset) bool { return r.Node == node }) {
			found = i
		}
	}

	return found
}

// ResetsOf returns the countdowns that an incident explains, the oldest first.
func (o Open) ResetsOf(i *Incident) (all []outage.Reset) {
	for k := range o {
		for _, r := range o[k].Resets {
			if o.Explaining(r.Node).Key == i.Key {
				all = append(all, r)
			}
		}
	}

	return all
}

// awaitsCut reports whether a countdown is predicted because of a cut that has no incident yet. The countdown waits for that
// incident, or it would open a second one with an unknown cause.
func (s *State) awaitsCut(e *Evidence, c Countdown) bool {
	young := func(b badPath) bool { return b.kind == silent && len(b.seen) > 0 && e.Now.Sub(b.first) < badFor }

	return c.Fault == Unknown && s.worst(e, Cost{Node: c.Node}) == nil && slices.ContainsFunc(s.bad, young)
}

// threatened returns the incident that a new countdown belongs to. It opens one if none explains the countdown.
func (s *State) threatened(e *Evidence, c Countdown) *Incident {
	if line := s.Open.find(e.BadLine); line != nil && c.Fault == Unknown {
		// A degraded link keeps the ring from settling, which can get any node fenced.
		return line
	}

	place := Place{Side: []uint32{c.Node}, Link: AllLinks}

	var best *Incident
	for k := range s.Open {
		i := &s.Open[k]
		about := i.Place.Link == AllLinks && slices.Equal(i.Place.Side, place.Side)
		divides := len(i.Lost) > 0 || i.NoQuorum || (i.Place.Link == AllLinks && i.Place.Has(c.Node))

		switch {
		case e.Now.Sub(i.LastEvidence) > activeFor:
		case i.Cause == Stall && c.Fault == Unknown && len(i.Lost) == 0 && !i.NoQuorum:
			// The stall has cost neither a member nor quorum, so it cannot have started the countdown.
		case about:
			return i
		case c.Fault != Unknown || !divides:
			// A fault of the node itself does not belong to a partition elsewhere.
		case best == nil || i.Began().After(best.Began()):
			best = i
		}
	}
	if best == nil && c.Fault == Unknown {
		best = s.worst(e, Cost{Node: c.Node})
	}
	if best != nil {
		return best
	}

	if c.Fault == Unknown {
		// The node is only the victim of an unknown fault. Blame the ring as a whole, which also gets the loss of quorum.
		return s.begin(e, Place{Link: AllLinks}, Unknown, e.Now)
	}
	return s.hostIncident(e, Symptom{Cause: c.Fault, Severity: Critical, Path: Path{A: c.Node, B: c.Node, Link: AllLinks}})
}
