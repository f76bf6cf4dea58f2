package facts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
)

// Facts is what is true at one instant. The readers build it, and afterwards nothing changes it or what it points to. It gives no
// access to the last State: if a rule needs to know that something has changed, a reader says so in a field.
type Facts struct {
	In *checker.Input

	Instant
	roster
	Timing

	// Clustered says that the nodes run Corosync. Without it, the limits are those of the default token timeout.
	Clustered bool

	// inFault is true if a critical incident was open in the last Step.
	inFault bool

	// Standalone says that this host could run Corosync, but is in no cluster.
	Standalone bool

	// OwnName is the name of this node in Proxmox VE.
	OwnName string

	// Views has the newest bulletin of each peer, by node. Not all of them are current.
	Views []*checker.PeerView

	// Virtual is the margin from the virtual token. If it is nil, NoVirtual may have the reason.
	Virtual   *checker.Margin
	NoVirtual string

	// This host.
	WorstPause time.Duration // The longest stall in the last ten minutes.
	Drops      []dropState
	Daemon     localDaemon
	Ring       localRing
	Unrest     unrest

	// The network. Paths are sorted by node and link, and peers by node.
	Paths        []*Path
	Peers        []*Peer
	RouteChanges []incident.Change
	Cuts         cuts
	Lines        []period.Line // They lose or delay packets now. The worst is first.
	lineOf       map[period.Path]*period.Line
	LossAnalysis *incident.LossAnalysis // It is nil until the first one is made.
	Raised       []incident.RaisedPath  // It has those of the peers, too.
	flaps        []flap
	Grades       []grade
	Damage       Damage
	LastSeen     []LastSeen
	lossInUse    lossInUse
	Rebooting    []uint32 // See readRebooting.

	// FaultyLastLink says that the only working link between two nodes has packet loss or high latency.
	FaultyLastLink bool

	// Relieved are the nodes that run with the emergency timers.
	Relieved []uint32

	// Device is nil if the cluster has no quorum device. DeviceStates has the order of its nodes.
	Device       *checker.Device
	DeviceStates []deviceState

	// Voting has the configured rules of votequorum, with the present results of the heuristics.
	Voting votequorum.Config

	// Split is the present or predicted network partition. It is nil if the membership is not in question.
	Split *checker.Outcome

	// Division has the sides of Split, for package incident.
	Division *incident.Division

	// DeadPairs are members without a working link between them, whom other members reach.
	DeadPairs []Pair

	// repair follows the end of a cut.
	repair repairState

	// Shutdown says whether a loss of quorum counts as a fault. Until readShutdown has run, it is that of the last Step.
	Shutdown shutdownState

	// OwnSide is what became of this node's side when it last settled.
	OwnSide sideState

	// The hardware of the nodes.
	Machines []checker.Machine
	Disks    []checker.NodeDisk
	statuses nodeStatuses

	// The HA of Proxmox VE.
	watchdogs
	Resets []ResetState
	Health haHealth

	// NoSpareSince is zero unless the cluster lacks a spare vote that it should have.
	NoSpareSince time.Time

	// Protection says for how long disarmed HA, maintenance, stopped agents and the emergency timers have lasted.
	Protection protection

	// Writes says which paths are too unreliable for an armed HA.
	Writes haWrites

	// Danger is what all of that means for the cluster.
	Danger Danger

	// Standing has the predicted impact of each further failure.
	Standing StandingState
}

// Peer returns the peer with that id, or nil.
func (f *Facts) Peer(node uint32) *Peer {
	i, found := slices.BinarySearchFunc(f.Peers, node, func(p *Peer, id uint32) int { return cmp.Compare(p.Node.ID, id) })
	if !found {
		return nil
	}
	return f.Peers[i]
}

// PeerNamed returns the peer of that name, or nil.
func (f *Facts) PeerNamed(name string) *Peer {
	for _, p := range f.Peers {
		if p.Node.Name == name {
			return p
		}
	}
	return nil
}

// NodeID returns the id of a node of the cluster, or 0.
func (f *Facts) NodeID(name string) uint32 {
	if p := f.PeerNamed(name); p != nil {
		return p.Node.ID
	}
	if name == f.Local.Name || name == f.OwnName {
		return f.Local.ID
	}
	return 0
}

// PeerPaths yields every path to a peer, with that peer.
func (f *Facts) PeerPaths(yield func(*Peer, *Path) bool) {
	for _, peer := range f.Peers {
		for _, path := range peer.Paths {
			if !yield(peer, path) {
				return
			}
		}
	}
}

// Departed reports whether a node has left the membership cleanly or has not joined it yet, so that its silence is
// expected.
func (f *Facts) Departed(node uint32) bool {
	p := f.Peer(node)
	if p == nil {
		return false
	}

	// When a node boots, its agent starts before its Corosync.
	booting := (f.Daemon.RunningAt.IsZero() && f.Daemon.NotRunning()) || p.awaitsMembership(f)
	failed := p.LostEarlier || p.seemsLost(f) || (p.CutOffNow() && p.State.SeenMember)
	neverJoined := p.State.Left == NotLeft && (p.Member == checker.No || booting) && !failed

	// Without its own Corosync, this node learns of a departure only from the goodbye of the agent.
	saidGoodbye := f.Daemon.NotRunning() && p.Leaving()

	return p.State.Left == LeftCleanly || neverJoined || saidGoodbye
}

// cutOf returns the present cut that a node is part of, or nil.
func (f *Facts) cutOf(node uint32) *cut {
	if p := f.Peer(node); p != nil && p.State.InCut {
		return f.Cuts.numbered(p.State.CutID)
	}
	return nil
}

// CutOff reports whether a peer is part of a cut that has outlasted the token timeout. Until then its silence is a gap.
func (f *Facts) CutOff(p *Peer) bool {
	c := f.cutOf(p.Node.ID)

	return c != nil && c.state.Outlasted
}

// ReachesDevice reports whether a node can get the vote of the quorum device now. It is Unknown without a device.
func (f *Facts) ReachesDevice(node uint32) checker.Tri { return f.Device.Node(node).Reaches }

// ReachedDeviceSince reports whether a node reaches the device, with evidence from after t. A Yes of ReachesDevice can
// be 3 s old, and two heartbeats old if the server does not answer probes.
func (f *Facts) ReachedDeviceSince(node uint32, t time.Time) bool {
	n := f.Device.Node(node)

	return n.Reaches == checker.Yes && n.Heard.After(t)
}

// SliceIdentity returns the address of a slice's first element. The same address means the same content, because Inputs are
// not changed.
func SliceIdentity[T any](s []T) *T {
	if len(s) == 0 {
		return nil
	}
	return &s[0]
}
