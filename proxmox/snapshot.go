package proxmox

import (
	"net/netip"
	"slices"
	"time"
)

// Snapshot is the state of the cluster at one instant, from one or several sources.
type Snapshot struct {
	At      time.Time // when the latest part was read, by the local clock
	View    string    // the node to which membership and quorum refer; "": unknown
	Origins [PartCount]Origin
	Views   []View  // quorum according to each source
	Faults  []Fault // errors while reading

	// Unclear has what was read, but not understood, or contradicts the rest.
	Unclear []Missing

	// PartMembers
	Standalone    Tri    // the node is not in a cluster
	ClusterName   string // "" if unknown or standalone
	ConfigVersion uint64 // config_version according to pmxcfs; 0: unknown
	Nodes         []Node // all configured nodes, online or not; ascending by Name

	// PartQuorum
	Quorate       Tri // for the partition of View; Yes on a standalone node, whose /etc/pve is writable
	StatusQuorate Tri // from /cluster/status, which can be wrong: see the package documentation

	HA        HA              // PartHA
	Services  []Service       // PartHA, ascending by SID
	Guests    []Guest         // PartGuests, ascending by ID
	Rules     []Rule          // PartRules, in the order of the file
	Tasks     []Task          // PartTasks: those of View that load the network, latest first; only from its own files
	Conf      Conf            // PartConf
	Migration MigrationConfig // only from a node's files
	Watchdog  Watchdog        // PartWatchdog: that of View, only from its own files

	// These come only from a node's files.
	GuestGroups  []GuestGroup  // the guests that may run, by where they could start; nil: unknown
	Placement    *Placement    // what decides where HA takes them; nil: unknown
	PlacedAt     time.Time     // when Placement was read
	Inventory    *Inventory    // of View; nil: unknown
	HAVersion    string        // of the package pve-ha-manager; "": unknown
	CephMonitors []CephMonitor // in /etc/pve/ceph.conf

	// Locations is nil if the settings of the nodes were not read.
	Locations Locations

	// Reported has the time of pvestatd's last report on each node, in seconds of that node's clock. It is nil if no node
	// has reported a storage.
	Reported map[string]int64

	// Starting has the services that HA has been told to start, and has not seen running, in ascending order.
	Starting []string
}

// Part is a piece of a Snapshot that comes from one source as a whole.
type Part int

// The parts of a Snapshot.
const (
	PartMembers Part = iota
	PartQuorum
	PartHA // the status of the HA manager and of the LRMs
	PartGuests
	PartRunning // which guests run
	PartRules
	PartTasks
	PartConf
	PartWatchdog
	PartAccess // privileges of the API token; it has no fields, only Faults

	PartCount
)

// String returns the part's name for messages.
func (p Part) String() string {
	names := [PartCount]string{
		"members", "quorum", "ha", "guests", "running guests", "rules", "tasks", "corosync.conf", "watchdog", "access",
	}
	if p < 0 || p >= PartCount {
		return "part?"
	}
	return names[p]
}

// Source is a way to read the state of Proxmox VE.
type Source string

// The sources.
const (
	FromFiles Source = "files" // /etc/pve and the node's other files
	FromAPI   Source = "api"
)

// Origin records where and when a part was read. The zero value means that the part is unknown.
type Origin struct {
	Source Source
	At     time.Time // when it was read
	View   string    // the node that it was read from; "": unknown
}

// View is the quorum according to one source. Sources on two nodes can be in two partitions.
type View struct {
	Source  Source
	Node    string // the node that it was read from
	Quorate Tri
	// ClockAhead is how far that node's clock is ahead of the local one, to a second. It is zero for files. The times in an HA status are
	// by the clocks of nodes.
	ClockAhead time.Duration
}

// Node is one node of the cluster.
type Node struct {
	ID      uint32 // nodeid; 0 if unknown or standalone
	Name    string
	Local   bool       // this is View
	Online  Tri        // whether pmxcfs of View reaches it
	IP      netip.Addr // address of its host name: a management address, not always a ring address
	HAState string     // the CRM's state of the node: online, maintenance, unknown, fence, gone; "" if unknown
}

// Guest is a virtual machine or a container.
type Guest struct {
	ID       int // vmid
	Name     string
	Kind     GuestKind
	Node     string
	Template bool
	Running  Tri // Unknown if its node has not reported recently

	// Started is when its process was started, by the clock of its node. A live migration starts a new one. It is zero if unknown.
	Started time.Time

	WasStopped bool // Running is Unknown, and the last report said No. A node without quorum cannot start a guest
}

// MayRun reports whether the guest runs, or could be running on a node that has not reported recently.
func (g *Guest) MayRun() bool { return !g.Template && g.Running != No && !g.WasStopped }

// outdate marks the last report about the guest as out of date.
func (g *Guest) outdate() {
	g.WasStopped = g.WasStopped || g.Running == No
	g.Running = Unknown
}

