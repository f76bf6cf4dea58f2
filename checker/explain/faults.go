package explain

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// fault is one thing that went wrong, from its first sign to its last.
type fault struct {
	*cause
	confidence Confidence
	nodes      []*node  // the affected nodes; for a fault of the network, the nodes that logged it
	ids        []uint32 // ids of the affected nodes, including those whose log is missing
	sides      [2][]uint32
	link       int     // the only affected link, or incident.AllLinks
	blamed     string  // node whose key differs
	blackout   stretch // period in which no link worked; zero: there was none, or it is unknown
	from, to   time.Time
	signs      []*sign
	impact
}

// quietPeriod is the quiet period after which the same trouble counts as a new fault.
const quietPeriod = 5 * time.Minute

// find returns all faults, the oldest first.
func (l *Logs) find() []*fault {
	faults := l.proven()
	faults = append(faults, l.stops(faults)...)
	faults = append(faults, l.outages(faults)...)
	for _, f := range faults {
		f.impact = l.impactOf(f)
	}
	faults = append(faults, l.unexplained(faults)...)
	slices.SortStableFunc(faults, func(a, b *fault) int { return a.from.Compare(b.from) })
	return faults
}

// unexplained finds nodes without quorum, and nodes that had stopped before their log begins, that no known fault explains.
func (l *Logs) unexplained(known []*fault) (out []*fault) {
	add := func(c *cause, n *node, from, to time.Time, s *sign) {
		f := &fault{cause: c, confidence: c.confidence, from: from, to: to, nodes: []*node{n}, ids: []uint32{n.id}, link: incident.AllLinks, signs: []*sign{s}}
		f.impact = l.impactOf(f)
		out = append(out, f)
	}
	for _, n := range l.nodes {
		for _, s := range n.spells {
			explained := slices.ContainsFunc(known, func(f *fault) bool {
				return slices.ContainsFunc(f.spells, func(o spell) bool { return o.sign == s.sign })
			})
			if !explained && !n.has(s.sign.At.Add(-quietPeriod), s.to.Add(nearby), logs.Shutdown) {
				add(isolated, n, s.sign.At, s.to, s.sign)
			}
		}
		for _, s := range n.signs {
			if s.Kind == logs.UncleanEnd && n.lastBefore(s.At.Add(-nearby)).IsZero() {
				add(unseen, n, s.At, s.At, s)
				break
			}
		}
	}
	return out
}

// proven finds the faults that messages prove.
func (l *Logs) proven() (out []*fault) {
	for _, c := range causes {
		var found []*sign
		for _, n := range l.nodes {
			for _, s := range n.signs {
				if slices.Contains(c.signs, s.Kind) && (c.when == nil || c.when(l, s)) {
					found = append(found, s)
				}
			}
		}
		slices.SortStableFunc(found, func(a, b *sign) int { return a.At.Compare(b.At) })
		var f *fault
		for _, s := range found {
			hangs := f != nil && f.name == "nic-hang" && slices.Contains(f.nodes, s.node) && s.At.Sub(f.to) < 2*time.Hour // it hangs again
			if f == nil || s.At.Sub(f.to) > quietPeriod && !hangs {
				f = &fault{cause: c, confidence: c.confidence, from: s.At, link: incident.AllLinks}
				out = append(out, f)
			}
			f.add(s)
		}
	}
	for _, f := range out {
		if f.name == "authkey" {
			f.blameKey()
		}
		if len(f.until) > 0 {
			f.to = maxTime(f.to, f.nodes[0].next(f.to, f.until...))
		}
	}
	return out
}

func (f *fault) add(s *sign) {
	f.signs = append(f.signs, s)
	f.to = maxTime(s.last, f.to)
	begun := s.At.Add(-max(s.Millis("stall"), 0))
	if begun.Before(f.from) {
		f.from = begun
	}
	if s.Kind == logs.NodeShutdown { // logged by another node
		f.ids = append(f.ids, s.ID("node"))
		return
	}
	if !slices.Contains(f.nodes, s.node) {
		f.nodes = append(f.nodes, s.node)
		f.ids = append(f.ids, s.node.id)
	}
}

// next returns when the node next logged one of these kinds, or the time of its last line.
func (n *node) next(after time.Time, kinds ...logs.Kind) time.Time {
	if found := n.between(after, n.until(), kinds...); len(found) > 0 {
		return found[0].At
	}
	return n.until()
}

