package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/risk/writes"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/counters"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/probe/route"
	"github.com/quorumwatch/quorumwatch/probe/tcpprobe"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Input holds all observations at one instant. The data that it points to must not be changed later, because Reports share parts of it.
type Input struct {
	Now           time.Time // should have a monotonic reading, because the wall clock may be stepped
	Software      string    // quorumwatch version
	Hostname      string    // of this host; it names a node that is in no cluster
	Cluster       topology.Cluster
	Disagreements []Finding          // what the sources of Cluster disagree on
	Warnings      []corosync.Problem // of corosync.conf (corosync.Config.Warnings)
	ConfigErr     string             // why the newest corosync.conf cannot be used; the last good one stays in force
	NoConfig      bool               // the reason for ConfigErr is that the file does not exist
	KeyErr        string             // why the key for probes cannot be used; the last good one stays in force, and without one nothing is probed
	Status        corosync.Status
	Paths         []Observation // any order; Step does not keep the slice
	DevicePath    tcpprobe.Path // to the server of the quorum device; the zero value: not probed
	Views         []PeerView    // newest of each peer, any order
	Host          HostPauses
	Counters      []counters.Counter // of this host that rose in the last 10 s (counters.Rises)
	JobRates      map[int]int64      // what its jobs send through the ports of each link, in KiB/s
	Probing       Probing
	Margin        *Margin                // from the virtual token, a moment old; nil: no simulation runs
	Forecast      *Forecast              // the newest; nil: none yet
	Expected      map[string]*Forecast   // by key of an incident: the forecast if it stays as it is
	Writes        *writes.Answer         // whether HA bears each link alone; nil: not known
	Tolerance     *Tolerance             // nil: not known
	LossAnalysis  *incident.LossAnalysis // of the lines in the record; nil: none yet
	Periods       *period.Account        // of all paths in the record; nil: none yet
	Proxmox       proxmox.Snapshot       // state of Proxmox VE; the zero value: unknown
	FenceLog      proxmox.FenceLog       // events in this node's log about its fencing
	Lint          []Finding              // weak points of file, daemon and this node's interfaces
	Ports         []whatif.Port          // of this node, that several links use
	Cabling       *Cabling               // of this node; nil: unknown
	Disk          Disk                   // of this node, according to its file system
	Silence       *Silence               // requested by an operator; nil: none
	Acknowledged  mesh.Acks              // faults that an operator has accepted
	UsuallyOff    []string               // names or ids of nodes whose absence is no fault
	Undelivered   Undelivered
	Firewall      Firewall // the zero value: no rules are known
	Self          Self

	// Management has the paths to the management addresses of nodes that are silent on all links, by node.
	Management map[uint32]tcpprobe.Path

	// ManagementPeers has the nodes to which this agent sends its bulletins over the management network, by node.
	// ManagementFirewall has the rules that let those bulletins pass.
	ManagementPeers    map[uint32]ManagementPeer
	ManagementFirewall Firewall

	// Ceph is what the cluster's own Ceph says about its pools. It is nil if that was not asked.
	Ceph *proxmox.CephData

	// These follow from Proxmox and the last Report, and are a moment old.
	Reserves            []Reserve
	FailingReplications []FailingReplication

	// A link that steadily loses the share FailingLoss or more cannot replace another one. Zero means 1 %.
	FailingLoss float64

	// UnusualDelay is how far round trips must lie above their usual ones to be a warning. Zero means 20 ms.
	UnusualDelay time.Duration

	// A silence on all links is a cut after CutAfter, if that is shorter than the token timeout. Zero means no such limit.
	CutAfter time.Duration

	// NoWatchdog says that this host has neither Proxmox VE nor SBD. The other nodes are taken to be like it.
	NoWatchdog bool

	// OnProxmox says that this host is a node of Proxmox VE, and FollowsProxmox that something fills the field Proxmox.
	OnProxmox, FollowsProxmox bool
}

// Observation is what the prober has measured on one link to one peer.
type Observation struct {
	probe.Observation
	Node      uint32 // the peer
	Link      int
	Interval  time.Duration // between token-sized probes
	Interface int           // MTU of the interface of Local; 0: unknown
	Port      string        // name of the physical port or the bond below that interface; "": unknown
	Routing   route.Routing // of packets to the peer
}

// PeerView is the newest bulletin of one peer and when it arrived.
type PeerView struct {
	mesh.PeerStatus
	At time.Time

	// ByManagement says that it has come over the management network, because Corosync's links have delivered no recent one.
	ByManagement bool
}

// ManagementPeer describes the exchange of bulletins with one node over the management network.
type ManagementPeer struct {
	Since time.Time // when this agent began to send its own
	Heard time.Time // when the newest one of that node arrived; zero: none has
}

// HostPauses describes stalls of this host, measured by how late the agent's timers fire.
type HostPauses struct {
	Pause time.Duration // longest stall in the last 10 s
	At    time.Time     // when the newest stall ended

	// OnlyCorosync says that Corosync has counted that stall, and that the agent ran meanwhile.
	OnlyCorosync bool
}

// Probing is the state of the local prober and reflector.
type Probing struct {
	Unauthenticated bool   // probes carry no authentication
	Flooded         bool   // the kernel drops so many packets for the probe port that answers may be among them
	Drops           []Drop // since the agent started
}

// Silence is a period without notifications on all nodes. An incident that costs a node its quorum is reported
// nevertheless.
type Silence struct {
	Until  time.Time `json:"until"`
	Left   Seconds   `json:"left"`
	Reason string    `json:"reason"`
}

// MutedByAcknowledgement is the MutedBy of an incident that somebody has acknowledged.
const MutedByAcknowledgement = "acknowledged"

// Firewall has the rules that let this cluster's probes through the firewall of Proxmox VE.
type Firewall struct {
	File string   // where they belong, in the section [RULES]
	In   []string // for probes that arrive
	Out  []string // for probes that leave
}
