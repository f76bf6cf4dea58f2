package whatif

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
)

// LimitCeph is the Limit of the weak points that concern Ceph.
const LimitCeph = "Ceph"

// cephAdvice is what helps against those of its monitors.
const cephAdvice = "for Ceph, use at least three monitors, fewer than half of them at any one site, " +
	"and a network that survives the failure of a switch or link"

// seat is where one of Ceph's monitors or clients runs, in the terms of a layout.
type seat struct {
	node  int // or outside
	place int
}

const outside = -1

// cephResult is what a failure does to Ceph.
type cephResult struct {
	quorum CephQuorum
	words  string // a clause to append, with its semicolon; "" if nothing is at stake
}

// cephAfter returns what is left of Ceph for some running nodes.
func (l *layout) cephAfter(w *connectivity, nodes uint64) cephResult {
	if !l.Ceph.examined() || nodes == 0 {
		return cephResult{}
	}

	running, all := l.monitorSeats(w)
	if all == 0 {
		return cephResult{}
	}
	needed := all/2 + 1

	var loses uint64
	most := 0 // of the monitors that any of loses reaches
	rivals := false

	for node := range each(nodes) {
		client := seat{node, l.site[node]}
		if reached := l.reachedMonitors(w, client, running); reached < needed {
			loses |= 1 << node
			most = max(most, reached)
		}

		rivals = rivals || slices.ContainsFunc(running, func(m seat) bool {
			return !l.cephReaches(w, client, m) && l.reachedMonitors(w, m, running) >= needed
		})
	}

	blocked := l.blockedPools(w, nodes)
	count := fmt.Sprintf("(%d of %d monitors, %d needed)", most, all, needed)
	switch {
	case loses == nodes && !rivals:
		return cephResult{CephLost, "; but that leaves Ceph without quorum " + count}
	case loses != 0:
		return cephResult{CephLost, "; but " + l.named(loses) + " will have no access to Ceph " + count}
	case len(blocked) > 0 && l.Ceph.HasStretchedPools():
		return cephResult{CephBlocked, "; but " + poolNames(blocked) + " will block I/O, with too few copies or with copies in too few sites"}
	case len(blocked) > 0:
		return cephResult{CephBlocked, "; but " + poolNames(blocked) + " will be below min_size and block I/O"}
	case rivals && l.Ceph.TieBreaker != "":
		return cephResult{CephUndecided, "; but Ceph will continue on one side only, which its tie breaker chooses"}
	case rivals:
		return cephResult{CephUndecided, "; but Ceph's monitors will split, and their election decides which side keeps Ceph"}
	case l.strandsOSDs(w):
		return cephResult{CephUndecided, "; but Ceph may block I/O: in stretch mode, the OSDs of a site need a monitor at that site"}
	}

	if w.nearDevice && w.device {
		without := *w
		without.device = false
		if l.cephAfter(&without, nodes).quorum != CephKept {
			return cephResult{CephUndecided, "; but Ceph needs the monitor on the QDevice's server, which seems to be at this site"}
		}
	}

	return cephResult{quorum: CephKept}
}

// cephSpare returns how many arbitrary nodes may fail at once before Ceph loses its quorum.
func (l *layout) cephSpare() int {
	if !l.Ceph.examined() {
		return MaxNodes
	}

	running, all := l.monitorSeats(&l.whole)
	if all == 0 {
		return MaxNodes
	}

	return max(0, len(running)-(all/2+1))
}

// monitorSeats returns the monitors that run, and the number of all. A node that was removed took its monitor with it.
func (l *layout) monitorSeats(w *connectivity) (running []seat, all int) {
	return l.seatsOf(l.Ceph.Monitors, w)
}

// seatsOf is monitorSeats for some of the monitors.
func (l *layout) seatsOf(monitors []Monitor, w *connectivity) (running []seat, all int) {
	for _, m := range monitors {
		s := seat{outside, len(l.places)}
		runs := !m.Down

		switch {
		case m.Node != "":
			s.node = slices.IndexFunc(l.Nodes, func(n model.Node) bool { return n.Name == m.Node })
			if s.node < 0 {
				continue
			}
			s.place = l.site[s.node]
			runs = runs && w.down>>s.node&1 == 0
		case m.WithDevice && l.whole.device:
			s.place = l.server
			runs = runs && l.deviceRuns(w)
		}

		all++
		if runs {
			running = append(running, s)
		}
	}

	return running, all
}

// reachedMonitors counts the monitors that are reached from a seat.
func (l *layout) reachedMonitors(w *connectivity, from seat, monitors []seat) (reached int) {
	for _, m := range monitors {
		if l.cephReaches(w, from, m) {
			reached++
		}
	}

	return reached
}

// cephReaches reports whether Ceph's packets pass between two seats.
func (l *layout) cephReaches(w *connectivity, a, b seat) bool {
	if a == b {
		return true
	}

	link := -1
	if l.Ceph.Link != nil {
		link = l.LinkIndex(*l.Ceph.Link)
	}
	if link >= 0 && a.node != outside && b.node != outside {
		return l.peersOn(w, a.node, link)>>b.node&1 != 0
	}

	unplugged := w.cut
	if link >= 0 {
		unplugged |= w.ports[link]
	}
	plugged := func(s seat) bool { return s.node == outside || unplugged>>s.node&1 == 0 }
	routed := a.place == b.place || w.routes[a.place][b.place]&otherTraffic != 0

	return plugged(a) && plugged(b) && routed
}

// keepersOf returns the nodes that have quorum in a ring that settles.
func keepersOf(parts []part) (nodes uint64) {
	for _, p := range parts {
		if p.Quorate && !p.unstable {
			nodes |= p.nodes
		}
	}

	return nodes
}

// cephWeakPoints returns the failures that leave Corosync its quorum, and may stop Ceph.
func cephWeakPoints(failures []Failure) (out []WeakPoint) {
	for _, same := range Alike(failures) {
		// A node that is cut off costs the others as much as one that fails.
		if f := same[0]; f.Ceph.AtStake() && f.Kind != NodeCutOff {
			out = append(out, WeakPoint{Limit: LimitCeph, Name: "Ceph with " + NameOf(same, failures), Text: ifFails(same, failures), layout: true, conditional: true})
		}
	}

	return out
}
