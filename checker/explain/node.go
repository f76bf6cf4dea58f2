package explain

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// node is a node whose log was given.
type node struct {
	name     string
	nameless bool // its lines have no host, and name comes from its file

	id        uint32 // 0: unknown
	traced    bool   // the id comes from a trace
	guessed   bool   // the id is one of several possible ones
	presumed  bool   // the log says nothing about the id, and only this one is left
	ownIDs    map[uint32]int
	peers     map[uint32]bool
	members   []uint32     // of all rings of this node
	ringSizes map[int]bool // of its lists of members
	links     map[int]bool // that its log mentions

	programs  map[string]bool
	daemons   map[logs.Daemon]bool
	processes map[process]*stretch // of Corosync and pmxcfs
	writer    writer               // of the previous line
	known     bool                 // the log has a message of the catalogue
	verified  bool                 // pmxcfs found its data equal to that of the others
	version   string               // of Corosync

	span     stretch // of its lines
	seconds  seconds // by its own clock
	markers  []*marker
	signs    []*sign // ascending after settle
	newest   map[string]*sign
	keptFrom time.Time      // older signs were dropped; zero: none were
	ahead    time.Duration  // how far its clock is ahead of the others
	zone     *time.Location // of its log

	ends   []end
	spells []quorumGap
	downs  []down
}

// process is a running daemon.
type process struct {
	daemon logs.Daemon
	pid    int
}

// writer is a process that logs. Its lines come in rows, so it is looked up once for each row.
type writer struct {
	program string
	pid     int
	life    *stretch // its entry in node.processes, or nil
}

// maxLearned limits each of the sets that a node learns from its log.
const maxLearned = 1000

func newNode(name string) *node {
	return &node{
		name: name, ownIDs: map[uint32]int{}, peers: map[uint32]bool{}, links: map[int]bool{}, ringSizes: map[int]bool{},
		programs: map[string]bool{}, daemons: map[logs.Daemon]bool{}, processes: map[process]*stretch{},
		seconds: seconds{blocks: map[int64]*block{}}, newest: map[string]*sign{},
	}
}

// learn takes from a line what the log covers, and what it says about the node's id, its peers and its links.
func (n *node) learn(e logs.Event) {
	n.span.include(e.At)
	n.known = n.known || e.Kind != ""

	if w := &n.writer; e.Program != w.program || e.PID != w.pid || len(n.programs) == 0 {
		*w = writer{e.Program, e.PID, n.learnProgram(e)}
	}
	if n.writer.life != nil {
		n.writer.life.include(e.At)
	}
	if e.Tag == knetTag && e.Value("link") != "" && len(n.links) < maxLearned {
		n.links[e.Int("link")] = true
	}

	switch e.Kind {
	case logs.CorosyncStart:
		n.version = e.Value("version")
	case logs.LinkDown, logs.LinkUp:
		n.addPeers(e.IDs("node"))
	case logs.LeaveMissing:
		n.addPeers(e.IDs("failed"))
		n.addMembers(e.IDs("failed"))
	case logs.NewMembership:
		n.addPeers(e.IDs("left"))
		if joined := e.IDs("joined"); len(joined) > 1 { // A node joins only its own first ring, where it is alone.
			n.addPeers(joined)
		}
		n.addMembers(e.IDs("joined"))
		n.addMembers(e.IDs("left"))
	case logs.Members:
		ids := e.IDs("nodes")
		n.ringSizes[min(e.Int("count"), maxLearned)] = true
		if len(ids) == 1 && e.Int("count") == 1 { // alone
			n.addOwnID(ids[0])
		}
		n.addMembers(ids)
	case logs.PmxcfsVerified:
		n.verified = true
	case logs.PmxcfsMembers:
		n.learnFromPIDs(e)
	}
}

// knetTag marks the lines of Kronosnet.
const knetTag = "KNET"

// learnProgram notes the program of a line. It returns the period of its process, or nil if that is not followed.
func (n *node) learnProgram(e logs.Event) *stretch {
	daemon := logs.DaemonOf(e.Program)
	if !n.programs[e.Program] && (len(n.programs) < maxLearned || daemon != logs.NoDaemon) {
		n.programs[strings.Clone(e.Program)] = true
		n.daemons[daemon] = true
	}
	if daemon != logs.Corosync && daemon != logs.Pmxcfs || e.PID == 0 {
		return nil
	}

	p := process{daemon, e.PID}
	if n.processes[p] == nil && len(n.processes) < maxLearned {
		n.processes[p] = &stretch{}
	}
	return n.processes[p]
}

// learnFromPIDs finds the node's id in pairs of id and PID. Nodes that boot alike often have the same PID.
func (n *node) learnFromPIDs(e logs.Event) {
	var own []uint32
	for id, pid := range processes(e) {
		if pid == strconv.Itoa(e.PID) {
			own = append(own, id)
		}
	}
	if len(own) == 1 && !e.Cut {
		n.addOwnID(own[0])
	}
}

