package incident

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// attribute assigns each cost (a token timeout, a lost member or lost quorum) to the incident that caused it. The symptoms of a
// fault can arrive after its cost, so an unexplained cost first waits for an incident, and only then opens one with an unknown
// cause.
func (s *State) attribute(e *Evidence) {
	var wait []Cost
	for _, c := range s.costs {
		if slices.ContainsFunc(s.Open, func(i Incident) bool { return (c.Quorum && i.NoQuorum) || slices.Contains(i.Lost, c.Node) }) {
			continue // already attributed
		}

		if c.token() && c.At.Sub(s.tokenLostAt) < policy.Apart {
			// Corosync's log, its counter and the new ring all report the same token timeout. Count it once.
			continue
		}

		i := s.worst(e, c)
		if s.unexplained(e, c) && e.Now.Sub(c.At) < s.waitOf(c) {
			wait = append(wait, c)
			continue
		}
		if i == nil && c.Node == 0 && !c.Quorum {
			i = s.ofLine()
		}
		if i == nil {
			i = s.outageBeforeBoot(e)
		}
		if i == nil {
			place := Place{Link: AllLinks}
			if c.Node != 0 {
				place.Side = []uint32{c.Node}
			}
			i = s.begin(e, place, Unknown, c.At)
		}
		s.record(e, i, c)
	}
	s.costs = wait
	s.attributeNewRing(e)

	for k := range s.Open {
		s.handOver(e, &s.Open[k])
	}
}

// attributeNewRing counts a new ring with the same members as a token timeout, if a fault explains it and this node has logged none.
// Only the member that times out first logs the timeout, but any member may have to send the notification.
func (s *State) attributeNewRing(e *Evidence) {
	lost := Cost{At: e.Now}
	if !e.Reformed || e.Now.Sub(s.tokenLostAt) < activeFor {
		return
	}

	if i := s.worst(e, lost); i != nil && !s.longUnused(i) {
		s.record(e, i, lost)
	}
}

// outageBeforeBoot returns the entry of an outage that has had no all-clear, if this agent has just started, or else nil. Fenced
// nodes boot one after the other, and the first have no quorum until enough others are back. That must not open a new incident.
func (s *State) outageBeforeBoot(e *Evidence) *Incident {
	const bootsWithin = time.Minute

	entry := s.Open.find(e.Entry)
	justStarted := e.Now.Sub(s.began) <= bootsWithin
	if entry == nil || !justStarted || !entry.Alarm.Lasts() {
		return nil
	}

	return entry
}

// ofLine returns the incident of a persistent fault with a forecast, or nil. Such a fault produces no symptoms, so it is the likely
// cause of a token timeout that nothing else explains.
func (s *State) ofLine() *Incident {
	if k := slices.IndexFunc(s.Open, func(i Incident) bool { return i.Line.Judged() }); k >= 0 {
		return &s.Open[k]
	}

	return nil
}

// token reports whether the cost is a token timeout.
func (c Cost) token() bool { return c.Node == 0 && !c.Quorum && !c.Unsettled }

// handOver moves the lost members and the lost quorum of a repaired incident to another incident whose fault still keeps those
// members out. Otherwise the repaired fault would stay critical, and the recommended action would be to repair it again.
func (s *State) handOver(e *Evidence, from *Incident) {
	repaired := !from.symptomAt.IsZero() && e.Now.Sub(from.symptomAt) >= badFor

	// Nodes that answer again get some time to join by themselves.
	waited := from.onPaths() && e.Now.Sub(instants.Later(from.caused, from.Opened)) >= activeFor
	if (!repaired && !waited) || (len(from.Lost) == 0 && !from.NoQuorum) {
		return
	}

	for k := range s.Open {
		to := &s.Open[k]
		if to == from || !to.shows(e) {
			continue
		}

		blocks := waited && to.blocksMerge(e)
		keepsAway := func(node uint32) bool {
			cutOff := repaired && to.keepsAway(e, node)
			cannotJoin := blocks && !e.isolated(node)

			return e.Absent(node) && (cutOff || cannotJoin)
		}
		for _, node := range from.Lost {
			if keepsAway(node) {
				to.Lost = append(slices.Clip(to.Lost), node)
				to.note(e.Now, EventMemberLost, "it keeps "+e.Name(node)+" out of the ring")
			}
		}
		from.Lost = slices.DeleteFunc(slices.Clone(from.Lost), keepsAway)

		if from.NoQuorum && len(from.Lost) == 0 && len(to.Lost) > 0 {
			from.NoQuorum = false
			to.NoQuorum = true
		}
	}
}

