package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file records what a cut has come to, and what it has cost.

const (
	// longestStep is the longest time between two Steps that counts as observed.
	longestStep = 5 * time.Second

	// sameCutWithin is how far apart two agents may date the beginning of one cut.
	sameCutWithin = 5 * time.Second
)

// A relevance says how much an incident has to do with the present cut.
type relevance int

// The relevances, the least first.
const (
	mended     relevance = iota // its fault is repaired
	notPaged                    // its messages wait for working hours, so it cannot tell the result
	insideSide                  // its fault has not kept this side from forming
	acrossCut                   // it lies between the sides
	costlyLoss                  // it has cost members or quorum, but lets some packets pass
	costlyCut                   // it has cost them, and they cannot return by chance
)

func relevanceOf(f *facts, i *Incident) relevance {
	happened := f.split.Happened
	costly := happened && (len(i.Lost) > 0 || i.NoQuorum)

	switch {
	case repaired(f, i), revived(f, i), lossEnded(f, i):
		return mended
	case happened && i.Severity < Critical:
		return notPaged
	case f.split.Transitive && !i.Cause.Own() && spansPlace(f, i) && !cutOfSwitch(i):
		return insideSide
	case costly && i.Cause.Random() && !i.Silent:
		return costlyLoss
	case costly:
		return costlyCut
	}

	return acrossCut
}

// cutOfSwitch reports whether an incident is a cut whose place has nodes of both sides, as behind a switch.
func cutOfSwitch(i *Incident) bool { return i.Cause == incident.Cut && i.Place.Inside }

// dividingIncident returns the incident that tells about the present cut, or nil. Of several, it is the newest one that
// has cost members or quorum, so that one cut has one result.
func dividingIncident(f *facts, open []Incident) (found *Incident) {
	for k := range open {
		i := &open[k]
		if i.Traits().Condition || !lasts(f, i) || !divides(f, i) {
			continue
		}
		if found == nil || explainsCutBetter(f, i, found) {
			found = i
		}
	}

	return found
}

func explainsCutBetter(f *facts, i, other *Incident) bool {
	byRelevance := cmp.Compare(relevanceOf(f, i), relevanceOf(f, other))

	return cmp.Or(byRelevance, i.Began().Compare(other.Began()), cmp.Compare(other.Key, i.Key)) > 0
}

// revived reports whether an incident is about a Corosync that runs again. Its signs and its costs outlast the stop.
func revived(f *facts, i *Incident) bool {
	return i.Cause == incident.Corosync && !slices.ContainsFunc(i.Place.Side, func(node uint32) bool { return !corosyncRuns(f, node) })
}

// outageIncident returns the incident that has cost this ring members or its quorum, if no cut divides the cluster: then
// Corosync has stopped on all nodes that are missing, or this node has never seen them. It returns nil until the ring has decided.
func outageIncident(f *facts, open []Incident) *Incident {
	d := &f.daemon
	undecided := f.ring.forming && !slices.Equal(f.fate.side, d.members) || !d.decided(d.members)
	if f.split != nil || d.members == nil || undecided {
		return nil
	}

	gone := peersWith(f, func(f *facts, p *peer) bool {
		return corosyncStopped(f, p) || p.member == No && p.state.Left == leftCleanly && !corosyncRuns(f, p.node.ID) || neverSeen(f, p)
	})
	if len(gone) == 0 || len(gone)+len(d.members) != len(f.nodes) {
		return nil
	}

	var found *Incident
	for k := range open {
		i := &open[k]
		countsDown := !i.ResetForeseen().IsZero() && !d.quorate()
		booked := len(i.Lost) > 0 || i.NoQuorum || lostBeforeRestart(f, i)
		costly := booked || countsDown || keepsOut(f, i) || costsMemberQuorum(f, i)
		if !i.Traits().Condition && costly && (found == nil || explainsOutageBetter(i, found)) {
			found = i
		}
	}

	return found
}

