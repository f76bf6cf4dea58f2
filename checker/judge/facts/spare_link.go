package facts

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// isLastSpare reports whether a node is armed, and the ends of a path are members with at most one other link that works.
func (f *Facts) isLastSpare(p incident.Path) bool {
	present, members := f.Standing.Present, f.Daemon.Members
	if present == nil || len(f.In.Cluster.Links) < 2 || !slices.Contains(members, p.A) || !slices.Contains(members, p.B) {
		return false
	}

	return workingLinks(f, present, p.A, p.B, p.Link) <= 1 && len(armedNodes(f)) > 0
}

// workingLinks counts the links between two members, except one, that are neither down nor failing.
func workingLinks(f *Facts, present *whatif.Present, a, b uint32, except int) (count int) {
	for _, l := range f.In.Cluster.Links {
		hasThem := func(p whatif.Pairs) bool {
			return p.Link == l.Number && ((p.Node == a && slices.Contains(p.Peers, b)) || (p.Node == b && slices.Contains(p.Peers, a)))
		}
		if l.Number != except && !slices.ContainsFunc(present.Down, hasThem) && !slices.ContainsFunc(present.Failing, hasThem) {
			count++
		}
	}

	return count
}
