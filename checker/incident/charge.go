package incident

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/base/instants"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
)

// charge assigns the losses of the ring to the incident that caused them. A cost waits a moment for an incident, and then
// becomes one of its own.
func (s *State) charge(e *Evidence) {
	var wait []Cost
	for _, c := range s.costs {
		if slices.ContainsFunc(s.Open, func(i Incident) bool { return c.Quorum && i.NoQuorum || slices.Contains(i.Lost, c.Node) }) {
			continue // already charged
		}

		i := s.worst(e, c)
		awaitsIncident := s.unexplained(e, c) && e.Now.Sub(c.At) < s.waitOf(c)
		awaitsCount := i != nil && c.token() && i.mayBeLightLoss(e.Now)

		if awaitsIncident || awaitsCount {
			wait = append(wait, c)
			continue
		}
		if i == nil && s.lineAwaitsEndOfCut(e) && (c.token() || c.Unsettled) {
			continue
		}
		if i == nil {
			place := Place{Link: AllLinks}
			if c.Node != 0 {
				place.Side = []uint32{c.Node}
			}
			i = s.begin(e, place, Unknown, c.At)
		}
		s.book(e, i, c)
	}
	s.costs = wait
	s.chargeGaps(e)

	for k := range s.Open {
		s.handOver(e, &s.Open[k])
	}
}

// mayBeLightLoss reports whether an incident has only lost a few probes, and is too new for their share to be known. The token
// may be among the first lost packets, and that share decides whether it pages.
func (i *Incident) mayBeLightLoss(now time.Time) bool {
	cause := i.mostLikely()
	light := i.Loss > 0 && i.Loss <= onset.MostLoss && i.cut.longest < LeastGap
	unweighed := i.Paged.IsZero() && now.Sub(i.Opened) < onset.Placed

	return light && unweighed && (cause == Loss || cause == Knet)
}