// shows reports whether this node still sees the fault, or the faulty node still reports it. Once a node with a stopped Corosync has
// left the ring, only its own agent sees that fault.
func (i *Incident) shows(e *Evidence) bool {
	admits := func(t PeerIncident) bool {
		return t.own() && t.Cause == i.Cause && i.Place.Has(t.By) && e.Now.Sub(t.LastEvidence) < breakFor
	}

	return e.Now.Sub(i.symptomAt) < breakFor || slices.ContainsFunc(e.Peers, admits)
}

// keepsAway reports whether the incident's fault alone would keep a node out of this node's ring.
func (i *Incident) keepsAway(e *Evidence, node uint32) bool {
	if i.Cause == Corosync {
		return i.Place.Has(node)
	}
	return i.Silent && i.Place.Separates(node, e.Local) && e.Pair(node, e.Local) == PairLost
}

// blocksMerge reports whether the incident is a dead path between a member and a node outside the ring that other nodes do reach.
// Corosync needs all pairs of members to be connected, so the two rings cannot merge.
func (i *Incident) blocksMerge(e *Evidence) bool {
	if i.Cause != Cut || i.Place.Link != AllLinks || e.Now.Sub(i.caused) >= breakFor {
		return false
	}

	for _, outside := range e.Nodes {
		misses := func(member uint32) bool {
			return !e.Absent(member) && i.Place.Separates(member, outside) && e.Pair(member, outside) == PairLost
		}
		if e.Absent(outside) && !e.isolated(outside) && slices.ContainsFunc(e.Nodes, misses) {
			return true
		}
	}
	return false
}

// isolated reports whether no other node is known to get answers from a node.
func (e *Evidence) isolated(node uint32) bool {
	return !slices.ContainsFunc(e.Nodes, func(other uint32) bool { return other != node && e.answers(node, other) })
}

// waitOf returns how long a cost waits for an incident that explains it. A lost member does not wait: it must page at once, and its
// cause has had a whole membership change in which to show. That does not hold for an agent that has just started.
func (s *State) waitOf(c Cost) time.Duration {
	if c.Node != 0 && !s.atStart(c.At) {
		return 0
	}
	return costWaits
}

// record adds a cost to an incident.
func (s *State) record(e *Evidence, i *Incident, c Cost) {
	if overCut := i.inactive && i.Line != nil && !i.fits(i.Line); !overCut {
		// If the incident is an ended cut at the place of a persistent fault, the cost comes from the persistent fault, and must not
		// reactivate the cut.
		i.noteEvidence(e.Now)
	}

	switch {
	case c.Node != 0:
		i.Lost = append(slices.Clip(i.Lost), c.Node)
		i.endanger(e.Now)
		i.note(c.At, EventMemberLost, "the ring lost "+e.Name(c.Node))
	case c.Quorum:
		i.NoQuorum = true
		i.endanger(e.Now)
		i.note(c.At, EventQuorumLost, "this node lost quorum")
	case c.Unsettled:
		i.warnOfSplit(e.Now, "the ring has not formed again")
	default:
		i.TokenLosses++
		s.tokenLostAt = e.Now
		i.see(policy.At(e.Now, s.tokenKind(e, i), policy.Token))
		i.note(c.At, EventTokenLost, "Corosync lost the token")
	}
}

// tokenKind returns the kind of fault that has caused a token timeout. While a partition or its repair changes the membership, the
// partition is the cause, whichever incident gets the cost. Otherwise a harmless lossy link would be rated by that timeout.
func (s *State) tokenKind(e *Evidence, owner *Incident) policy.Kind {
	changesRing := func(i Incident) bool {
		alarms := i.Verdict.Kind == policy.Cut && e.Now.Sub(i.endangered) < activeFor

		return alarms && !s.longUnused(&i)
	}
	if slices.ContainsFunc(s.Open, changesRing) {
		return policy.Cut
	}

	return owner.trouble(e)
}

