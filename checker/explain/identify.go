package explain

import (
	"fmt"
	"maps"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// usualFiles are names of files that say nothing about the node that they come from.
var usualFiles = []string{"", "-", "journal", "journalctl", "syslog", "messages", "daemon", "corosync", "pacemaker", "log", "logs", "var", "cluster", "tmp"}

// nodeOfFile returns a name for the node whose log is in a file: that of the file, or of a folder above it.
func nodeOfFile(file string) string {
	for file != "" {
		var name string
		file, name = path.Split(strings.TrimRight(file, "/"))
		if name, _, _ = strings.Cut(name, "."); !slices.Contains(usualFiles, name) {
			return format.Plain(name)
		}
	}
	return "this-node"
}

// rename gives a node whose lines have no host the name by which pmxcfs or its LRM knows it.
func (l *Logs) rename(n *node) {
	if !n.nameless {
		return
	}

	var names []string
	for _, s := range n.signs {
		lock, isAgentLock := strings.CutPrefix(s.Value("lock"), agentLockStart)
		switch {
		case s.Cut:
		case s.Kind == logs.PmxcfsStart:
			names = appendNew(names, s.Value("node"))
		case isAgentLock && s.daemon() == logs.LRM:
			names = appendNew(names, strings.TrimSuffix(lock, agentLockEnd))
		}
	}
	if len(names) == 1 && names[0] != "" && l.byName(names[0]) == nil {
		n.name = names[0]
	}
}

// identify gives each node its id: the one that it logged, the one in the configuration, or one that no other node has
// and that the node never logged as a peer.
func (l *Logs) identify() {
	taken := map[uint32]bool{}
	var all []uint32
	for _, n := range l.nodes {
		if !n.traced {
			n.id = n.loggedID()
		}
		if id := l.configuredID(n.name); id != 0 {
			n.id = id
			n.guessed = false
		}
		taken[n.id] = true
		all = slices.AppendSeq(append(all, n.members...), maps.Keys(n.peers))
	}
	slices.Sort(all)
	all = slices.Compact(all)

	// The node with the fewest possible ids chooses first. After a choice among several, all further ones are guesses.
	guessing := false
	for {
		var next *node
		var free []uint32
		for _, n := range l.nodes {
			if n.id != 0 {
				continue
			}
			possible := n.possibleIDs(all, taken)
			if len(possible) > 1 {
				possible = l.mirrored(n, possible, len(all))
			}
			if len(possible) > 0 && (next == nil || len(possible) < len(free)) {
				next, free = n, possible
			}
		}
		if next == nil {
			break
		}
		guessing = guessing || len(free) > 1
		next.id = l.likeliest(next, free)
		next.guessed = guessing
		taken[next.id] = true
	}

	l.presume(slices.DeleteFunc(all, func(id uint32) bool { return taken[id] }))
	for i, n := range l.nodes {
		if n.id == 0 {
			n.id = noID + uint32(i)
		}
	}
}

// loggedID returns the id that the node's own lines show most often, or 0.
func (n *node) loggedID() (id uint32) {
	for _, candidate := range slices.Sorted(maps.Keys(n.ownIDs)) {
		if n.ownIDs[candidate] > n.ownIDs[id] {
			id = candidate
		}
	}
	n.guessed = len(n.ownIDs) > 1
	return id
}

// configuredID returns the id of a node in corosync.conf, or 0.
func (l *Logs) configuredID(name string) uint32 {
	if l.Config == nil {
		return 0
	}
	for _, c := range l.Config.Nodes {
		if strings.EqualFold(shortName(c.Name), name) {
			return c.ID
		}
	}
	return 0
}

// possibleIDs returns the ids that the node can have: it is no peer of its own, and a member of all its rings. It
// returns nil if the log has no clue.
func (n *node) possibleIDs(all []uint32, taken map[uint32]bool) []uint32 {
	possible := slices.DeleteFunc(slices.Clone(all), func(id uint32) bool { return taken[id] || n.peers[id] })
	clue := len(n.peers) > 0
	for _, s := range n.signs {
		if s.Kind != logs.Members {
			continue
		}
		if ids := s.IDs("nodes"); len(ids) > 0 && len(ids) == s.Int("count") {
			possible = slices.DeleteFunc(possible, func(id uint32) bool { return !slices.Contains(ids, id) })
			clue = true
		}
	}
	if !clue {
		return nil
	}
	return possible
}

// mirrored narrows the possible ids of a node by its links, which fail at both ends. If the logs of all members are
// given, and this node alone lost a link to another one, it is the node to which that one lost a link.
func (l *Logs) mirrored(n *node, possible []uint32, members int) []uint32 {
	if len(l.nodes) < members {
		return possible
	}
	if lost := l.onlyPartner(n); len(lost) == 1 && slices.Contains(possible, lost[0]) {
		return lost
	}
	for _, id := range n.lostLinksTo() {
		other := l.byID(id)
		rival := func(o *node) bool { return o != n && slices.Contains(o.lostLinksTo(), id) }
		if other == nil || other.guessed || slices.ContainsFunc(l.nodes, rival) {
			continue
		}
		if lost := other.lostLinksTo(); len(lost) == 1 && slices.Contains(possible, lost[0]) {
			return lost
		}
	}
	return possible
}

// onlyPartner returns the ids that the other node lost, if just two nodes lost links, each to one id, and each time together.
func (l *Logs) onlyPartner(n *node) []uint32 {
	if len(n.lostLinksTo()) != 1 {
		return nil
	}

	others := slices.DeleteFunc(slices.Clone(l.nodes), func(o *node) bool { return o == n || len(o.lostLinksTo()) == 0 })
	if len(others) != 1 || slices.Equal(n.lostLinksTo(), others[0].lostLinksTo()) {
		return nil
	}

	downs := func(o *node) []*sign { return o.between(time.Time{}, o.until(), logs.LinkDown) }
	together := func(a, b *sign) bool { return a.At.Sub(b.At).Abs() <= time.Second }
	if len(downs(n)) < 2 || !slices.EqualFunc(downs(n), downs(others[0]), together) {
		return nil
	}
	return others[0].lostLinksTo()
}

// likeliest chooses among the possible ids of a node. Links fail at both ends, so a node that lost a link is most likely
// one to which a link was lost, and any other node is not.
func (l *Logs) likeliest(n *node, possible []uint32) uint32 {
	var lost []uint32
	for _, o := range l.nodes {
		lost = appendNew(lost, o.lostLinksTo()...)
	}
	lostOne := len(n.lostLinksTo()) > 0
	return possible[max(0, slices.IndexFunc(possible, func(id uint32) bool { return slices.Contains(lost, id) == lostOne }))]
}

// lostLinksTo returns the nodes to which a link went down.
func (n *node) lostLinksTo() (ids []uint32) {
	for _, s := range n.between(time.Time{}, n.until(), logs.LinkDown) {
		ids = appendNew(ids, s.ID("node"))
	}
	return ids
}

// presume gives the only id that is left to the only node that ran Corosync and can have it.
func (l *Logs) presume(free []uint32) {
	if len(free) != 1 {
		return
	}
	candidates := slices.DeleteFunc(slices.Clone(l.nodes), func(n *node) bool {
		return n.id != 0 || !n.daemons[logs.Corosync] || len(n.peers) > 0 || len(n.members) > 0
	})
	if len(candidates) != 1 || l.Config != nil && l.configuredName(free[0]) != numbered(free[0]) {
		return
	}

	// A node that was in a ring meanwhile may be a third one, which no line names.
	n := candidates[0]
	rival := func(o *node) bool { return o.guessed && !o.peers[free[0]] }
	if !n.has(time.Time{}, n.until(), logs.Retransmit) && !slices.ContainsFunc(l.nodes, rival) {
		n.id = free[0]
		n.presumed = true
	}
}

// noID is the first of the placeholder ids for nodes whose id cannot be found.
const noID = math.MaxUint32 - maxNodes

// byID returns the node with an id, or nil if its log was not given.
func (l *Logs) byID(id uint32) *node {
	i := slices.IndexFunc(l.nodes, func(n *node) bool { return n.id == id && id != 0 })
	if i < 0 {
		return nil
	}
	return l.nodes[i]
}

// byName returns the node that a message names, or nil if its log was not given.
func (l *Logs) byName(host string) *node {
	i := slices.IndexFunc(l.nodes, func(n *node) bool { return strings.EqualFold(n.name, shortName(host)) })
	if i < 0 {
		return nil
	}
	return l.nodes[i]
}

// names returns the sorted names of nodes. A guessed id gets a name only if the whole group is certain: two nodes may be
// known to have the ids 4 and 5, but not which has which.
func (l *Logs) names(ids []uint32) []string {
	whole := l.wholeSet(ids)

	var out []string
	for _, id := range ids {
		n := l.byID(id)
		if n != nil && (!n.guessed || whole) {
			out = append(out, n.name)
		} else {
			out = append(out, l.configuredName(id))
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// wholeSet reports whether every other assignment of the guessed ids gives the same set of names.
func (l *Logs) wholeSet(ids []uint32) bool {
	var inside, outside []*node
	for _, n := range l.nodes {
		switch {
		case !n.guessed:
		case slices.Contains(ids, n.id):
			inside = append(inside, n)
		default:
			outside = append(outside, n)
		}
	}
	if len(inside) == 0 {
		return true
	}

	withoutLog := map[uint32]bool{}
	for _, n := range l.nodes {
		for _, id := range slices.AppendSeq(slices.Clone(n.members), maps.Keys(n.peers)) {
			withoutLog[id] = true
		}
	}
	maps.DeleteFunc(withoutLog, func(id uint32, _ bool) bool { return l.byID(id) != nil })

	for _, n := range inside {
		if slices.ContainsFunc(outside, func(o *node) bool { return !n.peers[o.id] && !o.peers[n.id] }) {
			return false
		}
		for id := range withoutLog {
			if !n.peers[id] { // it may as well be that node
				return false
			}
		}
	}
	return true
}

// surelyNamed reports whether no guess decides which nodes have these ids.
func (l *Logs) surelyNamed(ids []uint32) bool {
	doubtful := func(id uint32) bool {
		n := l.byID(id)
		return n != nil && (n.presumed || len(n.ownIDs) > 1 && n.guessed)
	}
	return !slices.ContainsFunc(ids, doubtful) && l.wholeSet(ids)
}

// configuredName returns the name of a node in corosync.conf, or "node ID".
func (l *Logs) configuredName(id uint32) string {
	if l.Config != nil {
		for _, c := range l.Config.Nodes {
			if c.ID == id && c.Name != "" {
				return c.Name
			}
		}
	}
	for _, e := range l.fenced {
		if e.node.id == id {
			return e.node.name
		}
	}
	return numbered(id)
}

func numbered(id uint32) string { return fmt.Sprintf("node %d", id) }

// allIDs returns the ids of all nodes that the logs and the configuration mention.
func (l *Logs) allIDs() []uint32 {
	var ids []uint32
	for _, n := range l.nodes {
		ids = slices.AppendSeq(append(ids, n.members...), maps.Keys(n.peers))
		if n.id < noID {
			ids = append(ids, n.id)
		}
	}
	if l.Config != nil {
		for _, c := range l.Config.Nodes {
			ids = append(ids, c.ID)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}
