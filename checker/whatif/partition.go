package whatif

import (
	"encoding/binary"
	"iter"
	"math/bits"
	"slices"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
)

// connectivity describes what still works, in addition to the faults of the present state.
type connectivity struct {
	down     uint64                 // nodes without power
	cut      uint64                 // running nodes without any network
	ports    [totem.MaxLinks]uint64 // by link: nodes whose end of it has failed
	device   bool                   // the quorum device's server runs
	noDevice uint64                 // nodes that cannot get its vote, although it runs
	rivals   uint64                 // nodes of down that run after all, in a ring of their own, and ask for its vote

	// From site to site: a bit for each knet link, and otherTraffic. The last row is for a quorum device's server
	// outside of all sites.
	routes [MaxSites + 1][MaxSites + 1]uint16

	nearDevice bool     // a site has failed at which the device's server may be
	doubted    *pairSet // paths that count as dead, although they may work; nil: none
}

const otherTraffic = 1 << 15 // packets other than those of knet pass as well

// clear removes bits from the routes between two sites.
func (w *connectivity) clear(a, b int, mask uint16) {
	w.routes[a][b] &^= mask
	w.routes[b][a] &^= mask
}

// clearAll removes bits from all routes.
func (w *connectivity) clearAll(mask uint16) {
	for a := range w.routes {
		for b := range w.routes {
			w.routes[a][b] &^= mask
		}
	}
}

// failSite takes the power from a site.
func (l *layout) failSite(w *connectivity, site int) {
	w.down |= l.nodes[site]
	w.nearDevice = w.nearDevice || (l.nodes[site] != 0 && l.nodes[site] == l.faults.deviceNear)
	w.device = w.device && l.server != site
}

// failShared fails the links that depend on one switch or provider, and the path to the QDevice if that does too.
func (l *layout) failShared(w *connectivity, s Shared) {
	w.device = w.device && !s.Device
	for i, link := range l.Links {
		if slices.Contains(s.Links, link.Number) {
			w.clearAll(1 << i)
		}
	}
}

// failPort fails one node's end of some links.
func (l *layout) failPort(w *connectivity, p Port) {
	for i, link := range l.Links {
		if slices.Contains(p.Links, link.Number) {
			w.ports[i] |= l.bits([]uint32{p.Node})
		}
	}
}

// portName returns "port eno1 of n1".
func (l *layout) portName(p Port) string { return "port " + p.Name + " of " + l.Name(p.Node) }

// each yields the indexes of a set of nodes, ascending.
func each(nodes uint64) iter.Seq[int] {
	return func(yield func(int) bool) {
		for rest := nodes; rest != 0; rest &= rest - 1 {
			if !yield(bits.TrailingZeros64(rest)) {
				return
			}
		}
	}
}

// running returns the nodes that have power.
func (l *layout) running(w *connectivity) uint64 { return (1<<len(l.Nodes) - 1) &^ w.down }

// peersOn returns the other running nodes that a node reaches on one link.
func (l *layout) peersOn(w *connectivity, node, link int) (peers uint64) {
	unplugged := w.down | w.cut | w.ports[link]
	if unplugged>>node&1 != 0 {
		return 0
	}

	for site, nodes := range l.nodes {
		if w.routes[l.site[node]][site]>>link&1 != 0 {
			peers |= nodes
		}
	}
	if w.doubted != nil {
		peers &^= w.doubted[link][node]
	}

	return peers &^ (unplugged | l.faults.down[link][node] | 1<<node)
}

// peers returns the other running nodes that a node reaches on any link.
func (l *layout) peers(w *connectivity, node int) (peers uint64) {
	for link := range l.Links {
		peers |= l.peersOn(w, node, link)
	}

	return peers
}

// movesTraffic reports whether two nodes use another link than before the failure.
func (l *layout) movesTraffic(w *connectivity) bool {
	for node := range each(l.running(w)) {
		var before, after [MaxNodes]uint16 // the working links, by peer
		for link := range l.Links {
			for peer := range each(l.peersOn(&l.whole, node, link)) {
				before[peer] |= 1 << link
			}
			for peer := range each(l.peersOn(w, node, link)) {
				after[peer] |= 1 << link
			}
		}

		for peer := range l.Nodes {
			lostOne := after[peer] != before[peer]
			if lostOne && (l.Mode != totem.Passive || l.Best(after[peer]) != l.Best(before[peer])) {
				return true
			}
		}
	}

	return false
}

