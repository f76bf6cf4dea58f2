package facts

import (
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// An incident follows one fault over time, and keeps its location. But a recommended action must fit the network as it is now, with
// all its faults together. This file finds what is broken now, independently of the incidents.

// Harm is what a path does to its packets now. The worse of what both ends report counts.
type Harm uint8

const (
	NoKnownHarm Harm = iota
	LosesSome        // A ring on this path has occasional token timeouts.
	LosesMuch        // A ring on this path keeps re-forming.
	CarriesNothing
)

// muchLoss is the share of round trips in ten seconds from which a path LosesMuch.
const muchLoss policy.RoundTrips = 0.15

// Damage has the paths that are known to do harm. It is nil in a healthy cluster.
type Damage map[incident.Path]Harm

// damageOf collects the harm of graded paths.
func damageOf(grades []grade) (d Damage) {
	for _, g := range grades {
		if g.harm == NoKnownHarm {
			continue
		}
		if d == nil {
			d = Damage{}
		}
		d[g.Path] = max(d[g.Path], g.harm)
	}

	return d
}

// Where returns the damage of the paths that meet a condition.
func (d Damage) Where(condition func(incident.Path) bool) Damage {
	some := Damage{}
	for p, h := range d {
		if condition(p) {
			some[p] = h
		}
	}

	return some
}

// Between returns the harm on the link that knet uses between two nodes, whenever it has that link up. Of links with the
// same priority it prefers the first.
func (d Damage) Between(f *Facts, a, b uint32) Harm {
	used, highest := CarriesNothing, -1
	for _, link := range f.In.Cluster.Links {
		if h := d[incident.PathOf(a, b, link.Number)]; h != CarriesNothing && link.Priority > highest {
			used, highest = h, link.Priority
		}
	}

	return used
}
