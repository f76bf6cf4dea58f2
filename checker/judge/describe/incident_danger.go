package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// The ways in which a split can be near although not all paths are dead. They are lines of an incident's timeline.
const (
	dangerDeadPair = "the token must pass between two nodes that cannot reach each other"
	dangerDaemon   = "the token must pass a member whose Corosync does not run"
)

// danger returns why an incident is about to divide the cluster although not all of its paths are dead, or "".
func danger(f *facts.Facts, i *checker.Incident) string {
	switch {
	case blocksToken(f, i):
		return dangerDeadPair
	case swallowsToken(f, i):
		return dangerDaemon
	}

	return ""
}

// blocksToken reports whether the incident separates two members, so that the ring cannot go on.
func blocksToken(f *facts.Facts, i *checker.Incident) bool {
	if f.Split == nil || f.Split.Happened || f.Split.Transitive || i.Usual(f.Now) {
		return false
	}

	return slices.ContainsFunc(f.DeadPairs, func(p facts.Pair) bool {
		return i.Place.Separates(p[0], p[1]) && f.Pair(p[0], p[1]) == incident.PairLost
	})
}

// swallowsToken reports whether the Corosync of a member has been gone for as long as a cut, without leaving the ring.
func swallowsToken(f *facts.Facts, i *checker.Incident) bool {
	return i.Cause == incident.Corosync && slices.ContainsFunc(i.Place.Side, func(node uint32) bool {
		p := f.Peer(node)
		stopped := p != nil && p.Member == checker.Yes && p.Knet == checker.KnetDisconnected && facts.CorosyncStopped(f, p)

		return stopped && f.Ago(p.KnetSince) >= f.CutAfter
	})
}

// onLastLink reports whether nodes depend on the failing link of an incident, because they have no other that works.
func onLastLink(f *facts.Facts, i *checker.Incident, open []checker.Incident) bool {
	if !facts.FailsItsLink(f, i) || i.Silent || i.Place.Link == incident.AllLinks {
		return false
	}

	for _, a := range i.Ends {
		for _, b := range i.Across {
			if a != b && otherLinksDown(f, incident.PathOf(a, b, i.Place.Link), open) {
				return true
			}
		}
	}

	return false
}

// otherLinksDown reports whether open incidents have taken down all other links between the ends of a path.
func otherLinksDown(f *facts.Facts, path incident.Path, open []checker.Incident) bool {
	for _, l := range f.In.Cluster.Links {
		down := func(o checker.Incident) bool {
			return takesLinkDown(f, &o) && o.Place.Link == l.Number && o.Place.Separates(path.A, path.B)
		}
		if l.Number != path.Link && !slices.ContainsFunc(open, down) {
			return false
		}
	}

	return true
}