// blameKey finds the node whose key differs: the one that rejects packets from the most nodes. If two nodes reject each other, it is the one that started last.
func (f *fault) blameKey() {
	senders, started := map[*node]map[string]bool{}, map[*node]time.Time{}
	for _, s := range f.signs {
		if senders[s.node] == nil {
			senders[s.node] = map[string]bool{}
		}
		senders[s.node][s.Value("address")] = true
		for _, b := range s.node.between(f.from.Add(-time.Hour), f.from, logs.CorosyncStart) {
			started[s.node] = b.At
		}
	}
	worst := slices.MaxFunc(f.nodes, func(a, b *node) int {
		return cmp.Or(cmp.Compare(len(senders[a]), len(senders[b])), started[a].Compare(started[b]))
	})
	f.nodes, f.ids, f.blamed = []*node{worst}, []uint32{worst.id}, worst.name
	delete(senders[worst], "")
	// If only one sender is rejected, the key of this node is right.
	if len(senders) == 1 && len(senders[worst]) == 1 && len(worst.members) > 2 {
		for address := range senders[worst] {
			f.blamed, _, _ = strings.Cut(address, ":")
		}
	}
}

// stops finds the boots that ended suddenly without another known fault of the node.
func (l *Logs) stops(known []*fault) (out []*fault) {
	for _, n := range l.nodes {
		for _, e := range n.ends {
			if e.By != ByStop || slices.ContainsFunc(known, func(f *fault) bool {
				return slices.Contains(f.nodes, n) && !f.from.After(e.At) && e.At.Sub(f.to) < quietPeriod
			}) {
				continue
			}
			f := &fault{cause: freeze, from: e.At, to: e.At, nodes: []*node{n}, ids: []uint32{n.id}, link: incident.AllLinks}
			together := slices.IndexFunc(out, func(o *fault) bool { return o.from.Sub(e.At).Abs() <= clockNoise+time.Second })
			const soon = 24 * time.Hour
			switch {
			case n.sparse():
				f.cause = restart
				out = append(out, f)
			case together >= 0: // several nodes at the same moment
				f = out[together]
				f.cause, f.nodes, f.ids = outage, append(f.nodes, n), append(f.ids, n.id)
			case !e.Back.IsZero() && e.Back.Sub(e.At) > soon && !n.has(e.At.Add(-24*time.Hour), e.At, logs.Segfault, logs.HardwareError, logs.CPUStuck):
				f.cause = outage
				out = append(out, f)
			default:
				out = append(out, f)
			}
			f.confidence = f.cause.confidence
		}
	}
	return out
}

// down is a link that went down.
type down struct {
	*sign
	peer uint32
	link int
}

// outages finds faults of the network: links that went down without a known fault at either end.
func (l *Logs) outages(known []*fault) (out []*fault) {
	var all []down
	for _, n := range l.nodes {
		for _, s := range n.signs {
			peer := s.ID("node")
			if s.Kind == logs.LinkDown && !l.explainsLinkDown(known, n, peer, s.At) {
				all = append(all, down{s, peer, s.Int("link")})
			}
			if s.Kind == logs.LeaveMissing && !n.has(s.At.Add(-time.Minute), s.At, logs.LinkDown) { // Corosync 2 has no links
				for _, peer := range s.IDs("failed") {
					if !l.explainsLinkDown(known, n, peer, s.At) {
						all = append(all, down{s, peer, 0})
					}
				}
			}
		}
	}
	slices.SortStableFunc(all, func(a, b down) int { return a.At.Compare(b.At) })
	for len(all) > 0 {
		i := 1
		for i < len(all) && all[i].At.Sub(all[i-1].At) < quietPeriod {
			i++
		}
		out = append(out, l.networkFault(all[:i]))
		all = all[i:]
	}
	return out
}

// explainsLinkDown reports whether a link went down because of a known fault at one of its ends, or because one of the two nodes had just stopped or started.
func (l *Logs) explainsLinkDown(known []*fault, n *node, peer uint32, at time.Time) bool {
	other := l.byID(peer)
	for _, f := range known {
		if at.After(f.from.Add(-5*time.Second)) && at.Before(f.to.Add(f.reach)) &&
			(f.name == "loop" || slices.Contains(f.nodes, n) || other != nil && slices.Contains(f.nodes, other) || slices.Contains(f.ids, peer)) {
			return true
		}
	}
	for _, x := range []*node{n, other} {
		if x == nil {
			continue
		}
		for _, e := range x.ends {
			if at.After(e.At.Add(-2*time.Second)) && at.Before(e.awayUntil().Add(time.Minute)) {
				return true
			}
		}
		if x.has(at.Add(-15*time.Second), at.Add(2*time.Second), logs.CorosyncStop, logs.CorosyncStart) {
			return true
		}
	}
	return false
}

