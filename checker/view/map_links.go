package view

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// health is the state of one link between two nodes. The worse ones are greater.
type health uint8

const (
	unobserved health = iota
	works
	failing
	down
)

// linkStates is the state of each link between any two nodes, and says where each fault belongs. Nodes and links are given by
// their indices in the Matrix.
type linkStates struct {
	Matrix

	r      *checker.Report
	sites  []MapSite
	slow   []*checker.Incident
	health []health // by node, node and link; symmetric
	ports  []health // by node and link; unobserved unless the fault is the port's
	gone   []bool   // by node: it does not answer although others at its site do
}

// pair is two nodes.
type pair struct{ a, b int }

func newLinkStates(r *checker.Report) *linkStates {
	s := &linkStates{Matrix: NewMatrix(r), r: r, slow: SlowFaults(r)}
	s.sites = sitesOf(s.Nodes)
	s.health = make([]health, len(s.Nodes)*len(s.Nodes)*len(s.Links))
	s.ports = make([]health, len(s.Nodes)*len(s.Links))
	s.gone = make([]bool, len(s.Nodes))

	s.readProbes()
	s.readStanding()
	s.readSlowFaults()

	s.markGone()
	for l := range s.Links {
		s.markPorts(l)
	}

	return s
}

func (s *linkStates) at(p pair, l int) health { return s.health[(p.a*len(s.Nodes)+p.b)*len(s.Links)+l] }

func (s *linkStates) set(p pair, l int, h health) {
	s.health[(p.a*len(s.Nodes)+p.b)*len(s.Links)+l] = h
	s.health[(p.b*len(s.Nodes)+p.a)*len(s.Links)+l] = h
}

// present returns the state that the standing starts from, or nil.
func (s *linkStates) present() *whatif.Present {
	if s.r.Standing == nil {
		return nil
	}

	return s.r.Standing.Present
}

// readProbes takes the worse of what both ends measure.
func (s *linkStates) readProbes() {
	for a := range s.Nodes {
		for b := range a {
			unused := s.hasLeft(a) || s.hasLeft(b)
			for l := range s.Links {
				there, back := s.Path(a, b, l), s.Path(b, a, l)
				s.set(pair{a, b}, l, max(healthOf(&there, unused), healthOf(&back, unused)))
			}
		}
	}
}

// healthOf returns the state of a path. If Corosync does not run at one end, knet's opinion of it does not count.
func healthOf(p *Path, unused bool) health {
	switch {
	case p.State == checker.PathUnknown:
		return unobserved
	case p.State == checker.PathUp, unused && p.State == checker.PathDown && p.Silent == 0:
		return works
	case p.State == checker.PathDegraded:
		return failing
	}

	return down
}

// hasLeft reports whether a node is known to have stopped its Corosync.
func (s *linkStates) hasLeft(node int) bool {
	present, id := s.present(), s.Nodes[node].ID

	return present != nil && slices.Contains(present.Absent, id) && !slices.Contains(present.Apart, id)
}

// readStanding takes the links between members from the standing, so that the map never contradicts the headline.
func (s *linkStates) readStanding() {
	present := s.present()
	if present == nil || len(s.Nodes) > whatif.MaxNodes {
		return
	}

	members := map[uint32]int{}
	for a, n := range s.Nodes {
		if slices.Contains(present.Absent, n.ID) {
			continue
		}

		for _, b := range members {
			for l := range s.Links {
				s.set(pair{a, b}, l, works)
			}
		}
		members[n.ID] = a
	}

	note := func(list []whatif.Pairs, h health) {
		for _, pairs := range list {
			a, member := members[pairs.Node]
			l := slices.Index(s.Links, pairs.Link)

			for _, peer := range pairs.Peers {
				if b, alsoMember := members[peer]; member && alsoMember && l >= 0 {
					s.set(pair{a, b}, l, h)
				}
			}
		}
	}
	note(present.Unobserved, unobserved)
	note(present.Failing, failing)
	note(present.Down, down)
}

// silent reports whether a node other than the reporting one is known to answer nobody.
func (s *linkStates) silent(node int) bool {
	n := &s.Nodes[node]
	if n.ID == s.r.Node.ID || n.Reach == checker.ReachUp {
		return false
	}

	dead := n.Member == checker.No
	for other := range s.Nodes {
		for l := range s.Links {
			switch s.at(pair{node, other}, l) {
			case works, failing:
				return false
			case down:
				dead = true
			}
		}
	}

	return dead
}

// silence returns for how long a node has not answered the reporting one on any link; 0 if that is unknown.
func (s *linkStates) silence(node int) (shortest time.Duration) {
	for i := range s.r.Paths {
		p := &s.r.Paths[i]
		if gap := p.Gap.Duration(); p.Peer.ID == s.Nodes[node].ID && gap > 0 && (shortest == 0 || gap < shortest) {
			shortest = gap
		}
	}

	return shortest
}

// pairs returns the pairs of nodes that stand for a link between two sites, or within one. It leaves out the nodes that
// have a fault of their own.
func (s *linkStates) pairs(from, to *MapSite, l int) (pairs []pair) {
	excused := func(node int) bool { return s.gone[node] || s.ports[node*len(s.Links)+l] != unobserved }

	for a := from.first; a < from.end; a++ {
		for b := max(to.first, a+1); b < to.end; b++ {
			if !excused(a) && !excused(b) {
				pairs = append(pairs, pair{a, b})
			}
		}
	}

	return pairs
}

// preferred reports whether knet uses a link between two nodes: no other link that passes packets has a higher priority,
// or the same and a lower number.
func (s *linkStates) preferred(p pair, l int) bool {
	links := s.r.Cluster.Links
	for other := range s.Links {
		better := links[other].Priority > links[l].Priority || links[other].Priority == links[l].Priority && other < l
		if better && s.at(p, other) != down {
			return false
		}
	}

	members := s.Nodes[p.a].Member == checker.Yes && s.Nodes[p.b].Member == checker.Yes

	return members && (s.at(p, l) == works || s.at(p, l) == failing)
}
