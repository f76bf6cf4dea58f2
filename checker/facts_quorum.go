package checker

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file answers questions about members, quorum and countdowns that several stages ask.

// peersWith returns the peers that meet a condition.
func peersWith(f *facts, condition func(*facts, *peer) bool) (nodes []NodeRef) {
	for _, p := range f.peers {
		if condition(f, p) {
			nodes = append(nodes, f.ref(p.node.ID))
		}
	}

	return nodes
}

// memberWithoutQuorum reports whether a member of this ring says that it has no quorum. That happens if it lacks the
// vote of the quorum device.
func memberWithoutQuorum(f *facts, p *peer) bool {
	if p.member != Yes || !f.current(p.view) || !p.view.Corosync || f.ring.young {
		return false
	}

	return !p.view.Quorate && p.view.RingSeq == f.in.Status.RingID.Seq
}

// expelled reports whether a peer is outside of the membership although it has not left it cleanly: it was lost, its
// Corosync has run for long enough to join, or others see it in danger.
func expelled(f *facts, p *peer) bool {
	wait := joinWithin
	if p.state.ranOn {
		wait = viewFresh
	}

	return p.member == No && (p.lost() || f.ago(p.state.outsideSince) > wait || pagedByOthers(f, p))
}

// pagedByOthers reports whether this node cannot hear a peer, and another has present evidence of a critical fault of
// that peer itself, such as its countdown.
func pagedByOthers(f *facts, p *peer) bool {
	about := func(i incident.PeerIncident) bool {
		present := !i.Paged.IsZero() && f.ago(i.Paged) < viewFresh && f.ago(i.Warned) < viewFresh
		return present && i.Cause.Own() && slices.Equal(i.Named.Side, []uint32{p.node.ID})
	}

	return p.out && p.member == No && slices.ContainsFunc(peerIncidents(f), about)
}

// firstToReset returns this node if its watchdog counts down, or else the node that resets first, or nil.
func firstToReset(f *facts) (first *HANode) {
	if f.ha == nil {
		return nil
	}

	for k := range f.ha.Nodes {
		switch n := &f.ha.Nodes[k]; {
		case n.Counting != Yes:
		case n.Name == f.ownName:
			return n
		case first == nil || first.Reset == nil || n.Reset != nil && n.Reset.Likely < first.Reset.Likely:
			first = n
		}
	}

	return first
}

// joinWithin is how long a Corosync that has started may take to join the others.
const joinWithin = 15 * time.Second

// forcedQuorum reports whether this node has quorum only because somebody has lowered the expected votes. Where
// votequorum lowers them by itself, the agent must have seen the ring without quorum.
func forcedQuorum(f *facts) bool {
	d, config := &f.daemon, &f.voting
	if !d.quorate() || d.members == nil || !d.votesAgree() {
		return false
	}
	if (config.LastManStanding || config.AllowDownscale) && !d.shortfall.waived {
		return false
	}
	if d.quorum.Expected >= config.Expected() || quorateAsConfigured(f, d.members, deviceVotes(d.quorum.Votes)) {
		return false
	}

	// While a node joins the cluster, corosync.conf has it before the daemon does.
	running := f.in.Status.Runtime.Values
	_, hasFirst := running["nodelist.node.0.nodeid"]
	_, hasLast := running[fmt.Sprintf("nodelist.node.%d.nodeid", len(f.nodes)-1)]

	return hasLast || !hasFirst
}

// nonMembers returns the configured nodes that are not in this node's ring.
func nonMembers(f *facts) []NodeRef {
	return peersWith(f, func(_ *facts, p *peer) bool { return p.member != Yes })
}

// quorateAsConfigured reports whether some nodes have quorum with the expected votes of corosync.conf.
func quorateAsConfigured(f *facts, nodes []uint32, device bool) bool {
	return f.voting.Outcome(votequorum.History{}, nodes, device).Quorate
}

func lacksQuorum(f *facts) bool { return f.daemon.quorum.Known && !f.daemon.quorum.Quorate }

// corosyncRuns reports whether the Corosync of a node answers: here, according to its agent, or to the knet of a third node.
func corosyncRuns(f *facts, node uint32) bool {
	if p := f.peer(node); p != nil {
		return f.current(p.view) && p.view.Corosync || p.out && reachedFrom(f, idsOf(allNodes(f)), node)
	}

	return f.daemon.fresh
}

// corosyncHangs reports whether the Corosync of one of the nodes has not ended, but does not answer.
func corosyncHangs(f *facts, nodes []NodeRef) bool {
	return slices.ContainsFunc(nodes, func(n NodeRef) bool {
		if p := f.peer(n.ID); p != nil {
			return f.current(p.view) && p.view.Hangs
		}

		return n.ID == f.local.ID && f.in.Status.Daemon == corosync.DaemonHanging
	})
}

// cutExplains reports whether the repair of the network ends a countdown.
func cutExplains(n *HANode) bool {
	return n.Cause == proxmox.FenceNoQuorum || n.Cause == proxmox.FenceRing || n.Cause == proxmox.FenceRepaired
}

// countingAmong returns those of some nodes whose watchdogs count down, and the time from the first reset to the last.
func countingAmong(f *facts, nodes []NodeRef) (counting []NodeRef, in *Until) {
	if f.ha == nil {
		return nil, nil
	}

	for _, n := range f.ha.Nodes {
		k := slices.IndexFunc(nodes, func(r NodeRef) bool { return r.Name == n.Name })
		if k < 0 || n.Counting != Yes {
			continue
		}

		counting = append(counting, nodes[k])
		switch u := n.Reset; {
		case u == nil:
		case in == nil:
			in = u
		default:
			in = &Until{Earliest: min(in.Earliest, u.Earliest), Likely: min(in.Likely, u.Likely), Latest: max(in.Latest, u.Latest)}
		}
	}

	return counting, in
}

func allNodes(f *facts) []NodeRef {
	nodes := make([]NodeRef, len(f.nodes))
	for k := range f.nodes {
		nodes[k] = f.ref(f.nodes[k].ID)
	}

	return nodes
}
