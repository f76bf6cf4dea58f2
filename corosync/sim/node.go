package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
)

// node is one daemon, as seen through its tools and its log.
type node struct {
	c     *Cluster
	index int
	id    uint32
	name  string

	state  corosync.Daemon
	reason string
	since  time.Time

	runtime corosync.Runtime
	written []corosync.Edit // see WriteCmap

	ring    corosync.RingID
	present []uint32                // of the newest membership
	members map[uint32]*memberInfo  // runtime.members, including former members
	peers   [][]corosync.LinkStatus // [peer's index][link's index]; the node's own entry is unused

	history     votequorum.History
	result      votequorum.Result
	decided     []uint32 // the members of votequorum's last decision
	decidedRing corosync.RingID

	// highestExpected is the most votes that a member with quorum expects.
	highestExpected int

	// windowEnds is when the timer of last_man_standing fires. It is zero if that does not run.
	windowEnds time.Time

	qdevice     *qdevice      // nil: there is no quorum device
	deviceFlags []deviceFlags // of each node, as known here
	held        bool          // the synchronization only waits for the quorum device

	servesSince time.Time // when the services were last synchronized
	delivery    delivery

	srp       corosync.SRPStats
	lastToken time.Time
	tokenAt   corosync.TokenEvents

	stoppedCleanly           bool
	poweredOff               bool
	pausedSince, pausedUntil time.Time
}

type memberInfo struct {
	joined bool
	joins  uint32
	left   corosync.Departure // if not joined
}

// dataMTU is the MTU that knet reports for 1500 bytes on IPv4 with encryption.
const dataMTU = 1397

// firstRing is the number of the long-established ring at the start.
const firstRing = 4

// begin sets the state at the start of the ring: either a long-established membership or no running daemon.
func (n *node) begin() {
	n.reset()
	if n.c.cfg.Cold {
		return
	}
	n.state, n.reason = corosync.DaemonRunning, ""
	n.ring = corosync.RingID{Rep: n.c.nodes[0].id, Seq: firstRing}
	for _, m := range n.c.nodes {
		n.present = append(n.present, m.id)
		n.members[m.id] = &memberInfo{joined: true, joins: 1}
		for l := range n.peers[m.index] {
			n.peers[m.index][l].Connected, n.peers[m.index][l].MTU = true, dataMTU
		}
	}
	if n.qdevice != nil {
		n.qdevice.establish()
	}
}

// reset resets the state, for a new process.
func (n *node) reset() {
	if n.runtime = n.c.fixed; n.written != nil {
		n.written = nil
		n.c.followTimers(n)
	}
	n.ring, n.decidedRing, n.present, n.decided = corosync.RingID{}, corosync.RingID{}, nil, nil
	n.members = map[uint32]*memberInfo{}
	n.history, n.result = votequorum.History{Members: []uint32{}, Waiting: n.c.cfg.Cold && n.c.votes.WaitForAll}, votequorum.Result{}
	n.srp, n.lastToken = corosync.SRPStats{Known: true}, n.c.now
	n.stoppedCleanly, n.pausedUntil = false, time.Time{}
	n.poweredOff = false
	n.highestExpected, n.windowEnds = 0, time.Time{}
	n.held = false
	n.deviceFlags = make([]deviceFlags, len(n.c.nodes))
	n.peers = make([][]corosync.LinkStatus, len(n.c.nodes))
	for i, m := range n.c.nodes {
		n.peers[i] = make([]corosync.LinkStatus, len(n.c.links))
		for l, number := range n.c.links {
			n.peers[i][l] = corosync.LinkStatus{Node: m.id, Link: number, Enabled: true, DownCount: 1}
		}
	}
}

// setState sets the state of the daemon.
func (n *node) setState(state corosync.Daemon, reason string) {
	if n.state != state {
		n.state, n.since = state, n.c.now
	}
	n.reason = reason
}

// apply handles an event of the ring model.
func (n *node) apply(e totem.Event) {
	switch e.Kind {
	case totem.ProcessorStarted:
		n.reset()
		n.history.Waiting = n.c.votes.WaitForAll
		n.setState(corosync.DaemonRunning, "")
		n.log("notice", "MAIN", "Corosync Cluster Engine %s starting up", n.c.cfg.Software)
	case totem.ProcessorStopped:
		if n.stoppedCleanly {
			n.log("notice", "MAIN", "Corosync Cluster Engine exiting normally")
		}
		n.pausedUntil = time.Time{}
		n.setState(corosync.DaemonStopped, "Could not initialize corosync configuration API error 2")
		if n.qdevice != nil {
			n.qdevice.end()
			n.qdevice.setFlags(deviceFlags{})
		}
	case totem.TokenReceived:
		n.lastToken = n.c.now
	case totem.TokenWarning:
		n.tokenAt.Warned = n.c.now
		n.log("notice", "TOTEM", "Token has not been received in %d ms", e.Gap.Milliseconds())
	case totem.TokenLost:
		n.tokenLost(e)
	case totem.Membership:
		n.membership(e)
	case totem.Synchronized:
		n.synchronized()
	case totem.LinkDown:
		n.linkDown(e.Peer, e.Link)
	case totem.LinkUp:
		n.linkUp(e.Peer, e.Link, e.Forced)
	case totem.FailedToReceive:
		n.log("error", "TOTEM", "FAILED TO RECEIVE")
	}
}

