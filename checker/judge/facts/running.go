package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe/tcpprobe"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

const (
	// askAfter is how long a node is silent before its management address is probed. Most gaps are over by then, and no page is due
	// yet.
	askAfter = 500 * time.Millisecond

	// answerLasts is how long an answer shows that a node runs. Its probes notice a reset sooner, unless they are stuck.
	answerLasts = 5 * time.Second

	// acrossLasts is how long a bulletin from the management network shows that its node runs. It allows for two lost ones.
	acrossLasts = 2 * time.Second

	// silentAfter is how long nothing has arrived over the management network when a node counts as silent there. A bulletin is
	// due every second. The first page comes after about 2.5 s, and is to name this sign.
	silentAfter = 1500 * time.Millisecond
)

// Unheard returns the peers of which the last Step could not tell whether they are off or cut off.
func (s *State) Unheard() (nodes []uint32) {
	for k := range s.Peers {
		if p := &s.Peers[k]; p.reachability == CutOff || (p.reachability == Silent && p.Gaps.Open >= askAfter) {
			nodes = append(nodes, p.Node)
		}
	}

	return nodes
}

// RunsCutOff reports whether a peer is silent on all links, but answers at its management address. A refusal is no
// answer: routers and firewalls send one in the name of any host, that of Proxmox VE even as a TCP reset.
func RunsCutOff(f *Facts, node uint32) bool {
	p, path := f.Peer(node), f.In.Management[node]
	if p == nil || (p.Reachability != Silent && p.Reachability != CutOff) {
		return false
	}

	// The last answers of a node that has just been fenced are still recent.
	since := p.Since
	for k := range f.Resets {
		if r := &f.Resets[k]; r.Node == node && r.Fenced() {
			since = instants.Later(since, r.At.Add(proxmox.LRMRound))
		}
	}
	knocked := path.State == tcpprobe.Open && path.Answered.After(since) && f.Within(path.Answered, answerLasts)

	return knocked || (HeardAcross(f, p) && p.View.At.After(since))
}

// HeardAcross reports whether the present bulletin of a peer has come over the management network. A bulletin that was on its
// way when the peer fell silent does not count. The peer may be nil.
func HeardAcross(f *Facts, p *Peer) bool {
	if p == nil || p.View == nil {
		return false
	}

	return p.View.ByManagement && f.Ago(p.View.At) <= acrossLasts && p.View.At.Sub(p.Since) >= BulletinLag/2
}

// SilentOnManagement reports whether a peer fell silent on the management network at the same moment as on Corosync's links.
func SilentOnManagement(f *Facts, node uint32) bool {
	p, heard := f.Peer(node), f.In.ManagementPeers[node].Heard
	if p == nil || !p.Out {
		return false
	}

	// If the agent of a failing host dies first, its links count as dead only when knet has noticed it too.
	together := p.Since.Sub(heard) <= EvidenceFor && heard.Sub(p.Since) <= BulletinLag

	return together && f.Ago(heard) > silentAfter && !RunsCutOff(f, node)
}

// seenTogether reports whether the nodes of a far side have each said, since this node lost them, that they reach the others.
func seenTogether(f *Facts, nodes []uint32) bool {
	return !slices.ContainsFunc(nodes, func(node uint32) bool {
		p := f.Peer(node)
		lacks := func(other uint32) bool { return other != node && !answers(p.View, other) }

		return !HeardAcross(f, p) || p.View.At.Sub(p.Since) < lag(p.View) || slices.ContainsFunc(nodes, lacks)
	})
}

// awaitsOtherSide reports whether the quorum of a far side is only predicted, although its bulletins arrive and are about to show it.
func awaitsOtherSide(f *Facts) bool {
	heard := func(n checker.NodeRef) bool { return HeardAcross(f, f.Peer(n.ID)) }

	return f.Split != nil && slices.ContainsFunc(f.Split.Partitions, func(p checker.Partition) bool {
		return p.Apart && p.Basis != checker.BasisObserved && slices.ContainsFunc(p.Nodes, heard)
	})
}

// PredictionIsDoubtful reports whether the predicted loss of quorum of a partition is too uncertain for the record of an outage. When a
// network returns or this node boots, the nodes of the other side are heard one by one, and those not yet heard look like a minority.
func PredictionIsDoubtful(f *Facts, p checker.Partition) bool {
	reportsQuorum := func(v *checker.PeerView) bool {
		return f.Current(v) && v.Quorate && slices.Contains(checker.IDsOf(p.Nodes), v.Node)
	}

	return p.Basis == checker.BasisPredicted && (f.Danger.OthersUnsettled || merging(f) || slices.ContainsFunc(f.Views, reportsQuorum))
}

// HearsOtherSides reports whether the cluster is partitioned, and the bulletins of all nodes on the other sides arrive over the
// management network.
func HearsOtherSides(f *Facts) bool {
	unheard := func(n checker.NodeRef) bool { return !HeardAcross(f, f.Peer(n.ID)) }
	lacksOne := func(p checker.Partition) bool { return slices.ContainsFunc(p.Nodes, unheard) }

	return f.Split != nil && len(f.Split.Partitions) > 1 && !slices.ContainsFunc(f.Split.Partitions[1:], lacksOne)
}
