package corosync

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
)

// build makes a Config from the parsed values, as totem_config_read of exec/totemconfig.c does.
func build(file string, values Map, lines map[string]int) *Config {
	c := &Config{File: file, Values: values, Lines: lines}
	c.ClusterName, _ = values.str("totem.cluster_name")
	c.Version, _ = values.unsigned("totem.config_version", typeU64)
	c.Transport = values.strOr("totem.transport", "knet")
	c.LinkMode = values.strOr("totem.link_mode", "passive")
	c.IPVersion = ipVersion(values, c.Transport)
	cipher, hash := cryptoOf(values)
	c.Crypto = cipher != "none" || hash != "none"
	c.KeyFile = values.strOr("totem.keyfile", defaultKeyFile)
	if n, ok := values.unsigned("totem.ip_dscp", typeU8); ok {
		c.DSCP = new(int(n))
	}
	c.NetMTU = int(values.u32Or("totem.knet_mtu", 0))
	c.Nodes = nodesOf(values, c.Transport)
	members := membersOf(c)
	c.Totem = totemParams(values, members)
	c.Links = linksOf(values, members, c.Nodes)
	c.Quorum = quorumOf(values, c.Nodes)
	return c
}

// MaxKnetNodeID is the highest nodeid that knet accepts (libknet/libknet.h, KNET_MAX_HOST - 1).
const MaxKnetNodeID = 65535

// The default UDP ports of the first and the last link (exec/totemconfig.c, DEFAULT_PORT).
const (
	DefaultPort     = 5405
	LastDefaultPort = DefaultPort + maxLink
)

// DefaultSyncTimeout is the default of quorum.device.sync_timeout (VOTEQUORUM_QDEVICE_DEFAULT_SYNC_TIMEOUT).
const DefaultSyncTimeout = 30 * time.Second

const (
	maxLink        = totem.MaxLinks - 1
	defaultKeyFile = "/etc/corosync/authkey"  // totem_config_keyread
	maxNodes       = 384                      // PROCESSOR_COUNT_MAX
	lmsWindow      = 10000 * time.Millisecond // DEFAULT_LMS_WIN, exec/votequorum.c
	deviceTimeout  = 10000 * time.Millisecond // VOTEQUORUM_QDEVICE_DEFAULT_TIMEOUT
)

func millis(values Map, key string, def time.Duration) time.Duration {
	if n, ok := values.u32(key); ok {
		return time.Duration(n) * time.Millisecond
	}
	return def
}

// ipVersion is totem_config_get_ip_version.
func ipVersion(values Map, transport string) string {
	def := "ipv6-4"
	if transport == "udp" {
		def = "ipv4"
	}
	v := values.strOr("totem.ip_version", def)
	if !slices.Contains(allowedValues("totem.ip_version"), v) {
		return def
	}
	return v
}

// cryptoOf is totem_get_crypto of a build that allows unencrypted clusters, as all releases before 3.2 and the packages of
// Proxmox VE do.
func cryptoOf(values Map) (cipher, hash string) {
	cipher, hash = "none", "none"
	if s, _ := values.str("totem.secauth"); s == "on" {
		cipher, hash = "aes256", "sha256"
	}
	if s, _ := values.str("totem.crypto_cipher"); slices.Contains(allowedValues("totem.crypto_cipher"), s) {
		cipher = s
	}
	if s, _ := values.str("totem.crypto_hash"); slices.Contains(allowedValues("totem.crypto_hash"), s) {
		hash = s
	}
	return cipher, hash
}

