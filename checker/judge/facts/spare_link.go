package facts

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// OnLastSpare reports whether a node is armed, and an incident on one link leaves two members with at most one other.
func OnLastSpare(f *Facts, i *checker.Incident) bool {
	present := f.Standing.Present
	if len(armedNodes(f)) == 0 || present == nil || i.Place.Link == incident.AllLinks || len(f.In.Cluster.Links) < 2 {
		return false
	}

	for k, a := range f.Daemon.Members {
		for _, b := range f.Daemon.Members[k+1:] {
			if showsOn(i, incident.PathOf(a, b, i.Place.Link)) && workingLinks(f, present, a, b, i.Place.Link) <= 1 {
				return true
			}
		}
	}

	return false
}

// workingLinks counts the links between two members, except one, that are neither down nor failing.
func workingLinks(f *Facts, present *whatif.Present, a, b uint32, except int) (count int) {
	for _, l := range f.In.Cluster.Links {
		hasThem := func(p whatif.Pairs) bool {
			return p.Link == l.Number && (p.Node == a && slices.Contains(p.Peers, b) || p.Node == b && slices.Contains(p.Peers, a))
		}
		if l.Number != except && !slices.ContainsFunc(present.Down, hasThem) && !slices.ContainsFunc(present.Failing, hasThem) {
			count++
		}
	}

	return count
}
