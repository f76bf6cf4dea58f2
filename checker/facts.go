package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
)

// facts is what holds at one instant. The readers make it, and after them nothing changes it or what it points to.
// It has no way to the last State: if a rule needs to know that something has changed, a reader says so in a field.
type facts struct {
	in *Input

	instant
	roster
	timing

	// clustered says that the nodes run Corosync. Without it, the limits are those of the default token timeout.
	clustered bool

	// inFault is true if a critical incident was open in the last Step.
	inFault bool

	// standalone says that this host could run Corosync, but is in no cluster.
	standalone bool

	// ownName is the name of this node in Proxmox VE.
	ownName string

	// views has the newest bulletin of each peer, by node. Not all of them are current.
	views []*PeerView

	// virtual is the margin from the virtual token. If it is nil, noVirtual may have the reason.
	virtual   *Margin
	noVirtual string

	// This host.
	worstPause time.Duration // The longest stall in the last ten minutes.
	drops      []dropState
	daemon     localDaemon
	ring       localRing

	// The network. Paths are sorted by node and link, and peers by node.
	paths        []*path
	peers        []*peer
	routeChanges []incident.Change
	cuts         cuts
	survey       *incident.Survey // It is nil until the first one is made.
	flaps        []flap
	grades       []grade
	damage       damage

	// device is nil if the cluster has no quorum device. deviceStates has the order of its nodes.
	device       *Device
	deviceStates []deviceState

	// voting has the configured rules of votequorum, with the present results of the heuristics.
	voting votequorum.Config

	// split is the effect of the present faults. It is nil if the membership is not in question.
	split *Outcome

	// deadPairs are members without a working link between them, whom other members reach.
	deadPairs []pair

	// repair follows the end of a cut.
	repair repairState

	// shutdown says whether a loss of quorum counts as a fault. Until readShutdown has run, it is that of the last Step.
	shutdown shutdownState

	// fate is what became of this node's side when it last settled.
	fate fateState

	// The hardware of the nodes.
	machines []Machine
	disks    []NodeDisk
	statuses nodeStatuses

	// The HA of Proxmox VE.
	watchdogs
	resets []resetState
	health haHealth

	// noSpareSince is zero unless the cluster lacks a spare vote that it should have.
	noSpareSince time.Time

	// protection says for how long HA has been disarmed, and agents have been away.
	protection protection

	// standing has the costs of the next failures.
	standing standingState
}

// peer returns the peer with that id, or nil.
func (f *facts) peer(node uint32) *peer {
	i, found := slices.BinarySearchFunc(f.peers, node, func(p *peer, id uint32) int { return cmp.Compare(p.node.ID, id) })
	if !found {
		return nil
	}
	return f.peers[i]
}

// peerNamed returns the peer of that name, or nil.
func (f *facts) peerNamed(name string) *peer {
	for _, p := range f.peers {
		if p.node.Name == name {
			return p
		}
	}
	return nil
}

// nodeID returns the id of a node of the cluster, or 0.
func (f *facts) nodeID(name string) uint32 {
	if p := f.peerNamed(name); p != nil {
		return p.node.ID
	}
	if name == f.local.Name || name == f.ownName {
		return f.local.ID
	}
	return 0
}

// peerPaths yields every path to a peer, with that peer.
func (f *facts) peerPaths(yield func(*peer, *path) bool) {
	for _, peer := range f.peers {
		for _, path := range peer.paths {
			if !yield(peer, path) {
				return
			}
		}
	}
}

// departed reports whether a node has left the membership cleanly or has not joined it yet, so that its silence is
// expected.
func (f *facts) departed(node uint32) bool {
	p := f.peer(node)
	if p == nil {
		return false
	}

	// When a node boots, its agent starts before its Corosync.
	booting := f.daemon.runningAt.IsZero() && f.daemon.notRunning()
	failed := p.lostEarlier || p.seemsLost(f) || p.cutOffNow() && p.state.seenMember
	neverJoined := p.state.Left == notLeft && (p.member == No || booting) && !failed

	// Without its own Corosync, this node learns of a departure only from the goodbye of the agent.
	saidGoodbye := f.daemon.notRunning() && p.leaving()

	return p.state.Left == leftCleanly || neverJoined || saidGoodbye
}

// cutOf returns the present cut that a node is part of, or nil.
func (f *facts) cutOf(node uint32) *cut {
	if p := f.peer(node); p != nil && p.state.InCut {
		return f.cuts.numbered(p.state.CutID)
	}
	return nil
}

// cutOff reports whether a peer is part of a cut that has outlasted the token timeout. Until then its silence is a gap.
func (f *facts) cutOff(p *peer) bool {
	c := f.cutOf(p.node.ID)

	return c != nil && c.state.Outlasted
}

// reachesDevice reports whether a node can get the vote of the quorum device now. It is Unknown without a device.
func (f *facts) reachesDevice(node uint32) Tri { return f.device.Node(node).Reaches }

// reachedDeviceSince reports whether a node reaches the device, with evidence from after t. A Yes of reachesDevice can
// be 3 s old, and two heartbeats old if the server does not answer probes.
func (f *facts) reachedDeviceSince(node uint32, t time.Time) bool {
	n := f.device.Node(node)

	return n.Reaches == Yes && n.Heard.After(t)
}

// first returns the address of a slice's first element. The same address means the same content, because Inputs are
// not changed.
func first[T any](s []T) *T {
	if len(s) == 0 {
		return nil
	}
	return &s[0]
}