// nodesOf returns a node for each position of the nodelist that has a key.
func nodesOf(values Map, transport string) []Node {
	byPosition := map[uint32]*Node{}
	for key := range values {
		position, name, ok := numbered(key, "nodelist.node.")
		if !ok {
			continue
		}
		n := byPosition[position]
		if n == nil {
			n = &Node{Position: int(position), Votes: 1, Addrs: map[int]string{}}
			byPosition[position] = n
		}
		switch link, isAddr := ringNumber(name); {
		case isAddr:
			if s, ok := values.str(key); ok {
				n.Addrs[link] = s
			}
		case name == "name":
			n.Name, _ = values.str(key)
		case name == "nodeid":
			n.ID = values.u32Or(key, 0)
		case name == "quorum_votes":
			n.Votes = int(values.u32Or(key, 1))
		}
	}
	nodes := make([]Node, 0, len(byPosition))
	for _, position := range slices.Sorted(maps.Keys(byPosition)) {
		n := byPosition[position]
		if n.ID == 0 && transport != "knet" {
			n.ID = generatedID(n.Addrs[0], values)
		}
		nodes = append(nodes, *n)
	}
	return nodes
}

// generatedID is generate_nodeid: without knet a missing nodeid is derived from the IPv4 address of link 0. Host names
// are not resolved here; their nodes keep 0.
func generatedID(addr string, values Map) uint32 {
	a, ok := parseLiteral(addr)
	if !ok || !a.Is4() {
		return 0
	}
	b := a.As4()
	id := binary.BigEndian.Uint32(b[:])
	if s, _ := values.str("totem.clear_node_high_bit"); s == "yes" {
		id &= 0x7FFFFFFF
	}
	return id
}

// membersOf counts the nodes with an address on each link: member_count of put_nodelist_members_to_config. Corosync
// ignores the whole nodelist if its first node has neither name nor ring0_addr.
func membersOf(c *Config) map[int]int {
	members := map[int]int{}
	if nodelistIgnored(c.Values) {
		return members
	}
	for key, v := range c.Values {
		if _, name, ok := numbered(key, "nodelist.node."); ok && v.Type == typeString {
			if link, ok := ringNumber(name); ok {
				members[link]++
			}
		}
	}
	return members
}

func nodelistIgnored(values Map) bool {
	_, name := values.str("nodelist.node.0.name")
	_, addr := values.str("nodelist.node.0.ring0_addr")
	return !name && !addr
}

func totemParams(values Map, members map[int]int) totem.Params {
	ms := func(name string) time.Duration { return millis(values, "totem."+name, 0) }
	count := func(name string) int { return int(values.u32Or("totem."+name, 0)) }
	p := totem.Params{
		Nodes:                           members[0],
		HasLink0:                        members[0] > 0,
		Token:                           ms("token"),
		TokenRetransmitsBeforeLossConst: count("token_retransmits_before_loss_const"),
		TokenRetransmit:                 ms("token_retransmit"),
		Hold:                            ms("hold"),
		Join:                            ms("join"),
		SendJoin:                        ms("send_join"),
		Consensus:                       ms("consensus"),
		Merge:                           ms("merge"),
		Downcheck:                       ms("downcheck"),
		FailRecvConst:                   count("fail_recv_const"),
		SeqnoUnchangedConst:             count("seqno_unchanged_const"),
		HeartbeatFailuresAllowed:        count("heartbeat_failures_allowed"),
		MaxNetworkDelay:                 ms("max_network_delay"),
		WindowSize:                      count("window_size"),
		MaxMessages:                     count("max_messages"),
		MissCountConst:                  count("miss_count_const"),
	}
	if _, ok := values.u32("totem.token_coefficient"); ok {
		p.TokenCoefficient = new(ms("token_coefficient"))
	}
	if _, ok := values.u32("totem.token_warning"); ok {
		p.TokenWarning = new(count("token_warning"))
	}
	return p
}

