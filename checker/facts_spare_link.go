package checker

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// onLastSpare reports whether a node is armed, and an incident on one link leaves two members with at most one other.
func onLastSpare(f *facts, i *Incident) bool {
	present := f.standing.present
	armed := f.ha != nil && slices.ContainsFunc(f.ha.Nodes, func(n HANode) bool { return n.Armed == Yes })
	if !armed || present == nil || i.Place.Link == incident.AllLinks || len(f.in.Cluster.Links) < 2 {
		return false
	}

	for k, a := range f.daemon.members {
		for _, b := range f.daemon.members[k+1:] {
			if showsOn(i, incident.PathOf(a, b, i.Place.Link)) && workingLinks(f, present, a, b, i.Place.Link) <= 1 {
				return true
			}
		}
	}

	return false
}

// workingLinks counts the links between two members, except one, that are neither down nor failing.
func workingLinks(f *facts, present *whatif.Present, a, b uint32, except int) (count int) {
	for _, l := range f.in.Cluster.Links {
		hasThem := func(p whatif.Pairs) bool {
			return p.Link == l.Number && (p.Node == a && slices.Contains(p.Peers, b) || p.Node == b && slices.Contains(p.Peers, a))
		}
		if l.Number != except && !slices.ContainsFunc(present.Down, hasThem) && !slices.ContainsFunc(present.Failing, hasThem) {
			count++
		}
	}

	return count
}
