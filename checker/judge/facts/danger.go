package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// Only this file decides whether the cluster is in danger. The cluster status, the outage and the hold on notifications about
// recovery all follow from its result.

// Danger is what endangers the cluster now.
type Danger struct {
	outage.Danger

	// Resetting are the nodes whose watchdogs count down, by name.
	Resetting []checker.NodeRef

	// Stopped are the members whose Corosync has been gone for longer than a gap, so that the token is lost at them.
	Stopped []uint32

	// CorosyncGone says that the membership is decided, and that the missing nodes are not cut off: their Corosync is not running,
	// or this node has never seen them.
	CorosyncGone bool

	nearAt time.Time // when quorum or a watchdog was last in question
}

// readDanger derives the present danger. prev is the Danger of the last Step.
func readDanger(f *Facts, prev *Danger) Danger {
	d := Danger{Resetting: resettingNodes(f), Stopped: stoppedMembers(f), CorosyncGone: corosyncGone(f), nearAt: prev.nearAt}
	d.Threats = threats(f, &d, prev)

	o := f.Split
	coming := o != nil && !o.Happened
	d.Decided = d.CorosyncGone || (o != nil && o.Transitive && f.Split.Decided())
	d.Loses = LacksQuorum(f) || (o != nil && slices.Contains(checker.IDsOf(o.Loses), f.Local.ID))
	d.Repaired, d.FaultyLastLink, d.Rebooting = AwaitsRing(f), f.FaultyLastLink, len(f.Rebooting) > 0
	d.OthersUnsettled = awaitsOtherSide(f)
	if slices.ContainsFunc(f.Peers, func(p *Peer) bool { return HeardAcross(f, p) }) {
		d.SettledAt = f.OwnSide.settledAt
	}
	d.HasBackup = len(f.Writes.InUse) > 0 && len(f.Writes.Last) == 0
	d.Settled = f.Daemon.Quorate() && !d.Has(outage.Forced) && !f.Ring.Forming && !coming &&
		!slices.ContainsFunc(f.Peers, func(p *Peer) bool { return unsettles(f, p) })

	// Ring.Unsettled stays true for a minute. Ignore it once the network is healthy, or it would delay the all-clear.
	unstable := f.Ring.Forming || (f.Ring.Unsettled && (len(f.Damage) > 0 || f.FaultyLastLink))
	fence := len(d.Resetting) > 0 || d.Has(outage.Countdown) || d.Has(outage.BadLink)
	if unstable || fence || coming || (o != nil && !o.Transitive) || LacksQuorum(f) {
		d.nearAt = f.Now
	}
	d.Near = f.Within(d.nearAt, policy.ClearAfter)

	return d
}

// threats returns the reasons for an alarm. A threat that continues keeps its start time, so that it is not reported as new. A lost
// member or lost quorum stays a threat until it is back.
func threats(f *Facts, d, prev *Danger) (all []outage.Threat) {
	add := func(kind outage.ThreatKind, node uint32, since time.Time) {
		if before := prev.Find(kind, node); before != nil {
			since = before.Since
		}
		all = append(all, outage.Threat{Kind: kind, Node: node, Since: since})
	}

	if ForcedQuorum(f) {
		add(outage.Forced, 0, f.Now)
	}
	for k := range f.Resets {
		if r := &f.Resets[k].Reset; r.Running() {
			near := !r.At.IsZero() && r.At.Sub(f.Now) <= policy.NearFence
			all = append(all, outage.Threat{Kind: outage.Countdown, Node: r.Node, Since: r.Foreseen, Near: near, Own: faultBehind(f, r) != incident.Unknown})
		}
	}
	if f.Shutdown.FaultAt.Equal(f.Now) || (prev.Has(outage.NoQuorum) && !f.Daemon.Quorate()) {
		add(outage.NoQuorum, 0, f.Shutdown.LostAt)
	}
	away := func(node uint32) bool { return f.Absent(node) && !f.Daemon.NotRunning() }
	for _, p := range f.Peers {
		id := p.Node.ID
		if p.IsLoss() || (prev.Find(outage.Lost, id) != nil && away(id)) {
			add(outage.Lost, id, f.Now)
		} else if fences := FencesOf(f, []checker.NodeRef{f.Ref(id)}); fences != nil && away(id) {
			// The peer was fenced. This node may have rebooted since, and then has not seen the peer leave.
			add(outage.Lost, id, fences[0].At)
		}
	}

	if f.Split != nil && !f.Split.Happened {
		add(outage.CutOff, 0, f.Split.Since)
	}
	for _, node := range d.Stopped {
		add(outage.CutOff, node, f.Peer(node).KnetSince)
	}
	if f.Ring.Stuck {
		add(outage.Stuck, 0, f.Ring.LostSince)
	}
	if len(f.Writes.Endangering()) > 0 {
		add(outage.BadLink, 0, f.Now)
	}

	return all
}