// handOver passes the lasting losses of an incident whose fault is repaired to another whose fault keeps them up.
// Otherwise the repaired fault would seem to last.
func (s *State) handOver(e *Evidence, from *Incident) {
	repaired := !from.signed.IsZero() && e.Now.Sub(from.signed) >= badFor

	// Nodes that answer again get some time to join by themselves.
	waited := from.onPaths() && e.Now.Sub(instants.Later(from.caused, from.Opened)) >= activeFor
	if !repaired && !waited || len(from.Lost) == 0 && !from.NoQuorum {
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

// shows reports whether this node still sees the fault, or the faulty node still reports it. After a stopped Corosync has
// left the ring, only its own agent sees that fault.
func (i *Incident) shows(e *Evidence) bool {
	admits := func(t PeerIncident) bool {
		return t.own() && t.Cause == i.Cause && i.Place.Has(t.By) && e.Now.Sub(t.Warned) < breakFor
	}

	return e.Now.Sub(i.signed) < breakFor || slices.ContainsFunc(e.Peers, admits)
}

// keepsAway reports whether the incident's fault alone would keep a node out of this node's ring.
func (i *Incident) keepsAway(e *Evidence, node uint32) bool {
	if i.Cause == Corosync {
		return i.Place.Has(node)
	}
	return i.Silent && i.Place.Separates(node, e.Local) && e.Pair(node, e.Local) == PairLost
}

// blocksMerge reports whether the incident is a dead path between a member and a node outside the ring that others reach.
// The two rings cannot become one, however well all other paths work.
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

// waitOf returns how long a cost waits for the incident that it belongs to. A lost member is paged at once, and its cause
// has had the time of a whole change of the membership to show, unless the agent has just started.
func (s *State) waitOf(c Cost) time.Duration {
	if c.Node != 0 && !s.atStart(c.At) {
		return 0
	}
	return costWaits
}

// book adds a cost to an incident, and decides whether it pages.
func (s *State) book(e *Evidence, i *Incident, c Cost) {
	i.evident(e.Now)

	switch {
	case c.Node != 0:
		i.Lost = append(slices.Clip(i.Lost), c.Node)
		i.Paged = e.Now
		i.note(c.At, EventMemberLost, "the ring lost "+e.Name(c.Node))
	case c.Quorum:
		i.NoQuorum = true
		i.Paged = e.Now
		i.note(c.At, EventQuorumLost, "this node lost quorum")
	case c.Unsettled:
		if !i.Usual(e.Now) && !i.justCured(e.Now) && !i.usualForMember(e.Now) {
			i.Paged = e.Now
			i.noteDanger(c.At, "the ring does not settle")
		}
	default:
		i.TokenLosses++
		s.tokenLostAt = e.Now
		i.note(c.At, EventTokenLost, "Corosync lost the token")
		if len(i.Evidence) == 0 {
			s.Tokens = append(s.Tokens, c.At)
		}
		s.Tokens = slices.DeleteFunc(s.Tokens, func(t time.Time) bool { return e.Now.Sub(t) > lossesIn })

		// A fault that has cost one token will cost the next. A single loss without any known fault can wait.
		expected := i.excused(e) || i.awaitsVerdict(e.Now) || i.Unprobed(e.Now) || i.usualForMember(e.Now)
		if (len(i.Evidence) > 0 || len(s.Tokens) > 1) && !expected {
			i.Paged = e.Now
		}
	}
}

// worst returns the active incident that a cost belongs to: the one about a lost node, else one whose fault lasts, else the
// most severe. Among equals it is the newest, because the ring had lived with the older ones.
func (s *State) worst(e *Evidence, c Cost) *Incident {
	rank := func(i *Incident) int {
		points := int(i.Severity)
		pastStall := i.Cause == Stall && e.Now.Sub(i.signed) >= badFor
		if c.Node != 0 && i.Place.Has(c.Node) && !pastStall && !i.cannotExplain(e, c.Node) {
			points += 20
		}
		if e.Now.Sub(i.Warned) < badFor && !i.Usual(e.Now) {
			points += 10
		}
		if c.token() && (s.longUnused(i) || i.rejoined(e.Now)) {
			points -= 15
		}
		if c.Node != 0 && s.besideSplit(e, i) {
			points -= 25
		}
		if lasting := c.Quorum || c.Unsettled; lasting && e.Now.Sub(i.caused) < breakFor { // Such a cost renews Warned itself.
			points += 5
		}
		return points
	}

	var worst *Incident
	for k := range s.Open {
		i := &s.Open[k]
		if e.Now.Sub(i.Warned) > activeFor+costWaits || i.resting && !i.flickers() {
			continue
		}
		if worst == nil || cmp.Or(cmp.Compare(rank(i), rank(worst)), i.Began().Compare(worst.Began())) > 0 {
			worst = i
		}
	}
	return worst
}

// unexplained reports whether no incident accounts for a cost. A node that left the ring long ago costs no token.
func (s *State) unexplained(e *Evidence, c Cost) bool {
	i := s.worst(e, c)

	return i == nil || c.token() && len(i.Lost) > 0 && s.longUnused(i)
}

// longUnused reports whether an incident is the cut of a link that knet has left long ago, or of nodes that have left the
// ring. The token was not lost there.
func (s *State) longUnused(i *Incident) bool {
	const leftAfter = 10 * time.Second

	return i.Cause == Cut && (i.Place.Link != AllLinks || len(i.Lost) > 0) && s.silence(i) >= leftAfter
}

// rejoined reports whether an incident is a cut that has ended, and whose nodes are members again.
func (i *Incident) rejoined(now time.Time) bool {
	return i.Cause == Cut && i.Alarm.Divided && len(i.Lost) == 0 && now.Sub(i.caused) >= badFor
}

// cannotExplain reports whether the incident is too small for the loss of a node: it is the cut of one link while another still
// reaches that node, or a usual line while nothing does.
func (i *Incident) cannotExplain(e *Evidence, node uint32) bool {
	if i.Usual(e.Now) {
		return e.Pair(node, e.Local) == PairLost
	}
	return i.Cause == Cut && i.Place.Link != AllLinks && e.Pair(node, e.Local) == PairCarries
}

// pageDangers makes the incidents critical that have cost nothing yet, but cannot wait.
func (s *State) pageDangers(e *Evidence) {
	if e.Danger == nil {
		return
	}

	for k := range s.Open {
		i := &s.Open[k]
		ended := e.Now.Sub(i.Warned) >= badFor && !i.Outages.flapping()
		if ended || i.passes(e) || i.explained(e.Now) && i.Place.Link == AllLinks {
			continue
		}
		if why := e.Danger(i, s.Open); why != "" {
			i.Paged = e.Now
			i.noteDanger(e.Now, why)
		}
	}
}

// noteDanger adds a danger to the timeline unless it has that line.
func (i *Incident) noteDanger(at time.Time, what string) {
	if !slices.ContainsFunc(i.Timeline, func(x Event) bool { return x.What == what }) {
		i.note(at, EventDanger, what)
	}
}