// worst returns the active incident that best explains a cost, or nil. It prefers an incident at the lost node, then one whose fault
// lasts, then the most severe. Among equals it takes the newest, because the ring had survived the older faults. For the same
// reason, a lost node is attributed to the later of two failed links.
func (s *State) worst(e *Evidence, c Cost) *Incident {
	rank := func(i *Incident) int {
		points := int(max(i.Severity, Warning))
		pastStall := i.Cause == Stall && e.Now.Sub(i.symptomAt) >= badFor
		if c.Node != 0 && i.Place.Has(c.Node) && !pastStall && !i.cannotExplain(e, c.Node) && !s.overtaken(i) {
			points += 20
		}
		if e.Now.Sub(i.LastEvidence) < badFor && !i.Usual(e.Now) {
			points += 10
		}
		if c.token() && (s.longUnused(i) || i.rejoined(e.Now)) {
			// The token does not pass this place, or the partition there is over.
			points -= 15
		}
		if c.Node != 0 && s.besideSplit(e, i) {
			// Another incident partitions the cluster, so this packet loss or latency has not cost the member.
			points -= 25
		}
		if lasting := c.Quorum || c.Unsettled; lasting && e.Now.Sub(i.caused) < breakFor {
			// These costs repeat in every Step and renew LastEvidence themselves. Only a fresh symptom shows that the fault is still
			// there.
			points += 5
		}
		return points
	}

	var worst *Incident
	for k := range s.Open {
		i := &s.Open[k]
		if e.Now.Sub(i.LastEvidence) > activeFor+costWaits || (i.inactive && !i.isIntermittent()) || s.onlySpare(e.Now, i, c) {
			continue
		}
		if worst == nil || cmp.Or(cmp.Compare(rank(i), rank(worst)), i.Began().Compare(worst.Began())) > 0 {
			worst = i
		}
	}
	return worst
}

// onlySpare reports whether an incident is an old fault of one link that cannot explain a lost member or lost quorum. That is so if
// the member is elsewhere and no second link has failed. It is also so just after the agent's start: a booting node is alone at
// first, whichever of its links work.
func (s *State) onlySpare(now time.Time, i *Incident, c Cost) bool {
	if c.token() || i.Place.Link == AllLinks || len(i.Lost) > 0 || i.NoQuorum {
		return false
	}

	elsewhere := c.Node != 0 && !i.Place.Has(c.Node) && s.longUnused(i) && !s.overtaken(i)

	return elsewhere || (s.atStart(now) && i.Opened.Before(s.began))
}

// unexplained reports whether no incident accounts for a cost. A node that left the ring long ago cannot cause a token timeout.
func (s *State) unexplained(e *Evidence, c Cost) bool {
	i := s.worst(e, c)

	return i == nil || (c.token() && len(i.Lost) > 0 && s.longUnused(i))
}

// longUnused reports whether an incident is a dead link that knet stopped using long ago, or is about nodes that have left the ring.
// The token does not travel there, so the incident cannot explain a token timeout.
func (s *State) longUnused(i *Incident) bool {
	const leftAfter = 10 * time.Second

	return i.Cause == Cut && (i.Place.Link != AllLinks || len(i.Lost) > 0) && s.silence(i) >= leftAfter
}

// rejoined reports whether an incident is a network partition that has ended, and whose nodes are members again.
func (i *Incident) rejoined(now time.Time) bool {
	return i.Cause == Cut && !i.Split.IsZero() && len(i.Lost) == 0 && now.Sub(i.caused) >= badFor
}

// cannotExplain reports whether the incident is too minor to explain the loss of a node: one link is down while another still
// reaches the node, or a persistent fault is no worse than usual while nothing reaches the node.
func (i *Incident) cannotExplain(e *Evidence, node uint32) bool {
	if i.Usual(e.Now) {
		return e.Pair(node, e.Local) == PairLost
	}
	return i.Cause == Cut && i.Place.Link != AllLinks && e.Pair(node, e.Local) == PairCarries
}
