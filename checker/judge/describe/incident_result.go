package describe

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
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

func relevanceOf(f *facts.Facts, i *checker.Incident) relevance {
	happened := f.Split.Happened
	costly := happened && (len(i.Lost) > 0 || i.NoQuorum)

	switch {
	case repaired(f, i), Revived(f, i), facts.LossEnded(f, i):
		return mended
	case happened && i.Severity < checker.Critical:
		return notPaged
	case f.Split.Transitive && !i.Cause.IsLocal() && spansPlace(f, i) && !cutOfSwitch(i):
		return insideSide
	case costly && i.Cause.IsLossOrDelay() && !i.Silent:
		return costlyLoss
	case costly:
		return costlyCut
	}

	return acrossCut
}

// cutOfSwitch reports whether an incident is a cut whose place has nodes of both sides, as behind a switch.
func cutOfSwitch(i *checker.Incident) bool { return i.Cause == incident.Cut && i.Place.Inside }

// DividingIncident returns the incident that tells about the present cut, or nil. Of several, it is the newest one that
// has cost members or quorum, so that one cut has one result.
func DividingIncident(f *facts.Facts, open []checker.Incident) (found *checker.Incident) {
	for k := range open {
		i := &open[k]
		if i.Traits().Condition || !facts.FaultLasts(f, i) || !Divides(f, i) {
			continue
		}
		if found == nil || explainsCutBetter(f, i, found) {
			found = i
		}
	}

	return found
}

func explainsCutBetter(f *facts.Facts, i, other *checker.Incident) bool {
	byRelevance := cmp.Compare(relevanceOf(f, i), relevanceOf(f, other))

	return cmp.Or(byRelevance, i.Began().Compare(other.Began()), cmp.Compare(other.Key, i.Key)) > 0
}

// Revived reports whether an incident is about a Corosync that runs again. Its symptoms and its costs outlast the stop.
func Revived(f *facts.Facts, i *checker.Incident) bool {
	return i.Cause == incident.Corosync && !slices.ContainsFunc(i.Place.Side, func(node uint32) bool { return !facts.CorosyncRuns(f, node) })
}

// OutageIncident returns the incident that has cost this ring members or its quorum, if no cut divides the cluster: then
// Corosync has stopped on all nodes that are missing, or this node has never seen them. It returns nil until the ring has decided.
func OutageIncident(f *facts.Facts, open []checker.Incident) *checker.Incident {
	d := &f.Daemon
	undecided := f.Ring.Forming && !slices.Equal(f.OwnSide.Side, d.Members) || !d.Decided(d.Members)
	if f.Split != nil || d.Members == nil || undecided {
		return nil
	}

	gone := facts.PeersWith(f, func(f *facts.Facts, p *facts.Peer) bool {
		return facts.CorosyncStopped(f, p) || p.Member == checker.No && p.State.Left == facts.LeftCleanly && !facts.CorosyncRuns(f, p.Node.ID) || NeverSeen(f, p)
	})
	if len(gone) == 0 || len(gone)+len(d.Members) != len(f.Nodes) {
		return nil
	}

	var found *checker.Incident
	for k := range open {
		i := &open[k]
		countsDown := !i.ResetForeseen().IsZero() && !d.Quorate()
		recorded := len(i.Lost) > 0 || i.NoQuorum || lostBeforeRestart(f, i)
		costly := recorded || countsDown || keepsOut(f, i) || costsMemberQuorum(f, i)
		if !i.Traits().Condition && costly && (found == nil || explainsOutageBetter(i, found)) {
			found = i
		}
	}

	return found
}

// explainsOutageBetter prefers a stopped Corosync, and then the older incident. The result and the headline must choose the
// same one, from lists in different orders.
func explainsOutageBetter(i, other *checker.Incident) bool {
	if ofDaemon := i.Cause == incident.Corosync; ofDaemon != (other.Cause == incident.Corosync) {
		return ofDaemon
	}

	return cmp.Or(i.Opened.Compare(other.Opened), cmp.Compare(i.Key, other.Key)) < 0
}