func (n *node) tokenLost(e totem.Event) {
	if e.State != totem.StateOperational {
		return // Corosync logs these at debug level only
	}
	n.srp.OperationalTokenLost++
	n.tokenAt.Lost = n.c.now
	t := n.runtime.Timeouts
	n.log("notice", "TOTEM", "A processor failed, forming new configuration: token timed out (%dms), waiting %dms for consensus.",
		t.Token.Milliseconds(), t.Consensus.Milliseconds())
}

// membership handles totemsrp's confchg: cmap's members change now, those of votequorum after the synchronization.
func (n *node) membership(e totem.Event) {
	n.ring = corosync.RingID{Rep: n.c.nodes[e.Ring.Rep()].id, Seq: e.Ring.Seq()}
	joined, left, failed := n.c.ids(e.Joined), n.c.ids(e.Left), n.c.ids(e.Failed)
	n.present = n.c.ids(e.Members)
	for _, id := range left {
		if m := n.members[id]; m != nil {
			m.joined, m.left = false, corosync.Departure{Node: id, At: n.c.now, Failed: slices.Contains(failed, id)}
		}
	}
	for _, id := range n.present {
		m := n.members[id]
		if m == nil {
			m = &memberInfo{}
			n.members[id] = m
		}
		if !m.joined || slices.Contains(left, id) {
			m.joined = true
			m.joins++
		}
	}
	n.held = false
	if n.qdevice != nil {
		n.qdevice.membershipChanged()
	}
	n.log("notice", "TOTEM", "A new membership (%v) was formed. Members%s%s", n.ring, listed(" joined:", joined), listed(" left:", left))
	if len(failed) > 0 {
		n.log("notice", "TOTEM", "Failed to receive the leave message.%s", listed(" failed:", failed))
	}
}

func (n *node) linkDown(peer, link int) {
	l := &n.peers[peer][link]
	l.Connected = false
	l.DownCount++
	n.log("info", "KNET", "link: host: %d link: %d is down", l.Node, l.Link)
	if !slices.ContainsFunc(n.peers[peer], func(l corosync.LinkStatus) bool { return l.Connected }) {
		n.log("warning", "KNET", "host: host: %d has no active links", l.Node)
	}
}

func (n *node) linkUp(peer, link int, forced bool) {
	l := &n.peers[peer][link]
	l.Connected, l.MTU = true, dataMTU
	if !forced {
		n.log("info", "KNET", "rx: host: %d link: %d is up", l.Node, l.Link)
	}
	n.log("info", "KNET", "link: Resetting MTU for link %d because host %d joined", l.Link, l.Node)
}

// resume ends a pause.
func (n *node) resume() {
	d := n.pausedUntil.Sub(n.pausedSince)
	at := n.pausedUntil
	n.pausedUntil = time.Time{}
	if n.state != corosync.DaemonHanging {
		return
	}
	n.setState(corosync.DaemonRunning, "")
	threshold := n.runtime.Timeouts.SchedulingPause()
	if d > threshold {
		n.log("warning", "MAIN", "Corosync main process was not scheduled (@%d) for %0.4f ms (threshold is %0.4f ms). Consider token timeout increase.",
			at.UnixMilli(), d.Seconds()*1000, threshold.Seconds()*1000)
	}
}

// ids returns the node ids of a set of processors.
func (c *Cluster) ids(s totem.Set) []uint32 {
	var ids []uint32
	for i := range s.All() {
		ids = append(ids, c.nodes[i].id)
	}
	return ids
}

// log adds a message to the daemon's log, in the format of Corosync 3.1.
func (n *node) log(level, tag, format string, args ...any) {
	stamp := n.c.now.Format("Jan 02 15:04:05.000")
	line := fmt.Sprintf("%s [%d] %s corosync %-7s [%-6s] %s", stamp, 1000+n.index, n.name, level, tag, fmt.Sprintf(format, args...))
	e, _ := logs.Parse(line, n.c.now)
	e.At = n.c.now
	n.c.out = append(n.c.out, NodeEvent{n.id, e})
}

// listed returns " joined: 1 2", or "" for an empty list.
func listed(word string, ids []uint32) string {
	if len(ids) == 0 {
		return ""
	}
	return word + " " + strings.Trim(fmt.Sprint(ids), "[]")
}