// storedThreats returns the lost members and lost quorum in stored incidents. A restarted agent has not seen those losses happen,
// and would otherwise send an all-clear.
func storedThreats(open []checker.Incident) (all []outage.Threat) {
	for k := range open {
		i := &open[k]
		if i.NoQuorum {
			all = append(all, outage.Threat{Kind: outage.NoQuorum, Since: i.Began()})
		}
		for _, node := range i.Lost {
			all = append(all, outage.Threat{Kind: outage.Lost, Node: node, Since: instants.Later(i.Began(), i.Opened)})
		}
	}

	return all
}

// UnsafeReason returns the most important sign that a node has lost quorum, is about to lose it, or is about to be fenced, or "".
// Not every such sign is a threat that pages: most token timeouts cost no member, and a planned shutdown costs quorum. usual says
// that a known fault has caused the token timeout.
func UnsafeReason(f *Facts, usual bool) checker.ReasonCode {
	resetting := f.Danger.Resetting

	switch {
	case slices.Contains(resetting, checker.NodeRef{Name: f.OwnName}):
		return checker.ReasonReset
	case f.Split != nil:
		// A partition includes the fencing of other nodes.
		return checker.ReasonSplit
	case len(resetting) > 0:
		return checker.ReasonReset
	case LacksQuorum(f):
		return checker.ReasonNoQuorum
	case !f.Ring.LostSince.IsZero() && !usual:
		return checker.ReasonForming
	case len(PeersWith(f, Expelled)) > 0:
		return checker.ReasonLost
	case len(PeersWith(f, MemberWithoutQuorum)) > 0:
		return checker.ReasonNoQuorum
	}

	return ""
}

// unsettles reports whether a peer keeps the ring from counting as settled: the peer is a member without quorum, if only until it
// has synchronized, or its Corosync runs outside the ring.
func unsettles(f *Facts, p *Peer) bool {
	runs := f.Current(p.View) && p.View.Corosync

	return (p.Member == checker.Yes && runs && !p.View.Quorate) || (!p.Lost() && Expelled(f, p))
}

// resettingNodes returns the nodes whose watchdogs count down. A peer whose countdown has expired has been fenced already, and is
// omitted.
func resettingNodes(f *Facts) (nodes []checker.NodeRef) {
	if f.HA == nil {
		return nil
	}

	for i := range f.HA.Nodes {
		n := &f.HA.Nodes[i]
		if n.Counting == checker.Yes && (n.Reset == nil || n.Reset.Latest > 0 || n.Name == f.OwnName) {
			nodes = append(nodes, checker.NodeRef{Name: n.Name})
		}
	}

	return nodes
}

func stoppedMembers(f *Facts) (nodes []uint32) {
	for _, p := range f.Peers {
		if p.Member == checker.Yes && p.Knet == checker.KnetDisconnected && CorosyncStopped(f, p) && f.Ago(p.KnetSince) >= f.CutAfter {
			nodes = append(nodes, p.Node.ID)
		}
	}

	return nodes
}

func corosyncGone(f *Facts) bool {
	d := &f.Daemon
	if f.Split != nil || d.Members == nil || len(d.Members) == len(f.Nodes) {
		return false
	}

	undecided := (f.Ring.Forming && !slices.Equal(f.OwnSide.Side, d.Members)) || !d.Decided(d.Members)
	gone := PeersWith(f, func(f *Facts, p *Peer) bool {
		left := p.Member == checker.No && p.State.Left == LeftCleanly && !CorosyncRuns(f, p.Node.ID)

		return CorosyncStopped(f, p) || left || NeverSeen(f, p)
	})

	return !undecided && len(gone)+len(d.Members) == len(f.Nodes)
}