// processes returns the PIDs of pmxcfs on all reachable nodes, by node id.
func processes(e logs.Event) map[uint32]string {
	out := map[uint32]string{}
	for m := range strings.SplitSeq(e.Value("members"), ", ") {
		id, process, _ := strings.Cut(m, "/")
		if i, err := strconv.ParseUint(id, 10, 32); err == nil {
			out[uint32(i)] = process
		}
	}
	return out
}

func (n *node) addOwnID(id uint32) {
	if len(n.ownIDs) < maxLearned {
		n.ownIDs[id]++
	}
}

func (n *node) addPeers(ids []uint32) {
	for _, id := range ids {
		if len(n.peers) < maxLearned {
			n.peers[id] = true
		}
	}
}

func (n *node) addMembers(ids []uint32) {
	if len(n.members) < maxLearned {
		n.members = appendNew(n.members, ids...)
	}
}

// relevant reports whether the log has anything to do with a cluster or its hosts.
func (n *node) relevant() bool {
	for daemon := range n.daemons {
		if daemon != logs.NoDaemon {
			return true
		}
	}
	return n.known || len(n.markers) > 0
}

// sparse reports whether the log lacks the programs that show how a boot ended, as that of `journalctl -u corosync` does.
func (n *node) sparse() bool { return !n.daemons[logs.Kernel] && !n.daemons[logs.WatchdogMux] }

// until returns the time of the node's last line.
func (n *node) until() time.Time { return n.span.last }

// own converts a time to the node's own clock and time zone.
func (n *node) own(t time.Time) time.Time { return t.Add(n.ahead).In(n.zone) }

// lastBefore returns the time of the last line in a second before that of t, or zero if there is none.
func (n *node) lastBefore(t time.Time) time.Time {
	second := n.own(t).Truncate(time.Second).Add(-n.ahead)
	if n.span.last.Before(second) {
		return n.span.last
	}

	var at time.Time
	if logged := n.seconds.before(n.own(t)); !logged.IsZero() {
		at = logged.Add(-n.ahead)
	}
	if earlier := n.between(time.Time{}, second.Add(-1)); len(earlier) > 0 {
		at = instants.Later(at, earlier[len(earlier)-1].At)
	}
	if at.IsZero() {
		return at
	}
	return at.In(n.span.last.Location())
}

// between returns the signs of the node in a period, both ends included; if kinds are given, only these.
func (n *node) between(from, to time.Time, kinds ...logs.Kind) []*sign {
	all := signsBetween(n.signs, from, to)
	if len(kinds) == 0 {
		return all
	}

	var out []*sign
	for _, s := range all {
		if slices.Contains(kinds, s.Kind) {
			out = append(out, s)
		}
	}
	return out
}

// signsBetween returns the part of ascending signs from one instant to another, including both.
func signsBetween(signs []*sign, from, to time.Time) []*sign {
	i, _ := slices.BinarySearchFunc(signs, from, func(s *sign, t time.Time) int { return s.At.Compare(t) })
	j, _ := slices.BinarySearchFunc(signs, to.Add(1), func(s *sign, t time.Time) int { return s.At.Compare(t) })
	return signs[i:max(i, j)]
}

// first returns the first sign of one of these kinds in a period, or nil.
func (n *node) first(from, to time.Time, kinds ...logs.Kind) *sign {
	for _, s := range n.between(from, to) {
		if slices.Contains(kinds, s.Kind) {
			return s
		}
	}
	return nil
}

// has reports whether the node logged one of these kinds in a period.
func (n *node) has(from, to time.Time, kinds ...logs.Kind) bool {
	return n.first(from, to, kinds...) != nil
}

// around reports whether the node logged one of these kinds at most d before or after the sign.
func (s *sign) around(d time.Duration, kinds ...logs.Kind) bool {
	return s.node.has(s.At.Add(-d), s.At.Add(d), kinds...)
}

// amid is like around, but also finds a message that began long before and was still repeated at that time.
func (s *sign) amid(d time.Duration, kinds ...logs.Kind) bool {
	return slices.ContainsFunc(s.node.between(time.Time{}, s.At.Add(d), kinds...), func(o *sign) bool { return !o.last.Before(s.At.Add(-d)) })
}

// signs returns the signs of all nodes in a period, the oldest first.
func (l *Logs) signs(from, to time.Time, kinds ...logs.Kind) (out []*sign) {
	for _, n := range l.nodes {
		out = append(out, n.between(from, to, kinds...)...)
	}
	slices.SortStableFunc(out, func(a, b *sign) int { return a.At.Compare(b.At) })
	return out
}

// has reports whether any log covers a daemon.
func (l *Logs) has(daemon logs.Daemon) bool {
	return slices.ContainsFunc(l.nodes, func(n *node) bool { return n.daemons[daemon] })
}

// pacemaker reports whether the logs are those of a Pacemaker cluster. Nothing about Proxmox VE applies to it.
func (l *Logs) pacemaker() bool {
	return (l.has(logs.Pacemaker) || l.has(logs.SBD)) && !l.has(logs.Pmxcfs)
}