// lostBeforeRestart reports whether an incident is about a Corosync that has been down since before the local one restarted.
// The new daemon has not lost that member.
func lostBeforeRestart(f *facts.Facts, i *checker.Incident) bool {
	return i.Cause == incident.Corosync && facts.FaultLasts(f, i) && !Revived(f, i) && f.Daemon.Restarted.After(i.Since)
}

// costsMemberQuorum reports whether an incident without a place is that of another member, which has lost its quorum.
func costsMemberQuorum(f *facts.Facts, i *checker.Incident) bool {
	return len(i.Place.Side) == 0 && facts.FaultLasts(f, i) && len(facts.PeersWith(f, facts.MemberWithoutQuorum)) > 0
}

// NeverSeen reports whether a peer is silent, and has not been a member since this node started.
func NeverSeen(f *facts.Facts, p *facts.Peer) bool {
	return p.Out && p.Member == checker.No && p.State.Left == facts.NotLeft && !p.State.SeenMember
}

// keepsOut reports whether a critical cut lies between this node and one that it has not seen since it started.
func keepsOut(f *facts.Facts, i *checker.Incident) bool {
	behind := func(p *facts.Peer) bool { return NeverSeen(f, p) && i.Place.Separates(p.Node.ID, f.Local.ID) }

	return i.Cause == incident.Cut && i.Severity == checker.Critical && facts.FaultLasts(f, i) && slices.ContainsFunc(f.Peers, behind)
}

// noteSideResult copies the quorum result of this node's side to an incident, unless an open one has it already.
func noteSideResult(f *facts.Facts, i *checker.Incident, open []checker.Incident) {
	s := &f.OwnSide
	has := func(o checker.Incident) bool { return o.Result.Fate == s.Result && !o.Result.At.Before(s.NewsAt) }

	if s.Result != "" && s.Result != facts.ResultOutside && !slices.ContainsFunc(open, has) {
		r := &i.Result
		r.Fate, r.Side, r.At, r.NewsTo = s.Result, f.Refs(s.Side), f.Now, s.NewsTo
	}
}

// shareSideResult gives the result of this side to another incident that divides the cluster. Its texts need it; no message is sent for it.
func shareSideResult(f *facts.Facts, i *checker.Incident) {
	r, s := &i.Result, &f.OwnSide
	if !Divides(f, i) || s.Result == "" || facts.ResultOfCut(f) != s.Result {
		return
	}

	if r.Fate == "" || len(s.Side) < len(r.Side) {
		r.Fate, r.Side = s.Result, f.Refs(s.Side)
	}
}

// followResult adds this Step to the result of the incident that divides the cluster.
func followResult(f *facts.Facts, i *checker.Incident, open []checker.Incident, passed time.Duration) {
	result, r := facts.ResultOfCut(f), &i.Result
	if result == "" {
		return
	}
	if result == f.OwnSide.Result {
		noteSideResult(f, i, open)
	}

	if passed < 0 || passed > longestStep {
		passed = 0
	}

	switch result {
	case incident.ResultUnsettled:
	case incident.ResultForced:
		r.ForcedFor += checker.Seconds(passed)
	default:
		countStopped(f.Split, r, passed)
	}

	if result == incident.ResultRuns || result == incident.ResultForced {
		seen := func(p checker.Partition) bool { return p.Apart && p.Quorate && p.Basis == checker.BasisObserved }
		r.BothSeen = r.BothSeen || slices.ContainsFunc(f.Split.Partitions[1:], seen)
		r.BothSides = r.BothSides || r.BothSeen
	}
}

// countStopped adds the nodes that have no quorum now.
func countStopped(o *checker.Outcome, r *incident.Result, passed time.Duration) {
	if len(o.Loses) == 0 {
		return
	}

	r.StoppedFor += checker.Seconds(passed)
	for _, p := range o.Partitions {
		if p.Quorate || p.Basis == checker.BasisUnknown {
			continue
		}
		for _, n := range p.Nodes {
			if !slices.Contains(r.Stopped, n) {
				r.Stopped = append(slices.Clip(r.Stopped), n)
				r.Presumed = r.Presumed || p.Basis != checker.BasisObserved
			}
		}
	}
}

