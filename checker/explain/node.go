package explain

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// node is a node whose log was given.
type node struct {
	name     string
	id       uint32 // 0: unknown
	guessed  bool   // the id is one of several possible ones
	peers    map[uint32]bool
	members  []uint32 // of all rings of this node
	programs map[string]bool
	version  string // of Corosync
	runs     []*stretch
	signs    []*sign // ascending after Explain has sorted them
	newest   map[string]*sign
	keptFrom time.Time      // older signs were dropped; zero: none were
	ahead    time.Duration  // how far its clock is ahead of the others
	zone     *time.Location // of its log
	ends     []end
	spells   []spell
}

// learn finds the node's own id, its peers and the programs that the log covers.
func (n *node) learn(e logs.Event) {
	if len(n.programs) < 1000 {
		n.programs[e.Program] = true
	}
	switch e.Kind {
	case logs.CorosyncStart:
		n.version = e.Value("version")
	case logs.LinkDown, logs.LinkUp, logs.NoLinks:
		n.peers[e.ID("node")] = true
	case logs.Members:
		ids := e.IDs("nodes")
		if len(ids) == 1 && e.Int("count") == 1 { // alone
			n.id = ids[0]
		}
		n.addMembers(ids)
	case logs.NewMembership:
		n.addMembers(e.IDs("joined"))
		n.addMembers(e.IDs("left"))
	case logs.PmxcfsMembers: // pairs of node id and PID: the node's own PID identifies it
		for id, process := range processes(e) {
			if process == strconv.Itoa(e.PID) {
				n.id = id
			}
		}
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

func (n *node) addMembers(ids []uint32) {
	if len(n.members) < 1000 {
		n.members = appendNew(n.members, ids...)
	}
}

// identify assigns ids to the nodes that did not log their own: the id from the configuration, or one that no other node has and that the
// node never logged as a peer.
func (l *Logs) identify() {
	taken := map[uint32]bool{}
	var all []uint32
	for _, n := range l.nodes {
		if l.Config != nil {
			for _, c := range l.Config.Nodes {
				if name, _, _ := strings.Cut(c.Name, "."); name == n.name {
					n.id = c.ID
				}
			}
		}
		taken[n.id] = true
		all = slices.AppendSeq(append(all, n.members...), maps.Keys(n.peers))
	}
	slices.Sort(all)
	all = slices.Compact(all)
	guessing := false
	for {
		var next *node
		var free []uint32
		for _, n := range l.nodes {
			if n.id != 0 || len(n.peers) == 0 {
				continue
			}
			left := slices.DeleteFunc(slices.Clone(all), func(id uint32) bool { return taken[id] || n.peers[id] })
			if len(left) > 0 && (next == nil || len(left) < len(free)) {
				next, free = n, left
			}
		}
		if next == nil {
			break
		}
		guessing = guessing || len(free) > 1
		next.id, next.guessed = free[0], guessing
		taken[next.id] = true
	}
	for i, n := range l.nodes {
		if n.id == 0 {
			n.id = noID + uint32(i)
		}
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

// names returns the sorted names of nodes. A guessed id gets a name only if the whole group is certain: two nodes may be known to have the
// ids 4 and 5, but not which has which.
func (l *Logs) names(ids []uint32) []string {
	var out []string
	for _, id := range ids {
		n := l.byID(id)
		if n != nil && (!n.guessed || l.wholeSet(ids)) {
			out = append(out, n.name)
		} else {
			out = append(out, l.configuredName(id))
		}
	}
	slices.Sort(out)
	return out
}

// wholeSet reports whether every other assignment of the guessed ids gives the same set of names.
func (l *Logs) wholeSet(ids []uint32) bool {
	for _, n := range l.nodes {
		if !n.guessed || !slices.Contains(ids, n.id) {
			continue
		}
		for _, o := range l.nodes {
			if o.guessed && !slices.Contains(ids, o.id) && !n.peers[o.id] && !o.peers[n.id] {
				return false
			}
		}
	}
	return true
}

// own converts a time to the node's own clock and time zone.
func (n *node) own(t time.Time) time.Time { return t.Add(n.ahead).In(n.zone) }

// configuredName returns the name of a node in corosync.conf, or "node ID".
func (l *Logs) configuredName(id uint32) string {
	if l.Config != nil {
		for _, c := range l.Config.Nodes {
			if c.ID == id && c.Name != "" {
				return c.Name
			}
		}
	}
	return fmt.Sprintf("node %d", id)
}

// clockNoise is the largest difference between clocks that is ignored: many logs have whole seconds, and members of a ring log it one after another.
const clockNoise = 2 * time.Second

// align corrects the times of nodes whose clock or time zone differs from that of most others. All members log a new ring within a fraction of a second.
func (l *Logs) align() {
	rings := map[string]map[*node]time.Time{}
	for _, n := range l.nodes {
		for _, s := range n.signs {
			if s.Kind != logs.NewMembership {
				continue
			}
			ring := s.Value("ring")
			if rings[ring] == nil {
				rings[ring] = map[*node]time.Time{}
			}
			rings[ring][n] = s.At
		}
	}
	known := map[*node]bool{}
	for _, ring := range slices.SortedFunc(maps.Keys(rings), func(a, b string) int { return cmp.Or(len(rings[b])-len(rings[a]), cmp.Compare(a, b)) }) {
		formed := rings[ring]
		if len(formed) < 2 {
			break
		}
		var reference []time.Time // the times shown by clocks that are right, or whose difference is known
		for _, n := range l.nodes {
			if at, ok := formed[n]; ok && (known[n] || len(known) == 0) {
				reference = append(reference, at.Add(-n.ahead))
			}
		}
		if len(reference) == 0 { // these nodes share no ring with the earlier ones
			for _, at := range formed {
				reference = append(reference, at)
			}
		}
		slices.SortFunc(reference, time.Time.Compare)
		for n, at := range formed {
			if d := at.Sub(reference[(len(reference)-1)/2]); !known[n] && d.Abs() >= clockNoise {
				n.ahead = d
			}
			known[n] = true
		}
	}
	for _, n := range l.nodes {
		n.zone = n.runs[0].first.Location()
		at := func(t time.Time) time.Time { return t.Add(-n.ahead).In(l.nodes[0].zone) }
		for _, s := range n.signs {
			s.At, s.last = at(s.At), at(s.last)
		}
		for _, r := range n.runs {
			r.first, r.last = at(r.first), at(r.last)
			if l.span.first.IsZero() || r.first.Before(l.span.first) {
				l.span.first = r.first
			}
			l.span.last = maxTime(l.span.last, r.last)
		}
	}
}
