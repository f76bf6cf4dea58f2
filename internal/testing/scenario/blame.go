package scenario

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// blame knows where the faults of a scenario are, and compares the places of incidents with that.
type blame struct {
	cluster  Cluster
	faults   []Failure
	culprits []culprit // of the faults that must become incidents

	// alike are the nodes whose fault would look the same as two simultaneous faults of the others.
	alike []uint32
}

// culprit is where one fault is.
type culprit struct {
	name  string
	paths []incident.Path // on which it shows, because no other fault hides it there
	sides [][]uint32      // the sets of nodes that may be called faulty; a line has two
}

// A fault that is followed by another within hiddenWithin may not have shown by then. Within atOnce they may look like one.
const (
	hiddenWithin = 10 * time.Second
	atOnce       = time.Second
)

func blameOf(c Scenario) blame {
	b := blame{cluster: c.Cluster, faults: c.Faults}

	for k, f := range c.Faults {
		var others []Failure
		for n, o := range c.Faults {
			if n < k || n > k && c.Apart < hiddenWithin {
				others = append(others, o)
			}
		}
		if one := c.Cluster.culprit(f, others); len(one.sides) > 0 {
			b.culprits = append(b.culprits, one)
		}
	}

	if len(c.Faults) == 2 && c.Apart < atOnce && len(b.culprits) == 2 {
		both := slices.Concat(b.culprits[0].sides[0], b.culprits[1].sides[0])
		b.alike = slices.Concat(smallerSides(both, c.Cluster.without(both))...)
	}
	return b
}

// culprit returns where a fault is, if others may hide a part of it.
func (c Cluster) culprit(f Failure, others []Failure) culprit {
	one := culprit{name: f.Name}
	for _, s := range f.stoppages() {
		if s.What == fault.CorosyncKilled {
			one.sides = append(one.sides, []uint32{s.Node})
		}
	}

	for _, p := range f.OnPaths() {
		var near, far, seenNear, seenFar []uint32
		for _, path := range c.pathsBetween(placeOf(p)) {
			near = including(near, path.A)
			far = including(far, path.B)
			if !slices.ContainsFunc(others, func(o Failure) bool { return o.hides(path, p) }) {
				seenNear = including(seenNear, path.A)
				seenFar = including(seenFar, path.B)
				one.paths = append(one.paths, incident.PathOf(path.A, path.B, path.Link))
			}
		}

		if len(near)+len(far) < len(c.all()) { // a line or a pair: it is not known which end has the fault
			one.sides = append(one.sides, near, far)
		}
		one.sides = slices.Concat(one.sides, smallerSides(near, far), smallerSides(seenNear, seenFar))
	}
	return one
}

// pathsBetween lists paths, each from its end in p.A to its end outside.
func (c Cluster) pathsBetween(p Paths) []incident.Path {
	var paths []incident.Path
	for _, a := range p.A {
		for _, b := range p.B {
			for link := range c.Links {
				if !slices.Contains(p.A, b) && p.Covers(a, b, link) {
					paths = append(paths, incident.Path{A: a, B: b, Link: link})
				}
			}
		}
	}
	return paths
}

// hides reports whether another fault cannot be seen on a path during this failure. A cut shows on a path that loses
// packets. The agents ignore a node that has left.
func (f Failure) hides(path incident.Path, other fault.Fault) bool {
	covered := slices.ContainsFunc(f.Parts, func(p fault.Fault) bool {
		return p.Covers(path.A, path.B, path.Link) && (p.What == fault.Silent || other.What != fault.Silent)
	})
	left := f.stops(Stoppage{fault.CorosyncStopped, path.A}) ||
		f.stops(Stoppage{fault.CorosyncStopped, path.B})
	return covered || left
}

// smallerSides returns the smaller of two sides, or both if they are equal. It returns none if they are empty.
func smallerSides(a, b []uint32) [][]uint32 {
	switch {
	case len(a) == 0:
		return nil
	case len(a) < len(b):
		return [][]uint32{a}
	case len(b) < len(a):
		return [][]uint32{b}
	}
	return [][]uint32{a, b}
}

func including(nodes []uint32, node uint32) []uint32 {
	if slices.Contains(nodes, node) {
		return nodes
	}
	return append(nodes, node)
}

// ofRing returns the incidents without those of the quorum device and of missing votes, which have no place.
func ofRing(incidents ...[]incident.Incident) []incident.Incident {
	return slices.DeleteFunc(slices.Concat(incidents...), func(i incident.Incident) bool { return i.Cause.Condition() })
}

