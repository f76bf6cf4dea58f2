// Package topology merges corosync.conf, the state of the running Corosync and the peers' bulletins into one Cluster, and reports where
// they disagree. It is pure.
//
// If sources differ, the running daemon takes precedence for timers and for the identity of the local node, because the daemon is what
// loses the token. The file takes precedence for nodes, names, links and votes, because the daemon has read them from there. A node that
// only the daemon has is kept, without addresses.
package topology

import (
	"net/netip"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
)

// Cluster is the merged description of the cluster, on which everything else is based. It is immutable.
type Cluster struct {
	Name          string
	ConfigVersion uint64
	Local         uint32          // nodeid of the node this agent runs on; 0: unknown
	Nodes         []Node          // ascending by ID
	Links         []Link          // ascending by Number
	Sites         []Site          // by the lowest id of their nodes; empty: there is only one, or they are unknown
	Timeouts      totem.Timeouts  // from the running daemon, or else from the file
	TimeoutsFrom  string          // "runtime", "corosync.conf" or "" (unknown)
	Relief        corosync.Relief // the emergency step; zero unless the daemon's timers are known
	Quorum        votequorum.Config
	KnetMTU       int // totem.knet_mtu of the file; 0: knet discovers the MTU

	// NeedRestart has the nodes whose Corosync is known to lack the netmtu of its file, which no reload applies.
	NeedRestart []uint32
}

// Node is one configured node.
type Node struct {
	ID    uint32
	Name  string
	Votes int
	Site  string             // "" if unknown
	Addrs map[int]netip.Addr // resolved ring addresses by link
}

// Link is one knet link with its effective timers.
type Link struct {
	Number   int
	Port     uint16
	Priority int
	Timers   totem.LinkTimeouts
}

// Node returns the node with that id.
func (c Cluster) Node(id uint32) (Node, bool) {
	for i := range c.Nodes {
		if c.Nodes[i].ID == id {
			return c.Nodes[i], true
		}
	}
	return Node{}, false
}

// Link returns the link with that number.
func (c Cluster) Link(number int) (Link, bool) {
	for i := range c.Links {
		if c.Links[i].Number == number {
			return c.Links[i], true
		}
	}
	return Link{}, false
}

// fromRuntime is the Cluster.TimeoutsFrom of timeouts that the running daemon has reported.
const fromRuntime = "runtime"

// The codes of findings: differences between the sources of a Cluster, and facts that make it doubtful.
const (
	LocalUnknown      = "local-unknown"      // this host is not in the nodelist
	MemberUnknown     = "member-unknown"     // Corosync has a member that is not in the nodelist
	RuntimeDrift      = "runtime-drift"      // a running value differs from the file
	ConfigVersion     = "config-version"     // config_version differs between nodes, or from the file
	TokenDiffers      = "token-differs"      // the nodes run different effective tokens
	ExpectedVotes     = "expected-votes"     // votequorum expects a different number of votes than the file gives
	NodeVotes         = "node-votes"         // a member has a different number of votes than the file gives
	QuorumOptions     = "quorum-options"     // quorum options that exclude each other
	AddressUnresolved = "address-unresolved" // a ring address does not resolve
	AddressDuplicate  = "address-duplicate"  // two nodes or links share an address
	ProxmoxConfig     = "proxmox-config"     // /etc/pve/corosync.conf has a different config_version than the file here
	ProxmoxNodes      = "proxmox-nodes"      // the nodes of Proxmox VE and of the nodelist differ
	ProxmoxMembers    = "proxmox-members"    // a member of Corosync's ring that pmxcfs does not reach
	ProxmoxQuorum     = "proxmox-quorum"     // pmxcfs and votequorum disagree on quorum
	ProxmoxStatus     = "proxmox-status"     // GET /cluster/status reports a wrong state of quorum
	AddressNotLocal   = "address-not-local"  // the local node's ring address is on none of this host's interfaces
)

// Outranks reports whether knet, in passive mode, prefers a link to another one.
func (l Link) Outranks(o Link) bool {
	return l.Priority > o.Priority || l.Priority == o.Priority && l.Number < o.Number
}