// linksOf returns the configured links: those with an address of a node and those with a key in interface{}.
func linksOf(values Map, members map[int]int, nodes []Node) []Link {
	configured := map[int]bool{}
	for link := range members {
		configured[link] = true
	}
	for _, n := range nodes { // the local node's links are configured even if Corosync ignores the nodelist; the local node is not known here
		for link := range n.Addrs {
			configured[link] = true
		}
	}
	firstBroadcast := maxLink + 1
	for key := range values {
		link, name, ok := interfaceKey(key)
		if !ok {
			continue
		}
		configured[link] = true
		if s, _ := values.str(key); name == "broadcast" && s == "yes" {
			firstBroadcast = min(firstBroadcast, link)
		}
	}
	var links []Link
	for _, n := range slices.Sorted(maps.Keys(configured)) {
		prefix := fmt.Sprintf("totem.interface.%d.", n)
		l := Link{Number: n, Transport: values.strOr(prefix+"knet_transport", "udp"), Port: uint16(DefaultPort + n), Priority: 1}
		if n >= firstBroadcast { // broadcast_use is global, and read link by link
			l.Port += uint16(n)
		}
		if v, ok := values.unsigned(prefix+"mcastport", typeU16); ok && v != 0 {
			l.Port = uint16(v)
		}
		if v, ok := values.unsigned(prefix+"knet_link_priority", typeU8); ok && v != 0 {
			l.Priority = int(v)
		}
		l.Params = totem.LinkParams{
			PingInterval:  millis(values, prefix+"knet_ping_interval", 0),
			PingTimeout:   millis(values, prefix+"knet_ping_timeout", 0),
			PingPrecision: int(values.u32Or(prefix+"knet_ping_precision", 0)),
			PongCount:     int(values.u32Or(prefix+"knet_pong_count", 0)),
		}
		links = append(links, l)
	}
	return links
}

// interfaceKey splits "totem.interface.1.ttl" as Corosync's sscanf and atoi do: an invalid number counts as 0.
func interfaceKey(key string) (link int, name string, ok bool) {
	rest, ok := strings.CutPrefix(key, "totem.interface.")
	number, name, _ := strings.Cut(rest, ".")
	if !ok || number == "" || name == "" {
		return 0, "", false
	}
	n, _ := strconv.ParseUint(number[:len(number)-len(strings.TrimLeft(number, "0123456789"))], 10, 31)
	return int(n), name, true
}

// quorumOf fills in the quorum configuration as votequorum_readconfig of exec/votequorum.c reads it, before its checks.
func quorumOf(values Map, nodes []Node) votequorum.Config {
	q := votequorum.Config{
		Provider:              values.strOr("quorum.provider", ""),
		ExpectedVotes:         int(values.u32Or("quorum.expected_votes", 0)),
		NodeVotes:             map[uint32]int{},
		TwoNode:               values.flag("quorum.two_node"),
		AutoTieBreaker:        values.flag("quorum.auto_tie_breaker"),
		AutoTieBreakerNode:    values.strOr("quorum.auto_tie_breaker_node", "lowest"),
		LastManStanding:       values.flag("quorum.last_man_standing"),
		LastManStandingWindow: millis(values, "quorum.last_man_standing_window", lmsWindow),
		AllowDownscale:        values.flag("quorum.allow_downscale"),
		ExpectedVotesTracking: values.flag("quorum.expected_votes_tracking"),
		WaitForAll:            values.flag("quorum.wait_for_all"),
	}
	if _, written := values.unsigned("quorum.wait_for_all", typeU8); !written {
		q.WaitForAll = q.TwoNode
	}
	sum := 0
	for _, n := range nodes {
		q.NodeVotes[n.ID] = n.Votes
		sum += n.Votes
	}
	if len(q.NodeVotes) < len(nodes) && q.ExpectedVotes == 0 {
		q.ExpectedVotes = sum // Corosync counts positions, so nodes without a nodeid or with the same one count separately
	}
	if model, _ := values.str("quorum.device.model"); model != "" {
		keep := strings.ToLower(values.strOr("quorum.device.net.keep_active_partition_tie_breaker", ""))
		q.Device = &votequorum.Device{
			Model:        model,
			Votes:        int(values.u32Or("quorum.device.votes", 0)),
			Algorithm:    values.strOr("quorum.device.net.algorithm", ""),
			TieBreaker:   values.strOr("quorum.device.net.tie_breaker", ""),
			Host:         values.strOr("quorum.device.net.host", ""),
			ForgetActive: slices.Contains([]string{"no", "off", "0"}, keep), // qdevices/utils.c utils_parse_bool_str
			Timeout:      millis(values, "quorum.device.timeout", deviceTimeout),
			SyncTimeout:  millis(values, "quorum.device.sync_timeout", DefaultSyncTimeout),
		}
	}
	return q
}
