package corosync

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// Status is the state of a running Corosync daemon at one instant. Which fields are valid depends on Daemon and the
// Known flags. A Status is never modified.
type Status struct {
	At         time.Time // when its newest part was read
	Daemon     Daemon
	Reason     string    // the reason for Daemon: the message of the tool
	Since      time.Time // when Daemon last changed, as far as observed
	Software   string    // corosync version, "" if unknown
	Libknet    string    // version of the installed libknet, such as 1.25-1; "" if unknown
	LocalID    uint32
	RingID     RingID
	Members    []Member     // ascending by ID; members that joined or left
	Quorum     QuorumStatus // votequorum's view
	Device     DeviceStatus // the local corosync-qdevice; the zero value without a quorum device
	Links      []LinkStatus // per peer and link
	LinksAt    time.Time    // when Links were read; zero: At
	Parallel   bool         // knet is seen to send over several links to one peer, which link_mode passive never does
	TokenAt    TokenEvents  // the newest problems with the token in Corosync's log
	LogSince   time.Time    // since when that log has been followed; zero: it is not, so the absence of messages means nothing
	Ended      bool         // Corosync was stopped cleanly, according to that log; valid while Daemon is DaemonStopped
	Departures []Departure  // how the missing nodes left, ascending by id, according to that log
	SRP        SRPStats     // totemsrp counters
	Stalls     []Stall      // when Corosync's process got no CPU time, newest first; at most ten
	Runtime    Runtime      // effective values of the daemon
	Stale      bool         // no response for longer than the polling period: the values are out of date
}

// TokenEvents are the times of the newest log messages about the token; zero: none since the agent began to follow the
// log.
type TokenEvents struct {
	Warned time.Time // "Token has not been received in N ms"
	Lost   time.Time // "A processor failed, forming new configuration: token timed out"
}

// Stall is a period in which Corosync's main loop was not scheduled (stats.schedmiss).
type Stall struct {
	At  time.Time // its end
	For time.Duration
}

// Departure describes how a node left the membership. A node that joined again has none, nor has one that left before
// the log begins or in the last milliseconds.
type Departure struct {
	Node   uint32
	At     time.Time // when the ring without it was formed
	Failed bool      // without notice: a crash, a network failure or a stall; else its Corosync was stopped cleanly
}

// Daemon is the state of the Corosync process.
type Daemon int

// States of a daemon. The other fields of a Status are current only for DaemonRunning.
const (
	DaemonUnknown Daemon = iota // not queried yet
	DaemonRunning
	DaemonStarting // the process exists, but IPC is not ready (or synchronizing: TRY_AGAIN)
	DaemonStopped  // installed, not running
	DaemonHanging  // a call did not return within its deadline
	DaemonAbsent   // no Corosync tools on this machine
	DaemonDenied   // access denied (needs root or a uidgid entry)
	DaemonNone     // the agent monitors hosts without Corosync
)

// RingID identifies a membership by the representative's nodeid and a sequence number. Logs print both in hexadecimal.
type RingID struct {
	Rep uint32
	Seq uint64
}

// Next is the ring that the same representative forms at its next attempt (exec/totemsrp.c, memb_state_commit_token_create).
func (r RingID) Next() RingID { return RingID{Rep: r.Rep, Seq: r.Seq + 4} }

// Member is one entry of runtime.members.
type Member struct {
	ID            uint32
	Joined        bool // status joined (else left)
	JoinCount     uint32
	ConfigVersion uint64
}

// QuorumStatus is votequorum's view (corosync-quorumtool -s).
type QuorumStatus struct {
	Known           bool
	Provider        string
	Quorate         bool
	Expected        int
	HighestExpected int
	Total           int
	Quorum          int
	Flags           []string // Quorate, 2Node, WaitForAll, LastManStanding, AutoTieBreaker, AllowDownscale, Qdevice
	Votes           []MemberVotes
}

// MemberVotes is one row of quorumtool's membership table.
type MemberVotes struct {
	ID      uint32 `json:"id"` // 0 for the qdevice
	Name    string `json:"name"`
	Votes   int    `json:"votes"`
	Qdevice string `json:"device,omitempty"` // e.g. "A,V,NMW"; "" without a qdevice
}

// LinkStatus is knet's view of one link to one peer (stats.knet.nodeN.linkL.*), seen from the local node.
type LinkStatus struct {
	Node      uint32
	Link      int
	Enabled   bool
	Connected bool
	MTU       int
	DownCount uint64
	Sent      uint64 // data packets; knet's pings are not among them
}