// explainsOutageBetter prefers a stopped Corosync, and then the older incident. The result and the headline must choose the
// same one, from lists in different orders.
func explainsOutageBetter(i, other *Incident) bool {
	if ofDaemon := i.Cause == incident.Corosync; ofDaemon != (other.Cause == incident.Corosync) {
		return ofDaemon
	}

	return cmp.Or(i.Opened.Compare(other.Opened), cmp.Compare(i.Key, other.Key)) < 0
}

// lostBeforeRestart reports whether an incident is about a Corosync that has been down since before the local one restarted.
// The new daemon has not lost that member.
func lostBeforeRestart(f *facts, i *Incident) bool {
	return i.Cause == incident.Corosync && lasts(f, i) && !revived(f, i) && f.daemon.restarted.After(i.Since)
}

// costsMemberQuorum reports whether an incident without a place is that of another member, which has lost its quorum.
func costsMemberQuorum(f *facts, i *Incident) bool {
	return len(i.Place.Side) == 0 && lasts(f, i) && len(peersWith(f, memberWithoutQuorum)) > 0
}

// neverSeen reports whether a peer is silent, and has not been a member since this node started.
func neverSeen(f *facts, p *peer) bool {
	return p.out && p.member == No && p.state.Left == notLeft && !p.state.seenMember
}

// keepsOut reports whether a critical cut lies between this node and one that it has not seen since it started.
func keepsOut(f *facts, i *Incident) bool {
	behind := func(p *peer) bool { return neverSeen(f, p) && i.Place.Separates(p.node.ID, f.local.ID) }

	return i.Cause == incident.Cut && i.Severity == Critical && lasts(f, i) && slices.ContainsFunc(f.peers, behind)
}

// noteFate makes the fate of this side the result of an incident, unless an open one has it already.
func noteFate(f *facts, i *Incident, open []Incident) {
	s := &f.fate
	has := func(o Incident) bool { return o.Result.Fate == s.fate && !o.Result.At.Before(s.newsAt) }

	if s.fate != "" && s.fate != fateOutside && !slices.ContainsFunc(open, has) {
		r := &i.Result
		r.Fate, r.Side, r.At, r.NewsTo = s.fate, f.refs(s.side), f.now, s.newsTo
	}
}

// shareFate gives the fate of this side to another incident that divides the cluster. Its texts need it; no message is sent for it.
func shareFate(f *facts, i *Incident) {
	r, s := &i.Result, &f.fate
	if !divides(f, i) || s.fate == "" || fateHere(f) != s.fate {
		return
	}

	if r.Fate == "" || len(s.side) < len(r.Side) {
		r.Fate, r.Side = s.fate, f.refs(s.side)
	}
}

// followResult adds this Step to the result of the incident that divides the cluster.
func followResult(f *facts, i *Incident, open []Incident, passed time.Duration) {
	fate, r := fateHere(f), &i.Result
	if fate == "" {
		return
	}
	if fate == f.fate.fate {
		noteFate(f, i, open)
	}

	if passed < 0 || passed > longestStep {
		passed = 0
	}

	switch fate {
	case incident.FateUnsettled:
	case incident.FateForced:
		r.ForcedFor += Seconds(passed)
	default:
		countStopped(f.split, r, passed)
	}

	if fate == incident.FateRuns || fate == incident.FateForced {
		seen := func(p Partition) bool { return p.Apart && p.Quorate && p.Basis == BasisObserved }
		r.BothSeen = r.BothSeen || slices.ContainsFunc(f.split.Partitions[1:], seen)
		r.BothSides = r.BothSides || r.BothSeen
	}
}

// countStopped adds the nodes that have no quorum now.
func countStopped(o *Outcome, r *incident.Result, passed time.Duration) {
	if len(o.Loses) == 0 {
		return
	}

	r.StoppedFor += Seconds(passed)
	for _, p := range o.Partitions {
		if p.Quorate || p.Basis == BasisUnknown {
			continue
		}
		for _, n := range p.Nodes {
			if !slices.Contains(r.Stopped, n) {
				r.Stopped = append(slices.Clip(r.Stopped), n)
				r.Presumed = r.Presumed || p.Basis != BasisObserved
			}
		}
	}
}

