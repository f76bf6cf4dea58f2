package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

const (
	// A node without evidence of its own adopts a peer's incident once that incident is adoptAfter old.
	adoptAfter = 5 * time.Second

	// If a peer has another place for the same fault, a node accepts that place at once if it ranks first and explains the node's
	// own bad paths. After yieldAfter the rank no longer matters, because the peer would have given way by then if it could. After
	// uniteAfter neither place explains everything, and both nodes take the union.
	yieldAfter = 2 * time.Second
	uniteAfter = 4 * time.Second
)

// agree merges the incidents in the peers' bulletins into the State, so that all nodes arrive at the same keys without a leader. A
// peer's incident is either one that is open here, the same fault under another place, or a fault that this node has not seen.
func (s *State) agree(e *Evidence) {
	rivals := map[string][]Place{} // by the key of the incident here

	for _, t := range e.Peers {
		if e.removed(t.Named) || s.onlyOpenAtPeer(e.Now, t) {
			continue
		}

		key := t.Named.Key()
		if i := s.stalls(); i != nil && t.Cause == Stall && s.Open.find(key) == nil {
			// Stalls on several hosts count as one fault, whichever hosts the peer names: see joinStalls.
			i.alsoKnownAs(key)
			i.learn(e, t)
			continue
		}
		if i := s.Open.find(key); i != nil {
			if i.onlySharesKey(t) {
				continue
			}
			i.reactivateFromPeer(e, t)
			i.learn(e, t)
			if t.Named.Inside && !i.Named.Inside {
				// The peer has seen that the paths within the place are bad too, as behind a failed switch.
				s.move(e, i, t.Named)
			}
			continue
		}

		// The peer may have located one of this node's faults differently. Adopting its incident would then report one fault twice.
		disputed := false
		for k := range s.Open {
			if i := &s.Open[k]; !i.inactive && i.mayBe(e, t) {
				disputed = true
				rivals[i.Key] = append(rivals[i.Key], t.Named)
				if i.Named.contains(t.Named) {
					// The peer may already have sent a notification under its key.
					i.alsoKnownAs(key)
				}
			}
		}

		oldEnough := t.own() || e.Now.Sub(t.Since) >= adoptAfter
		if !disputed && oldEnough && !s.over(t) && !s.faded(e.Now, t) {
			i := s.begin(e, t.Named, t.Cause, t.Since)
			i.LastEvidence = t.LastEvidence
			if t.Cause == Cut && !t.Paged.IsZero() {
				// This node was off during the partition, and has measured no gap. Count the time until its start as the gap, or the
				// token timeout that its return causes would be blamed on short, recurring gaps.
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

// onlySharesKey reports whether a peer's incident is about stalls that have nothing to do with this network fault. The stalls of a
// host have the same key as a fault of the paths to that host, and would otherwise replace its cause.
func (i *Incident) onlySharesKey(t PeerIncident) bool {
	from, _ := Span(i)
	together := t.Since.Sub(instants.Later(from, i.Returned)).Abs() <= 2*timeError

	return t.Cause == Stall && (i.fencedByNetwork() || (i.outweighsStalls() && !together))
}

// learn adds what a peer knows about the same incident.
func (i *Incident) learn(e *Evidence, t PeerIncident) {
	if t.own() && t.LastEvidence.After(i.Returned.Add(-timeError)) {
		// A node knows best what is wrong with itself. But until it notices that the fault has returned, its bulletin still
		// describes the previous fault, which must not count.
		i.Evidence[t.Cause] = max(i.Evidence[t.Cause], 1)
		i.weighStop(e.Now, t.Cause)
	}

	if t.CausesTokenTimeouts {
		// Each node analyzes only its own measurements. Keep the incident open here too, so that the nodes agree on its level.
		i.costlyAtPeer = e.Now
		i.see(policy.At(e.Now, policy.Loss, policy.Hinders))
	}
	if e.after(t.LastEvidence, i.LastEvidence) {
		i.LastEvidence = t.LastEvidence
	}
	if e.after(t.Paged, i.Paged) {
		i.Paged = t.Paged
		i.see(policy.At(t.Paged, policy.Cut, policy.Paged))
	}

	// Adopt the peer's earlier start, unless that is the start of another fault with the same key: the persistent fault that a cut
	// has replaced here, or the stalls of a busy host, which may be hours old.
	ofLine := !i.replacedLineAt.IsZero() && e.after(i.replacedLineAt, t.Since)
	ofStalls := t.Cause == Stall && i.Cause != Stall
	if e.after(i.Since, t.Since) && !ofLine && !ofStalls {
		i.renewed = instants.Later(i.renewed, i.Since)
		i.Since = t.Since
	}
}

// after reports whether t is later than u by more than the delay and rounding of a bulletin. Without that tolerance, times
// would become newer whenever nodes repeat them to each other, and no incident would end.
func (e *Evidence) after(t, u time.Time) bool { return t.Sub(u) > timeError+e.Now.Sub(u)/500 }

// mayBe reports whether a peer's incident with another key may be the same fault as this incident: both began together on the same
// link, and no peer reports them as two incidents.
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

// over reports whether a peer's incident has already ended here, as when the peer's agent was not running at that time. A persistent
// fault that the peer still finds to cause token timeouts does not count as ended.
func (s *State) over(t PeerIncident) bool {
	key := t.Named.Key()

	return slices.ContainsFunc(s.Past, func(p Incident) bool {
		overlaps := p.Named.contains(t.Named) || t.Named.contains(p.Named)
		same := overlaps || p.Key == key || slices.Contains(p.Former, key)

		return same && !t.CausesTokenTimeouts && t.Since.Before(p.LastEvidence.Add(timeError))
	})
}

// faded reports whether the evidence of a peer's incident is so old that the next Step would drop the incident again. If nodes
// adopted such an incident, they would pass it back and forth forever.
func (s *State) faded(now time.Time, t PeerIncident) bool {
	return s.isStale(now, t.LastEvidence) && t.Paged.IsZero() && !t.CausesTokenTimeouts
}

// onlyOpenAtPeer reports whether a peer's incident has ended here, and is in the last seconds of its recovery period at the peer. A
// new fault at the same place must not inherit its cause or its start.
func (s *State) onlyOpenAtPeer(now time.Time, t PeerIncident) bool {
	return now.Sub(t.LastEvidence) > policy.MinRecoveryPeriod-timeError && s.over(t)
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