// LinkFailures returns how often a link has gone down, given its DownCount. libknet also counts the moment at which it enables the link.
func LinkFailures(downCount uint64) uint64 { return max(downCount, 1) - 1 }

// SRPStats are totemsrp's counters (stats.srp.*). They reset with the daemon.
type SRPStats struct {
	Known                bool
	OperationalTokenLost uint64
	JoinsSent            uint64 // memb_join_tx
	McastRetx            uint64
	TimeSinceToken       time.Duration // time_since_token_last_received
}

// Members reads the entries of runtime.members (exec/main.c member_object_joined, member_object_left), ascending by id.
func (m Map) Members() []Member {
	byID := map[uint32]Member{}
	for key, v := range m {
		id, name, ok := numbered(key, "runtime.members.")
		if !ok {
			continue
		}
		e := byID[id]
		e.ID = id
		switch name {
		case "status":
			e.Joined = v.Text == "joined"
		case "join_count":
			e.JoinCount = uint32(v.uint())
		case "config_version":
			e.ConfigVersion = v.uint()
		}
		byID[id] = e
	}
	return slices.SortedFunc(maps.Values(byID), func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
}

// KnetLinks reads stats.knet.nodeN.linkL.* of the stats map (exec/stats.c cs_knet_stats), without the local node's entry,
// ascending by node and link.
func (m Map) KnetLinks(local uint32) []LinkStatus {
	found := map[[2]uint32]LinkStatus{}
	for key, v := range m {
		node, rest, ok := numbered(key, "stats.knet.node")
		if !ok || node == local {
			continue
		}
		link, name, ok := numbered(rest, "link")
		if !ok || link >= totem.MaxLinks {
			continue
		}
		l := found[[2]uint32{node, link}]
		l.Node, l.Link = node, int(link)
		switch n := v.uint(); name {
		case "enabled":
			l.Enabled = n != 0
		case "connected":
			l.Connected = n != 0
		case "mtu":
			l.MTU = int(n)
		case "down_count":
			l.DownCount = n
		case "tx_data_packets":
			l.Sent = n
		}
		found[[2]uint32{node, link}] = l
	}
	return slices.SortedFunc(maps.Values(found), func(a, b LinkStatus) int {
		return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Link, b.Link))
	})
}

// KnetLinkKeys returns the names below stats.knet.nodeN.linkL that LinkStatus needs.
func KnetLinkKeys() []string {
	return []string{"enabled", "connected", "mtu", "down_count", "tx_data_packets"}
}

// SRP reads stats.srp.* of the stats map (exec/stats.c cs_srp_stats).
func (m Map) SRP() SRPStats {
	n := func(name string) uint64 { return m["stats.srp."+name].uint() }
	_, known := m["stats.srp.operational_token_lost"]

	// Up to 3.1.8, Corosync keeps the time of the token in 32 bits and subtracts it from a clock of 64 bits (exec/main.c).
	// After 49.7 days of uptime the age is therefore too large by a multiple of 2^32 ms.
	tokenAge := n("time_since_token_last_received") % (1 << 32)

	return SRPStats{
		Known:                known,
		OperationalTokenLost: n("operational_token_lost"),
		JoinsSent:            n("memb_join_tx"),
		McastRetx:            n("mcast_retx"),
		TimeSinceToken:       milliseconds(tokenAge),
	}
}

// Stalls reads stats.schedmiss.* of the stats map, newest first: the last ten times when Corosync's main loop was not
// scheduled for more than 0.8 of the token (exec/stats.c, since 3.0.4).
func (m Map) Stalls() []Stall {
	var stalls []Stall
	for i := range 10 {
		prefix := "stats.schedmiss." + strconv.Itoa(i) + "."
		at, ok := m[prefix+"timestamp"]
		if !ok {
			break
		}
		ms, err := strconv.ParseFloat(m[prefix+"delay"].Text, 64)
		if err != nil || !(ms >= 0 && ms < 1e12) || at.uint() > 1<<52 {
			continue
		}
		stalls = append(stalls, Stall{At: time.UnixMilli(int64(at.uint())), For: time.Duration(ms * float64(time.Millisecond))})
	}
	return stalls
}

// NodeNames returns the names in the nodelist by node id.
func (m Map) NodeNames() map[uint32]string {
	names := map[uint32]string{}
	for key, v := range m {
		rest, ok := strings.CutSuffix(key, ".nodeid")
		if !ok || !strings.HasPrefix(key, "nodelist.node.") {
			continue
		}
		if name := m[rest+".name"].Text; name != "" {
			names[uint32(v.uint())] = name
		}
	}
	return names
}
