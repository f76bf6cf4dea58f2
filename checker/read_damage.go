package checker

import (
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// An incident follows one fault over time, and keeps its place. An instruction must fit the network as it is now, with
// all its faults together. This file finds what is broken now, without a look at the incidents.

// harm is what a path does to its packets now. The worse of what both ends report counts.
type harm uint8

const (
	noKnownHarm harm = iota
	losesSome        // A ring on it loses its token now and then.
	losesMuch        // A ring on it forms again and again.
	carriesNothing
)

// muchLoss is the share of round trips in ten seconds from which a path losesMuch.
const muchLoss = 0.15

// damage has the paths that are known to do harm. It is nil in a healthy cluster.
type damage map[incident.Path]harm

// readDamage joins the paths of this node and those in the current bulletins.
func readDamage(f *facts) (d damage) {
	note := func(p incident.Path, h harm) {
		if d == nil {
			d = damage{}
		}
		d[p] = max(d[p], h)
	}

	for _, p := range f.paths {
		if h := ownHarm(f, p); h != noKnownHarm {
			note(f.edge(p), h)
		}
	}

	for by, p := range f.reportedPaths {
		h := reportedHarm(p)
		if h == noKnownHarm || p.Node == f.local.ID || f.node(p.Node) == nil {
			continue
		}

		// After an outage that this node shared, the bulletins need a moment to show its end.
		if outdated := h == carriesNothing && (justBack(f, by) || justBack(f, p.Node)); !outdated {
			note(incident.PathOf(by, p.Node, p.Link), h)
		}
	}

	return d
}

// ownHarm judges a path of this node. If knet still uses a silent one, only the agent at its end may be gone.
func ownHarm(f *facts, p *path) harm {
	silent := p.out && p.gap >= failingGap || !p.heard && f.ago(f.started) >= bulletinLag

	switch {
	case silent && p.knet != KnetConnected:
		return carriesNothing
	case p.losesHeavily(f):
		return losesMuch
	case gradeLoss(nil, p.ten, &f.timing) != lossMatters:
		return noKnownHarm
	}

	_, share := scattered(p.ten, &f.timing)

	return harmOfLoss(share)
}

// reportedHarm judges a path in a bulletin.
func reportedHarm(p *mesh.Path) harm {
	switch {
	case p.State == mesh.Down, p.State == mesh.Unknown && p.KnetDown:
		return carriesNothing
	case p.State == mesh.Degraded:
		return harmOfLoss(p.LossRatio)
	}

	return noKnownHarm
}

func harmOfLoss(share float64) harm {
	switch {
	case share >= muchLoss:
		return losesMuch
	case share >= lossTenSec:
		return losesSome
	}

	return noKnownHarm
}

// where returns the damage of the paths that meet a condition.
func (d damage) where(condition func(incident.Path) bool) damage {
	some := damage{}
	for p, h := range d {
		if condition(p) {
			some[p] = h
		}
	}

	return some
}

// between returns the harm on the link that knet uses between two nodes, whenever it has that link up. Of links with the
// same priority it prefers the first.
func (d damage) between(f *facts, a, b uint32) harm {
	used, highest := carriesNothing, -1
	for _, link := range f.in.Cluster.Links {
		if h := d[incident.PathOf(a, b, link.Number)]; h != carriesNothing && link.Priority > highest {
			used, highest = h, link.Priority
		}
	}

	return used
}