// noteOtherSide looks at the nodes that return to a side with forced quorum. Those that have seen the cut begin were
// running, so they had quorum, too, if their votes suffice and they were not known to be divided themselves.
func noteOtherSide(f *facts, i *Incident, open []Incident) {
	r := &i.Result
	if r.ForcedFor == 0 || r.BothSides {
		return
	}

	var ran []uint32
	for _, v := range f.views {
		// A node that was off has the incident from this one, and a node without Corosync had no vote.
		if p := f.peer(v.Node); p == nil || p.state.agentRestarted.After(i.Since) || p.state.stoppedAt.After(i.Since) {
			continue
		}

		for _, theirs := range v.Incidents {
			sawCut := v.At.Add(-theirs.Age).Sub(i.Since).Abs() <= sameCutWithin
			if sawCut && f.current(v) && i.Place.Separates(v.Node, f.local.ID) && !slices.Contains(ran, v.Node) {
				ran = append(ran, v.Node)
			}
		}
	}

	for k := range open {
		ran = slices.DeleteFunc(ran, func(node uint32) bool { return slices.Contains(idsOf(open[k].Result.Stopped), node) })
	}

	r.BothSides = len(ran) > 0 && quorateAsConfigured(f, ran, true)
}

// costOf words what an incident has cost. It is empty if the cluster was never divided.
func costOf(f *facts, i *Incident) []format.Text {
	r := &i.Result
	forced := format.Rough(max(time.Second, r.ForcedFor.Duration()))
	stopped := format.Rough(max(time.Second, r.StoppedFor.Duration()))

	var first format.Text
	switch who := groupOf(f, r.Stopped); {
	case r.BothSides && r.ForcedFor > 0:
		first = format.Textf("both sides%s had quorum for %s: look for guests that ran twice", probably(!r.BothSeen), forced)
	case r.BothSides:
		first = format.Textf("both sides had quorum: look for guests that ran twice")
	case r.ForcedFor > 0:
		first = format.Textf("quorum was forced for %s: if the other side ran, guests may have run twice", forced)
	case len(r.Stopped) == 0, i.Cause.Own(): // The fault of a node itself says more than its missing quorum.
		return nil
	case wereOff(i):
		return []format.Text{format.Textf("%s %s down for %s", who, who.verb("was", "were"), stopped)}
	default:
		first = format.Textf("%s%s had no quorum for %s", who, probably(r.Presumed), stopped)
	}

	if resets := resetCostOf(f, i); !resets.IsZero() {
		return []format.Text{first, resets}
	}

	return []format.Text{first}
}

// wereOff reports whether all nodes that an incident has stopped went down by themselves, before their watchdogs ran out.
func wereOff(i *Incident) bool {
	for _, r := range i.Resets {
		if r.State != incident.ResetOff {
			return false
		}
	}

	return !slices.ContainsFunc(i.Result.Stopped, func(n NodeRef) bool {
		return !slices.ContainsFunc(i.Resets, func(r incident.Reset) bool { return r.Node == n.ID })
	})
}

// resetCostOf says which nodes were reset. It is empty if that is not known.
func resetCostOf(f *facts, i *Incident) format.Text {
	var reset []NodeRef
	presumed := false
	for _, r := range i.Resets {
		node := NodeRef{ID: r.Node, Name: r.Name}
		if r.Fenced() && !slices.Contains(reset, node) {
			reset = append(reset, node)
			presumed = presumed || r.State == incident.ResetPresumed
		}
	}

	doubted := func(n topology.Node) bool { return mayBeFenced(f, n.ID, i.Since) }

	switch {
	case len(reset) > 0:
		return format.Textf("%s%s fenced", namesAnd(reset, "was", "were"), probably(presumed))
	case f.ha != nil && f.ha.Known && !slices.ContainsFunc(f.nodes, doubted):
		return format.TextOf(noneFenced)
	}

	return format.Text{}
}
