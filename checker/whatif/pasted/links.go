package pasted

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// linkRun is one output of corosync-cfgtool -s or -n.
type linkRun struct {
	line      int    // It begins here.
	local     uint32 // It is 0 if the output does not tell.
	transport string
	byLink    bool // It is the output of -s, which lists every node. That of -n lists only reachable ones.
	links     map[int]*link
	reachable []uint32 // These are the nodes in the output of -n.
	last      *link    // The next lines of -s are about it.
	invalid   int      // This is the first line with a number out of range, or 0.
}

// link is the state of one link at one node.
type link struct {
	address   string
	connected map[uint32]bool   // It has every node that is listed, and in the output of -s also the local one.
	addresses map[uint32]string // These are the addresses of peers.
	positions []bool            // Some versions and -b list the nodes without ids, in ascending order.
	whole     string            // Without knet there is one status for all nodes.
}

var (
	localLine     = lazyregexp.New(`^Local node ID (\d+)(?:, transport (\w+))?$`)
	linkLine      = lazyregexp.New(`^(?:LINK|RING) ID (\d+)\b`)
	addressLine   = lazyregexp.New(`^(?:addr|id) = (\S+)$`)
	nodeLine      = lazyregexp.New(`^node(id)?:? (\d+): (localhost|connected|disconnected|knet error|config error|link enabled: ?\d link connected: ?\d)`)
	briefLine     = lazyregexp.New(`^status = ([0-3n?d]+)$`)
	wholeLine     = lazyregexp.New(`^status = (.+)$`)
	reachableLine = lazyregexp.New(`^nodeid: (\d+) reachable\b`)
	pathLine      = lazyregexp.New(`^LINK: (\d+) [a-z ]*\((\S*?)(?:->(\S*))?\) (.*) mtu: \d+$`)
)

// addLink reports whether the line belongs to a run of corosync-cfgtool.
func (r *reader) addLink(number int, line string) bool {
	current := func(ended func(*linkRun) bool) *linkRun {
		if n := len(r.links); n == 0 || ended(r.links[n-1]) {
			r.links = append(r.links, &linkRun{line: number, links: map[int]*link{}})
		}
		return r.links[len(r.links)-1]
	}

	if m := localLine.FindStringSubmatch(line); m != nil {
		run := current(func(*linkRun) bool { return true })
		run.local = run.id(number, m[1])
		run.transport = m[2]
		return true
	}

	if m := linkLine.FindStringSubmatch(line); m != nil {
		n, _ := strconv.Atoi(m[1])
		run := current(func(run *linkRun) bool { return len(run.reachable) > 0 || run.links[n] != nil })
		run.byLink = true
		run.last = run.link(number, m[1])
		return true
	}

	if m := reachableLine.FindStringSubmatch(line); m != nil {
		n, _ := strconv.ParseUint(m[1], 10, 32)
		run := current(func(run *linkRun) bool { return run.byLink || slices.Contains(run.reachable, uint32(n)) })
		run.reachable = append(run.reachable, run.id(number, m[1]))
		return true
	}

	return len(r.links) > 0 && r.links[len(r.links)-1].addDetail(number, line)
}

// addDetail reports whether the line is about the link or the node that the run has listed last.
func (run *linkRun) addDetail(number int, line string) bool {
	if m := pathLine.FindStringSubmatch(line); m != nil && len(run.reachable) > 0 {
		peer := run.reachable[len(run.reachable)-1]
		l := run.link(number, m[1])
		l.address = m[2]
		l.addresses[peer] = m[3]
		l.connected[peer] = slices.Contains(strings.Fields(m[4]), "connected")
		return true
	}

	l := run.last
	if l == nil {
		return false
	}

	if m := addressLine.FindStringSubmatch(line); m != nil {
		l.address = m[1]
		return true
	}

	if m := nodeLine.FindStringSubmatch(line); m != nil {
		connected := m[3] == "localhost" || m[3] == "connected" || strings.HasSuffix(m[3], "1")
		if m[1] == "" {
			l.positions = append(l.positions, connected)
			return true
		}

		id := run.id(number, m[2])
		l.connected[id] = connected
		if m[3] == "localhost" {
			run.local = id
		}
		return true
	}

	if m := briefLine.FindStringSubmatch(line); m != nil {
		for _, c := range m[1] {
			l.positions = append(l.positions, strings.ContainsRune("23n", c))
		}
		return true
	}

	if m := wholeLine.FindStringSubmatch(line); m != nil {
		l.whole = m[1]
		return true
	}

	return line == "status:"
}

