package checker

import (
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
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
const muchLoss policy.RoundTrips = 0.15

// damage has the paths that are known to do harm. It is nil in a healthy cluster.
type damage map[incident.Path]harm

// damageOf collects the harm of graded paths.
func damageOf(grades []grade) (d damage) {
	for _, g := range grades {
		if g.harm == noKnownHarm {
			continue
		}
		if d == nil {
			d = damage{}
		}
		d[g.path] = max(d[g.path], g.harm)
	}

	return d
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