// lostQuorum reports whether a node of the fault lost quorum at that time.
func (f *fault) lostQuorum() bool {
	return slices.ContainsFunc(f.nodes, func(n *node) bool {
		return n.has(f.from, f.to.Add(10*time.Second), logs.QuorumLost, logs.PmxcfsNoQuorum)
	})
}

// networkFault turns links that went down at about the same time into one fault. It determines the nodes on both sides, and whether the
// network was cut or lost packets.
func (l *Logs) networkFault(downs []down) *fault {
	f := &fault{cause: cut, confidence: Possible, link: downs[0].link, from: downs[0].At}
	times := map[[3]uint32]int{}
	var paths []incident.Path
	seen := map[uint32]bool{} // nodes at either end
	for _, d := range downs {
		f.signs = append(f.signs, d.sign)
		f.nodes = appendNew(f.nodes, d.node)
		up := d.upAgain()
		unlinked := func(s *sign) bool { return s.Kind == logs.NoLinks && s.ID("node") == d.peer }
		if d.Kind == logs.LeaveMissing || slices.ContainsFunc(d.node.between(d.At.Add(-time.Second), d.At.Add(time.Second)), unlinked) {
			f.link = incident.AllLinks
			if f.blackout.first.IsZero() {
				f.blackout = stretch{d.At, d.At}
			}
			if up.After(d.At) {
				f.blackout.last = maxTime(f.blackout.last, up)
			}
		} else if d.link != f.link {
			f.link = incident.AllLinks
		}
		times[[3]uint32{d.node.id, d.peer, uint32(d.link)}]++
		paths = append(paths, incident.PathOf(d.node.id, d.peer, 0))
		seen[d.node.id], seen[d.peer] = true, true
		f.to = maxTime(f.to, up)
	}
	if f.lostQuorum() {
		f.link = incident.AllLinks // another link would have kept the nodes together
	}
	f.ids = slices.Sorted(maps.Keys(seen))
	f.sides[0], f.sides[1] = sides(paths)
	most := slices.Max(slices.Collect(maps.Values(times)))
	flaps := most >= 3 || len(downs) >= 2*len(times) && most > 1
	silent := slices.DeleteFunc(slices.Clone(f.ids), func(id uint32) bool { return f.loggedBy(id) })
	bothEnds := slices.ContainsFunc(paths, func(p incident.Path) bool { return f.loggedBy(p.A) && f.loggedBy(p.B) })
	switch {
	case bothEnds:
		f.confidence = Certain
	case len(silent) == 1 && !flaps:
		f.cause, f.confidence, f.ids = absent, None, silent
	case len(f.ids) > 2 && (len(silent) > 1 || !flaps): // otherwise one node may have stalled repeatedly
		f.confidence = Likely
	}
	if flaps {
		f.cause = loss
	}
	return f
}

// sides returns the two groups of nodes that lost each other, the smaller one first. It returns nil if there are no two groups, for example
// if every node lost every other.
func sides(paths []incident.Path) (a, b []uint32) {
	ids := map[uint32]bool{}
	for _, p := range paths {
		ids[p.A], ids[p.B] = true, true
	}
	byEnds := func(a, b incident.Path) int { return cmp.Or(cmp.Compare(a.A, b.A), cmp.Compare(a.B, b.B)) }
	paths = slices.Compact(slices.SortedFunc(slices.Values(paths), byEnds))
	places := incident.Places(paths)
	if len(places) != 1 || places[0].Inside {
		return nil, nil
	}
	a = places[0].Side
	return a, slices.DeleteFunc(slices.Sorted(maps.Keys(ids)), func(id uint32) bool { return slices.Contains(a, id) })
}

// loggedBy reports whether the node with this id logged the fault.
func (f *fault) loggedBy(id uint32) bool {
	return slices.ContainsFunc(f.nodes, func(n *node) bool { return n.id == id })
}

// upAgain returns when a link came back, or when it went down if the log does not show its return.
func (d down) upAgain() time.Time {
	for _, s := range d.node.between(d.At, d.At.Add(24*time.Hour)) {
		if s.Kind == logs.LinkUp && s.ID("node") == d.peer && s.Int("link") == d.link || d.Kind == logs.LeaveMissing && slices.Contains(s.IDs("joined"), d.peer) {
			return s.At
		}
	}
	return d.At
}

func maxTime(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
