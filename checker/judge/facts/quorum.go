package facts

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file answers questions about members, quorum and countdowns that several stages ask.

// PeersWith returns the peers that meet a condition.
func PeersWith(f *Facts, condition func(*Facts, *Peer) bool) (nodes []checker.NodeRef) {
	for _, p := range f.Peers {
		if condition(f, p) {
			nodes = append(nodes, f.Ref(p.Node.ID))
		}
	}

	return nodes
}

// MemberWithoutQuorum reports whether a member of this ring says that it has no quorum. That happens if it lacks the
// vote of the quorum device.
func MemberWithoutQuorum(f *Facts, p *Peer) bool {
	if p.Member != checker.Yes || !f.Current(p.View) || !p.View.Corosync || f.Ring.Young {
		return false
	}

	return !p.View.Quorate && p.View.RingSeq == f.In.Status.RingID.Seq
}

// Expelled reports whether a peer is outside of the membership although it has not left it cleanly: it was lost, its
// Corosync has run for long enough to join, or others see it in danger.
func Expelled(f *Facts, p *Peer) bool {
	wait := JoinWithin
	if p.State.ranOn {
		wait = MaxBulletinAge
	}

	return p.Member == checker.No && (p.Lost() || f.Ago(p.State.outsideSince) > wait || PagedByOthers(f, p))
}

// PagedByOthers reports whether this node cannot hear a peer, while another node has present evidence of a critical fault of that
// peer itself, such as a fencing countdown.
func PagedByOthers(f *Facts, p *Peer) bool {
	about := func(i incident.PeerIncident) bool {
		present := !i.Paged.IsZero() && f.Ago(i.Paged) < MaxBulletinAge && f.Ago(i.LastEvidence) < MaxBulletinAge
		return present && i.Cause.IsLocal() && slices.Equal(i.Named.Side, []uint32{p.Node.ID})
	}

	return p.Out && p.Member == checker.No && slices.ContainsFunc(PeerIncidents(f), about)
}

// FirstToReset returns this node if its watchdog counts down, or else the node that will be fenced first, or nil.
func FirstToReset(f *Facts) (first *checker.HANode) {
	if f.HA == nil {
		return nil
	}

	for k := range f.HA.Nodes {
		switch n := &f.HA.Nodes[k]; {
		case n.Counting != checker.Yes:
		case n.Name == f.OwnName:
			return n
		case first == nil || first.Reset == nil || (n.Reset != nil && n.Reset.Likely < first.Reset.Likely):
			first = n
		}
	}

	return first
}

// JoinWithin is how long a Corosync that has started may take to join the others.
const JoinWithin = 15 * time.Second

// ForcedQuorum reports whether this node has quorum only because somebody has lowered the expected votes. With last_man_standing or
// allow_downscale, votequorum lowers them by itself, so the agent must also have seen the ring without quorum.
func ForcedQuorum(f *Facts) bool {
	d, config := &f.Daemon, &f.Voting
	if !d.Quorate() || d.Members == nil || !d.VotesAgree() {
		return false
	}
	if (config.LastManStanding || config.AllowDownscale) && !d.shortfall.waived {
		return false
	}
	if d.Quorum.Expected >= config.Expected() || QuorateAsConfigured(f, d.Members, deviceVotes(d.Quorum.Votes)) {
		return false
	}

	// While a node is added to the cluster, corosync.conf lists it before the daemon does. The lower expected votes of the daemon
	// are not forced then.
	running := f.In.Status.Runtime.Values
	_, hasFirst := running["nodelist.node.0.nodeid"]
	_, hasLast := running[fmt.Sprintf("nodelist.node.%d.nodeid", len(f.Nodes)-1)]

	return hasLast || !hasFirst
}

// NonMembers returns the configured nodes that are not in this node's ring.
func NonMembers(f *Facts) []checker.NodeRef {
	return PeersWith(f, func(_ *Facts, p *Peer) bool { return p.Member != checker.Yes })
}

// QuorateAsConfigured reports whether some nodes have quorum with the expected votes of corosync.conf.
func QuorateAsConfigured(f *Facts, nodes []uint32, device bool) bool {
	return f.Voting.Outcome(votequorum.History{}, nodes, device).Quorate
}

func LacksQuorum(f *Facts) bool { return f.Daemon.Quorum.Known && !f.Daemon.Quorum.Quorate }

// CorosyncRuns reports whether the Corosync of a node answers: here, according to its agent, or to the knet of a third node.
func CorosyncRuns(f *Facts, node uint32) bool {
	if p := f.Peer(node); p != nil {
		return (f.Current(p.View) && p.View.Corosync) || (p.Out && ReachedFrom(f, checker.IDsOf(AllNodes(f)), node))
	}

	return f.Daemon.Fresh
}

// CorosyncHangs reports whether the Corosync of one of the nodes has not ended, but does not answer.
func CorosyncHangs(f *Facts, nodes []checker.NodeRef) bool {
	return slices.ContainsFunc(nodes, func(n checker.NodeRef) bool {
		if p := f.Peer(n.ID); p != nil {
			return f.Current(p.View) && p.View.Hangs
		}

		return n.ID == f.Local.ID && f.In.Status.Daemon == corosync.DaemonHanging
	})
}

// CutExplains reports whether the repair of the network ends a countdown.
func CutExplains(n *checker.HANode) bool {
	return n.Cause == proxmox.FenceNoQuorum || n.Cause == proxmox.FenceRing || n.Cause == proxmox.FenceRepaired
}

// CountdownsAmong returns those of some nodes whose watchdogs count down, and the time from the first reset to the last.
func CountdownsAmong(f *Facts, nodes []checker.NodeRef) (counting []checker.NodeRef, in *checker.Until) {
	if f.HA == nil {
		return nil, nil
	}

	for _, n := range f.HA.Nodes {
		k := slices.IndexFunc(nodes, func(r checker.NodeRef) bool { return r.Name == n.Name })
		if k < 0 || n.Counting != checker.Yes {
			continue
		}

		counting = append(counting, nodes[k])
		switch u := n.Reset; {
		case u == nil:
		case in == nil:
			in = u
		default:
			in = &checker.Until{Earliest: min(in.Earliest, u.Earliest), Likely: min(in.Likely, u.Likely), Latest: max(in.Latest, u.Latest)}
		}
	}

	return counting, in
}

func AllNodes(f *Facts) []checker.NodeRef {
	nodes := make([]checker.NodeRef, len(f.Nodes))
	for k := range f.Nodes {
		nodes[k] = f.Ref(f.Nodes[k].ID)
	}

	return nodes
}