// rememberStopped marks the guests without a report that were stopped in an earlier Snapshot. Proxmox VE forgets the
// reports of a node that is offline.
func (s *Snapshot) rememberStopped(earlier *Snapshot) {
	stoppedOn := map[int]string{}
	for _, g := range earlier.Guests {
		if g.Running == No || g.WasStopped {
			stoppedOn[g.ID] = g.Node
		}
	}

	for i := range s.Guests {
		g := &s.Guests[i]
		if node, _ := s.Node(g.Node); g.Running == Unknown && node.Online != Yes && stoppedOn[g.ID] == g.Node {
			g.WasStopped = true
		}
	}
}

// GuestCounts returns the number of guests that may run, by node.
func (s Snapshot) GuestCounts() map[string]int {
	counts := map[string]int{}
	for i := range s.Guests {
		if g := &s.Guests[i]; g.MayRun() {
			counts[g.Node]++
		}
	}
	return counts
}

// GuestKind is the kind of a guest, as named by Proxmox VE.
type GuestKind string

// Kinds of guests.
const (
	VM        GuestKind = "qemu"
	Container GuestKind = "lxc"
)

// Conf describes the corosync.conf in pmxcfs. The daemons may use another version.
type Conf struct {
	Digest  string         // SHA-1 of the file in hexadecimal; "" if unknown
	Version uint64         // totem.config_version; 0 if unknown
	Votes   map[string]int // by node; nil: unknown
}

// Watchdog is the state of a node's watchdog, from its own files.
type Watchdog struct {
	Active Tri // a client has watchdog-mux open (/run/watchdog-mux.active): the node resets when that client stops renewing
	Mux    Tri // watchdog-mux listens (/run/watchdog-mux.sock)

	Started time.Time // when watchdog-mux made its socket, as it does at boot; zero: unknown
}

// MigrationConfig holds the settings for migrations between nodes (/etc/pve/datacenter.cfg).
type MigrationConfig struct {
	Known   bool
	Network netip.Prefix // destination network; invalid: that of the nodes' host names

	Insecure bool  // The guest's memory is sent without ssh.
	Limit    int64 // bwlimit for each migration, in KiB/s; 0: none

	// ReplicationApart says that replication has another network, which is ReplicationNetwork.
	ReplicationApart   bool
	ReplicationNetwork netip.Prefix // invalid: that of the nodes' host names
}

// Known reports whether a part was read.
func (s *Snapshot) Known(p Part) bool { return s.Origins[p].Source != "" }

// Node returns the node of that name.
func (s *Snapshot) Node(name string) (Node, bool) {
	i := slices.IndexFunc(s.Nodes, func(n Node) bool { return n.Name == name })
	if i < 0 {
		return Node{}, false
	}
	return s.Nodes[i], true
}

// Settle marks values as Unknown that a source reports but cannot determine.
//
// pmxcfs does not clear its list of members when the local Corosync dies: a node without quorum then still shows every
// node online. So if the nodes shown as online have enough votes for quorum and there is none, only the node itself is
// certainly online. A cluster that waits for all its nodes after a start looks the same.
//
// The guests recorded as running on a node that may be offline are out of date. Placement then follows the nodes,
// guests and services.
func (s *Snapshot) Settle() {
	if s.Standalone == No && s.Quorate == No {
		total, online := 0, 0
		for _, n := range s.Nodes {
			votes := 1
			if s.Conf.Votes != nil {
				votes = s.Conf.Votes[n.Name]
			}
			total += votes
			if n.Online == Yes {
				online += votes
			}
		}
		for i := range s.Nodes {
			if online > total/2 && !s.Nodes[i].Local {
				s.Nodes[i].Online = Unknown
			}
		}
	}
	for i, g := range s.Guests {
		switch n, ok := s.Node(g.Node); {
		case !ok:
		case n.Online != Yes:
			s.Guests[i].outdate()
		default: // a node that is online may have started it since
			s.Guests[i].WasStopped = false
		}
	}
	if s.Placement != nil {
		s.Placement = s.placement()
	}
	s.noteUnclearStates()
}

// Tri is a truth value that may be unknown.
type Tri int

// The values of a Tri.
const (
	Unknown Tri = iota
	Yes
	No
)

// TriOf returns Yes for true and No for false.
func TriOf(b bool) Tri {
	if b {
		return Yes
	}
	return No
}

// String returns "yes", "no" or "unknown".
func (t Tri) String() string {
	switch t {
	case Yes:
		return "yes"
	case No:
		return "no"
	}
	return "unknown"
}

// MarshalText writes String.
func (t Tri) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText reads what MarshalText wrote. A word of a later version is read as Unknown.
func (t *Tri) UnmarshalText(text []byte) error {
	*t = Unknown
	for _, v := range []Tri{Yes, No} {
		if v.String() == string(text) {
			*t = v
		}
	}
	return nil
}