// innocent returns the key of an incident whose place has healthy nodes only, or "".
func (b blame) innocent(incidents []incident.Incident) string {
	faulty := slices.Clone(b.alike)
	for _, c := range b.culprits {
		faulty = append(faulty, slices.Concat(c.sides...)...)
	}

	// A clean stop is no fault. But beside a network partition it can cost the quorum, and then has an incident.
	for _, f := range b.faults {
		for _, s := range f.stoppages() {
			if s.What == fault.CorosyncStopped && len(b.culprits) > 0 {
				faulty = append(faulty, s.Node)
			}
		}
	}

	for _, i := range incidents {
		// The ring as a whole can lose its quorum through a clean stop, or through the device.
		placeless := len(i.Place.Side) == 0 && len(b.culprits) < len(b.faults)
		if !placeless && !slices.ContainsFunc(faulty, i.Place.Has) {
			return i.Key
		}
	}
	return ""
}

// missed returns the name of a fault that the incidents do not explain, or "". A fault is explained if the nodes of one
// of its sides are in places, and all its paths are.
func (b blame) missed(incidents []incident.Incident) string {
	unplaced := func(node uint32) bool {
		return !slices.ContainsFunc(incidents, func(i incident.Incident) bool { return i.Place.Has(node) })
	}
	placed := func(side []uint32) bool { return !slices.ContainsFunc(side, unplaced) }

	for _, c := range b.culprits {
		hidden := len(c.paths) == 0 && b.hasPaths(c.name)
		if !hidden && (!slices.ContainsFunc(c.sides, placed) || !explains(incidents, c.paths)) {
			return c.name
		}
	}
	return ""
}

// missedOn is missed for a node that may see only its own paths.
func (b blame) missedOn(node uint32, incidents []incident.Incident) string {
	for _, c := range b.culprits {
		own := slices.DeleteFunc(slices.Clone(c.paths), func(p incident.Path) bool { return p.A != node && p.B != node })
		if !explains(incidents, own) {
			return c.name
		}
	}
	return ""
}

func (b blame) hasPaths(name string) bool {
	return slices.ContainsFunc(b.faults, func(f Failure) bool { return f.Name == name && len(f.OnPaths()) > 0 })
}

// explains reports whether each of the paths is in the place of an incident.
func explains(incidents []incident.Incident, paths []incident.Path) bool {
	return !slices.ContainsFunc(paths, func(p incident.Path) bool {
		return !slices.ContainsFunc(incidents, func(i incident.Incident) bool { return i.Place.Concerns(p) })
	})
}

// hear reports whether bulletins pass between two nodes during these faults.
func (c Cluster) hear(a, b uint32, faults []Failure) bool {
	for link := range c.Links {
		cut := slices.ContainsFunc(faults, func(f Failure) bool {
			return slices.ContainsFunc(f.Parts, func(p fault.Fault) bool { return p.What == fault.Silent && p.Covers(a, b, link) })
		})
		if !cut {
			return true
		}
	}
	return false
}

// memory is what one agent has of the incidents of the ring.
type memory struct{ open, all []incident.Incident }

// keys returns the keys of the open incidents, sorted.
func (m memory) keys() []string {
	var keys []string
	for _, i := range m.open {
		keys = append(keys, i.Key)
	}
	slices.Sort(keys)
	return keys
}

// verdict returns a rule that the agents' incidents break, and how; or "". It is for a time at which all faults of the
// scenario are active, or none.
func (b blame) verdict(agents map[uint32]memory, active []Failure) (rule, text string) {
	for _, node := range b.cluster.all() {
		m, runs := agents[node]
		if !runs {
			continue
		}
		name := b.cluster.list([]uint32{node})

		for _, other := range b.cluster.all() {
			if o, runs := agents[other]; runs && b.cluster.hear(node, other, active) && !slices.Equal(m.keys(), o.keys()) {
				return ruleKeys, fmt.Sprintf("%s has %q, and %s has %q", name, m.keys(), b.cluster.list([]uint32{other}), o.keys())
			}
		}
		if key := b.innocent(m.all); key != "" {
			return rulePlace, fmt.Sprintf("on %s, the place of %q has healthy nodes only", name, key)
		}
		if len(m.all) > len(b.faults) {
			return ruleCount, fmt.Sprintf("%s has %d incidents, of which %q are open", name, len(m.all), m.keys())
		}

		unexplained := b.missed(m.all)
		if len(active) > 0 {
			unexplained = b.missedOn(node, m.all)
		}
		if unexplained != "" {
			return ruleMissed, fmt.Sprintf("no incident of %s explains %q; it has %q", name, unexplained, m.keys())
		}
	}
	return "", ""
}