// noteOtherSide looks at the nodes that return to a side with forced quorum. Those that have seen the cut begin were
// running, so they had quorum, too, if their votes suffice and they were not known to be divided themselves.
func noteOtherSide(f *facts.Facts, i *checker.Incident, open []checker.Incident) {
	r := &i.Result
	if r.ForcedFor == 0 || r.BothSides {
		return
	}

	var ran []uint32
	for _, v := range f.Views {
		// A node that was off has the incident from this one, and a node without Corosync had no vote.
		if p := f.Peer(v.Node); p == nil || p.State.AgentRestarted.After(i.Since) || p.State.StoppedAt.After(i.Since) {
			continue
		}

		for _, theirs := range v.Incidents {
			sawCut := v.At.Add(-theirs.Age).Sub(i.Since).Abs() <= sameCutWithin
			if sawCut && f.Current(v) && i.Place.Separates(v.Node, f.Local.ID) && !slices.Contains(ran, v.Node) {
				ran = append(ran, v.Node)
			}
		}
	}

	for k := range open {
		ran = slices.DeleteFunc(ran, func(node uint32) bool { return slices.Contains(checker.IDsOf(open[k].Result.Stopped), node) })
	}

	r.BothSides = len(ran) > 0 && facts.QuorateAsConfigured(f, ran, true)
}

// costOf words what an incident has cost. It is empty if the cluster was never divided.
func costOf(f *facts.Facts, i *checker.Incident) []format.Text {
	r := &i.Result
	forced := format.Rough(max(time.Second, r.ForcedFor.Duration()))
	stopped := format.Rough(max(time.Second, r.StoppedFor.Duration()))

	var first format.Text
	switch who := facts.GroupOf(f, r.Stopped); {
	case r.BothSides && r.ForcedFor > 0:
		first = format.Textf("both sides%s had quorum for %s: look for guests that ran twice", checker.HedgeWord(!r.BothSeen), forced)
	case r.BothSides:
		first = format.Textf("both sides had quorum: look for guests that ran twice")
	case r.ForcedFor > 0:
		first = format.Textf("quorum was forced for %s: if the other side ran, guests may have run twice", forced)
	case len(r.Stopped) == 0, i.Cause.IsLocal(): // The fault of a node itself says more than its missing quorum.
		return nil
	case wereOff(i):
		return []format.Text{format.Textf("%s %s down for %s", who, who.Verb("was", "were"), stopped)}
	default:
		first = format.Textf("%s%s had no quorum for %s", who, checker.HedgeWord(r.Presumed), stopped)
	}

	if resets := resetCostOf(f, i); !resets.IsZero() {
		return []format.Text{first, resets}
	}

	return []format.Text{first}
}

// wereOff reports whether all nodes that an incident has stopped went down by themselves, before their watchdogs ran out.
func wereOff(i *checker.Incident) bool {
	for _, r := range i.Resets {
		if r.State != incident.ResetOff {
			return false
		}
	}

	return !slices.ContainsFunc(i.Result.Stopped, func(n checker.NodeRef) bool {
		return !slices.ContainsFunc(i.Resets, func(r incident.Reset) bool { return r.Node == n.ID })
	})
}

// resetCostOf says which nodes were reset. It is empty if that is not known.
func resetCostOf(f *facts.Facts, i *checker.Incident) format.Text {
	var reset []checker.NodeRef
	presumed := false
	for _, r := range i.Resets {
		node := checker.NodeRef{ID: r.Node, Name: r.Name}
		if r.Fenced() && !slices.Contains(reset, node) {
			reset = append(reset, node)
			presumed = presumed || r.State == incident.ResetPresumed
		}
	}

	doubted := func(n topology.Node) bool { return mayBeFenced(f, n.ID, i.Since) }

	switch {
	case len(reset) > 0:
		return format.Textf("%s%s fenced", facts.NamesWithVerb(reset, "was", "were"), checker.HedgeWord(presumed))
	case f.HA != nil && f.HA.Known && !slices.ContainsFunc(f.Nodes, doubted):
		return format.TextOf("no node was fenced")
	}

	return format.Text{}
}