// id reads a node id.
func (run *linkRun) id(line int, text string) uint32 {
	id, err := strconv.ParseUint(text, 10, 32)
	if (err != nil || id == 0) && run.invalid == 0 {
		run.invalid = line
	}
	return uint32(id)
}

// link returns the link with a number, and adds it if it is new.
func (run *linkRun) link(line int, text string) *link {
	n, err := strconv.Atoi(text)
	if (err != nil || n >= totem.MaxLinks) && run.invalid == 0 {
		run.invalid = line
	}

	if run.links[n] == nil {
		run.links[n] = &link{connected: map[uint32]bool{}, addresses: map[uint32]string{}}
	}
	return run.links[n]
}

// numbers returns the numbers of the links in ascending order.
func (run *linkRun) numbers() []int { return slices.Sorted(maps.Keys(run.links)) }

// listed returns the nodes that the run names, in ascending order.
func (run *linkRun) listed() []uint32 {
	ids := append([]uint32{run.local}, run.reachable...)
	for _, l := range run.links {
		ids = slices.AppendSeq(ids, maps.Keys(l.connected))
	}

	slices.Sort(ids)
	return slices.Compact(ids)
}

// check returns an error if lines of the run are missing.
func (run *linkRun) check() error {
	if run.invalid > 0 {
		return &Error{run.invalid, "invalid number of a node or link", hintComplete}
	}
	if run.local == 0 {
		return cut(run.line, `it lacks the line "Local node ID"`)
	}
	if len(run.reachable) > 0 && len(run.links) == 0 {
		return cut(run.line, "it has no links to node %d", run.reachable[0])
	}

	listed := run.listed()
	for _, n := range run.numbers() {
		l := run.links[n]
		switch first := run.links[run.numbers()[0]]; {
		case l.whole != "":
		case len(l.connected)+len(l.positions) == 0, len(l.positions) != len(first.positions):
			return cut(run.line, "it lacks the status of link %d", n)
		case len(l.positions) == 0:
			for _, id := range listed {
				if _, ok := l.connected[id]; !ok && (run.byLink || id != run.local) {
					return cut(run.line, "it lacks node %d on link %d", id, n)
				}
			}
		}
	}

	return nil
}

// down returns the peers that a link does not reach, of the nodes with these ids in ascending order.
func (run *linkRun) down(number int, ids []uint32) (peers []uint32) {
	l := run.links[number]

	for i, id := range ids {
		var connected bool
		switch {
		case id == run.local:
			continue
		case l == nil: // The output of -n has no link if no node is reachable.
		case l.whole != "":
			connected = !strings.Contains(l.whole, "FAULTY")
		case len(l.positions) > 0:
			connected = l.positions[i]
		default:
			connected = l.connected[id]
		}

		if !connected {
			peers = append(peers, id)
		}
	}

	return peers
}

// positions returns how many nodes the run lists without their ids.
func (run *linkRun) positions() int {
	for _, l := range run.links {
		if len(l.positions) > 0 {
			return len(l.positions)
		}
	}
	return 0
}

// chooseLinks keeps the last run of each node.
func (s *Status) chooseLinks(runs []*linkRun) error {
	for _, run := range runs {
		if err := run.check(); err != nil {
			return err
		}

		if len(run.links) == 0 && s.quorum == nil {
			return &Error{run.line, "corosync-cfgtool lists no node: its output is cut off, or it reaches none",
				"corosync-cfgtool -s also lists the nodes that it does not reach"}
		}

		i := slices.IndexFunc(s.links, func(old *linkRun) bool { return old.local == run.local })
		if i < 0 {
			s.links = append(s.links, run)
			continue
		}

		old := s.links[i]
		if old.byLink == run.byLink || !run.agrees(old) {
			s.Note("corosync-cfgtool ran twice on node %d; the later run, on line %d, is used", run.local, run.line)
			s.links[i] = run
		} else if run.byLink { // It shows the unreachable nodes, too.
			s.links[i] = run
		}
	}

	return nil
}

// agrees reports whether two runs of one node show the same links as down.
func (run *linkRun) agrees(other *linkRun) bool {
	if run.positions() > 0 || other.positions() > 0 {
		return false
	}

	ids := append(run.listed(), other.listed()...)
	return !slices.ContainsFunc(append(run.numbers(), other.numbers()...), func(n int) bool {
		return !slices.Equal(run.down(n, ids), other.down(n, ids))
	})
}
