package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// Times in which the nodes come to the same incidents.
const (
	// A node without evidence of its own adopts a peer's incident that is adoptAfter old.
	adoptAfter = 5 * time.Second

	// Of two places for one fault, a node accepts the other one at once if that ranks first and explains what it has seen
	// itself. After yieldAfter it drops the first condition, because the peer would have yielded by then if it could.
	// After uniteAfter neither can, and both take the union.
	yieldAfter = 2 * time.Second
	uniteAfter = 4 * time.Second
)

// agree processes the incidents that peers report: newer evidence of the same ones, another place for the same fault,
// and incidents that this node has not seen.
func (s *State) agree(e *Evidence) {
	rivals := map[string][]Place{} // by the key of the incident here

	for _, t := range e.Peers {
		if e.removed(t.Named) || s.onlyCalms(e.Now, t) {
			continue
		}

		key := t.Named.Key()
		if i := s.stalls(); i != nil && t.Cause == Stall && s.Open.find(key) == nil { // Stalls are one fault, wherever they are.
			i.alsoKnownAs(key)
			i.learn(e, t)
			continue
		}
		if i := s.Open.find(key); i != nil {
			if i.onlySharesKey(t) {
				continue
			}
			i.wakeWith(e, t)
			i.learn(e, t)
			if t.Named.Inside && !i.Named.Inside {
				s.move(e, i, t.Named)
			}
			continue
		}

		disputed := false
		for k := range s.Open {
			if i := &s.Open[k]; !i.resting && i.mayBe(e, t) {
				disputed = true
				rivals[i.Key] = append(rivals[i.Key], t.Named)
				if i.Named.contains(t.Named) {
					i.alsoKnownAs(key) // the peer may have sent a message under it
				}
			}
		}

		ripe := t.own() || e.Now.Sub(t.Since) >= adoptAfter
		if !disputed && ripe && !s.over(t) && !s.faded(e.Now, t) {
			i := s.begin(e, t.Named, t.Cause, t.Since)
			i.Warned = t.Warned
			if t.Cause == Cut && !t.Paged.IsZero() { // This node was off. The token that its return costs is not that of a short gap.
				i.gap = max(i.gap, s.began.Sub(t.Since))
			}
			i.learn(e, t)
		}
	}

	s.settle(e, rivals)
}

// own reports whether the incident is a node's report about itself, which is the best evidence.
func (t PeerIncident) own() bool {
	return t.Cause.IsLocal() && slices.Equal(t.Named.Side, []uint32{t.By})
}

// onlySharesKey reports whether a peer's incident is about stalls that did not begin with this fault of the network. The stalls of a
// host have the key of the paths to it.
func (i *Incident) onlySharesKey(t PeerIncident) bool {
	from, _ := Span(i)
	together := t.Since.Sub(instants.Later(from, i.Returned)).Abs() <= 2*timeError

	return t.Cause == Stall && (i.fencedByNetwork() || i.outweighsStalls() && !together)
}

// learn adds what a peer knows about the same incident.
func (i *Incident) learn(e *Evidence, t PeerIncident) {
	if t.own() && t.Warned.After(i.Returned.Add(-timeError)) { // Until it sees the return, the node tells of the last fault.
		i.Evidence[t.Cause] = max(i.Evidence[t.Cause], 1)
		i.weighStop(e.Now, t.Cause)
	}

	if t.Hurts {
		i.heldAt = e.Now
		i.see(policy.At(e.Now, policy.Loss, policy.Hinders))
	}
	if e.after(t.Warned, i.Warned) {
		i.Warned = t.Warned
	}
	if e.after(t.Paged, i.Paged) {
		i.Paged = t.Paged
		i.see(policy.At(t.Paged, policy.Cut, policy.Paged))
	}

	ofLine := !i.yielded.IsZero() && e.after(i.yielded, t.Since)
	ofStalls := t.Cause == Stall && i.Cause != Stall // The first stall of a busy host may be hours old.
	if e.after(i.Since, t.Since) && !ofLine && !ofStalls {
		i.renewed = instants.Later(i.renewed, i.Since)
		i.Since = t.Since
	}
}

// after reports whether t is later than u by more than the delay and rounding of a bulletin. Without that tolerance, times
// would become newer whenever nodes repeat them to each other, and no incident would end.
func (e *Evidence) after(t, u time.Time) bool { return t.Sub(u) > timeError+e.Now.Sub(u)/500 }

// mayBe reports whether a peer's incident with another key may be this one: they began together on the same link, and
// no node has them both.
func (i *Incident) mayBe(e *Evidence, t PeerIncident) bool {
	onPaths := i.onPaths() && !t.Cause.IsLocal() && !t.Named.Host && len(t.Named.Side) > 0
	if !onPaths || !i.Named.meets(t.Named) || !i.beganWith(t.Since, t.Cause != Cut) {
		return false
	}

	has := func(peer uint32, p Place) bool {
		return slices.ContainsFunc(e.Peers, func(o PeerIncident) bool {
			return o.By == peer && o.Named.contains(p) && p.contains(o.Named)
		})
	}
	return !slices.ContainsFunc(e.Peers, func(o PeerIncident) bool { return has(o.By, i.Named) && has(o.By, t.Named) })
}

// over reports whether a peer's incident has already ended here, as when the peer's agent did not run at that time.
// A line that costs tokens has not.
func (s *State) over(t PeerIncident) bool {
	key := t.Named.Key()

	return slices.ContainsFunc(s.Past, func(p Incident) bool {
		overlaps := p.Named.contains(t.Named) || t.Named.contains(p.Named)
		same := overlaps || p.Key == key || slices.Contains(p.Former, key)

		return same && !t.Hurts && t.Since.Before(p.Warned.Add(timeError))
	})
}

// faded reports whether the next Step would drop a peer's incident again. Nodes would pass such a one back and forth for ever.
func (s *State) faded(now time.Time, t PeerIncident) bool {
	return s.rests(now, t.Warned) && t.Paged.IsZero() && !t.Hurts
}

// onlyCalms reports whether a peer's incident has ended here, and is in the last seconds of its calm period there. A new fault
// at the same place must not inherit its cause or its start.
func (s *State) onlyCalms(now time.Time, t PeerIncident) bool {
	return now.Sub(t.Warned) > policy.Calm-timeError && s.over(t)
}

// settle resolves the disputes about the places of incidents. A move can absorb other incidents, so it makes one in a Step.
// Without it, a failed switch would stay one incident for each node that was alone (TestRestartsOfNodes, "fenced cluster").
func (s *State) settle(e *Evidence, rivals map[string][]Place) {
	for k := range s.Open {
		i := &s.Open[k]
		if len(rivals[i.Key]) == 0 {
			i.disputed = time.Time{}
		} else if i.disputed.IsZero() {
			i.disputed = e.Now
		}
	}

	for k := range s.Open {
		i := &s.Open[k]
		if place, ok := i.concede(e.Now, rivals[i.Key]); ok {
			i.disputed = time.Time{}
			s.extend(e, i, place, nil)
			return
		}
	}
}

// concede returns the place that an incident takes now for the sake of agreement, or false if it keeps its own.
func (i *Incident) concede(now time.Time, rivals []Place) (Place, bool) {
	lasted := now.Sub(i.disputed)
	seen := i.seenPaths()

	union := i.Named
	for _, p := range rivals {
		peerStays := lasted >= yieldAfter && len(seen) > 0
		if p.crossesAll(seen) && (p.before(i.Named) || peerStays) {
			return p, true
		}
		union = union.union(p)
	}

	return union, lasted >= uniteAfter && union.Key() != i.Key
}
