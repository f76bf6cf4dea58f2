package corosync

import (
	"fmt"
	"net/netip"
	"strconv"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
)

// Config is a corosync.conf as Corosync interprets it.
type Config struct {
	File        string         // for messages
	Values      Map            // every key as Corosync's parser stores it in cmap (totem.*, nodelist.node.P.*, quorum.*, ...)
	Lines       map[string]int // by key of Values: the line that set it, starting at 1
	ClusterName string         // totem.cluster_name
	Version     uint64         // totem.config_version
	Transport   string         // knet, udpu or udp
	LinkMode    string         // passive, active or rr
	IPVersion   string         // ipv4, ipv6, ipv4-6 or ipv6-4: how names in ringN_addr resolve
	Crypto      bool           // knet encrypts and authenticates
	KeyFile     string         // totem.keyfile, default /etc/corosync/authkey
	DSCP        *int           // totem.ip_dscp; nil: DefaultTOS
	NetMTU      int            // totem.knet_mtu; 0: discovered
	Totem       totem.Params
	Links       []Link // links of the nodes, ascending; numbers may have gaps
	Nodes       []Node // in nodelist order
	Quorum      votequorum.Config
	Warnings    []Problem // what Corosync accepts with a warning, or ignores silently although an operator would not expect it
}

// What knet sets on its sockets (libknet/transport_common.c, _configure_common_socket).
const (
	SocketPriority = 6    // SO_PRIORITY, if totem.ip_dscp is not set; see Config.Priority
	DefaultTOS     = 0x10 // of IPv4 packets if totem.ip_dscp is not set (IPTOS_LOWDELAY); IPv6 packets are not marked
)

// Link is one knet link: the ringN_addr of all nodes and the interface{} section with that linknumber.
type Link struct {
	Number    int              // 0..7
	Transport string           // udp or sctp
	Port      uint16           // mcastport, default 5405 + Number
	Priority  int              // knet_link_priority: the highest is used first; default 1
	Params    totem.LinkParams // as written
}

// Node is one node{} of the nodelist.
type Node struct {
	Position int    // index in the nodelist: the P of nodelist.node.P
	ID       uint32 // nodeid
	Name     string
	Votes    int            // quorum_votes, default 1
	Addrs    map[int]string // by link number, as written: address or host name
}

// key returns the name of one of the node's keys in Config.Values.
func (n Node) key(name string) string { return fmt.Sprintf("nodelist.node.%d.%s", n.Position, name) }

func (n Node) addrKey(link int) string { return n.key(fmt.Sprintf("ring%d_addr", link)) }

func nodeName(n Node) string {
	if n.Name != "" {
		return n.Name
	}
	if n.ID != 0 {
		return strconv.FormatUint(uint64(n.ID), 10)
	}
	return "at position " + strconv.Itoa(n.Position)
}

// Timeouts returns the effective timers that Corosync derives from this file.
func (c *Config) Timeouts() totem.Timeouts { return c.Totem.Timeouts() }

// TOS returns the TOS byte of knet's IPv4 packets, or the default if c is nil.
func (c *Config) TOS() uint8 {
	if c == nil || c.DSCP == nil || *c.DSCP == 0 { // knet takes 0 for no setting
		return DefaultTOS
	}
	return uint8(*c.DSCP << 2)
}

// Priority returns the priority of knet's packets in the queues of this host. knet asks for SocketPriority and then sets
// the TOS, from which Linux derives a new priority (rt_tos2priority). c may be nil.
func (c *Config) Priority() int {
	byTOS := [...]int{0, 2, SocketPriority, 4}
	return byTOS[c.TOS()>>3&3]
}

// Link returns the link with number n.
func (c *Config) Link(n int) (Link, bool) {
	for _, l := range c.Links {
		if l.Number == n {
			return l, true
		}
	}
	return Link{}, false
}

// Address is a resolved ring address.
type Address struct {
	Node uint32
	Link int
	Addr netip.Addr
}

// KeyNetMTU limits the packets into which Totem packs messages. Only a restart changes it (remove_ro_entries of exec/cfg.c).
const KeyNetMTU = "totem.netmtu"

// DefaultNetMTU is its default with knet (KNET_MAX_PACKET_SIZE).
const DefaultNetMTU = "65536"

// SmallPackets reports whether a packet of Totem is no larger than a frame of Ethernet. By default it has up to 64 KiB,
// which knet sends in fragments. If one of those is lost, all must be sent again.
func (c *Config) SmallPackets() bool {
	const ethernet = 1500
	size := c.Values.u32Or(KeyNetMTU, 0)

	return size > 0 && size <= ethernet
}