// part is a partition: nodes that reach each other, directly or through others. If the vote of the quorum device gives
// quorum to only some of its nodes, a partition has two parts.
type part struct {
	nodes, reach uint64 // reach: those that reach the quorum device's server
	unstable     bool   // not all nodes reach each other directly
	mixed        bool   // it is one of two parts of a partition
	votequorum.Result
}

// partitions returns the sets of running nodes that still reach each other, with votequorum's result for each. The one
// with the lowest node comes first.
func (l *layout) partitions(w *connectivity) []part {
	parts := l.components(w)

	key := binary.LittleEndian.AppendUint64(nil, w.rivals)
	for _, p := range parts {
		key = binary.LittleEndian.AppendUint64(key, p.nodes)
		key = binary.LittleEndian.AppendUint64(key, p.reach)
		if p.unstable {
			key = binary.LittleEndian.AppendUint64(key, 0) // No partition is empty, so this cannot begin the next.
		}
	}

	if l.known[string(key)] == nil {
		l.known[string(key)] = l.vote(parts, w.rivals)
	}

	if w.device && l.fencesDevice(l.known[string(key)]) {
		without := *w
		without.device = false

		return l.partitions(&without)
	}

	return l.known[string(key)]
}

// components returns the partitions without their results.
func (l *layout) components(w *connectivity) (parts []part) {
	for left := l.running(w); left != 0; {
		p := part{nodes: left & -left}
		common := ^uint64(0) // the nodes that all visited ones reach

		for visited := uint64(0); visited != p.nodes; {
			node := bits.TrailingZeros64(p.nodes &^ visited)
			peers := l.peers(w, node)

			visited |= 1 << node
			p.nodes |= peers
			common &= peers | 1<<node
			if l.reachesServer(w, node) {
				p.reach |= 1 << node
			}
		}

		p.unstable = common != p.nodes
		parts = append(parts, p)
		left &^= p.nodes
	}

	return parts
}

// reachesServer reports whether a running node can get the vote of the quorum device.
func (l *layout) reachesServer(w *connectivity, node int) bool {
	site := l.site[node]
	routed := site == l.server || w.routes[site][l.server]&otherTraffic != 0
	plugged := 1<<node == l.deviceHost || w.cut&(1<<node|l.deviceHost) == 0

	return l.deviceRuns(w) && routed && plugged && w.noDevice>>node&1 == 0
}

// vote returns the partitions with votequorum's results.
func (l *layout) vote(parts []part, rivals uint64) (out []part) {
	voters := l.deviceVoters(parts, rivals)

	for _, p := range parts {
		ids := l.ids(p.nodes)
		p.Result = l.quorum.Outcome(l.history, ids, p.nodes&^voters == 0)

		if !p.Quorate && p.Decisive && p.nodes&voters != 0 {
			// Each node counts the device only if its own daemon has the vote.
			voting := p
			voting.Result = l.quorum.Outcome(l.history, ids, true)

			if !l.quorum.Device.MasterWins {
				voting.nodes &= voters
				voting.mixed = true
				p.nodes &^= voters
				p.mixed = true
				out = append(out, p)
			}
			p = voting
		}

		out = append(out, p)
	}

	return out
}

// deviceVoters returns the nodes on which the quorum device votes.
func (l *layout) deviceVoters(parts []part, rivals uint64) (voters uint64) {
	if l.quorum.Device == nil {
		return 0
	}

	var sets [][]uint32
	reach := rivals
	for _, p := range parts {
		sets = append(sets, l.ids(p.nodes))
		reach |= p.reach
	}

	history := l.history
	if rivals != 0 {
		sets = append(sets, l.ids(rivals))
		history.Members = l.ids(l.running(&l.whole) | rivals)
	}

	reaches := func(id uint32) bool { return reach>>l.Index(id)&1 != 0 }
	for id, votes := range l.quorum.DeviceVoters(history, sets, reaches) {
		if votes {
			voters |= 1 << l.Index(id)
		}
	}

	return voters
}

// spare returns how many arbitrary nodes a part with quorum may lose at once.
func (l *layout) spare(p part) int {
	if p.mixed {
		return 0
	}

	return min(l.quorum.Spare(l.after(p), l.ids(p.nodes), p.Device).Nodes, l.spareWithoutHost(p))
}
