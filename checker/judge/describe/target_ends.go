package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// "The network of b1" and "the line to site b" say at which end of some paths their fault lies. This file decides whether
// the evidence allows that. If it does not, the paths are named by both ends.

// located returns the paths of an incident, and marks them if their fault may lie at either end.
func located(f *facts.Facts, i *checker.Incident, t incident.Target) incident.Target {
	blamesOneEnd := (t.Kind == incident.TargetNetwork || t.Kind == incident.TargetUplink) && !checker.NamesBothEnds(t)
	if !blamesOneEnd || len(t.Nodes) == 0 || i.Cause.IsLocal() || i.Cause == incident.Unknown {
		return t
	}

	before := i.Fault.Where
	others := slices.DeleteFunc(facts.AllNodes(f), func(n checker.NodeRef) bool { return slices.Contains(t.Nodes, n) })
	cut := i.Cause == incident.Cut && t.Link == incident.AllLinks

	onlyFromPeer := len(t.Across) == 0 && !justBegan(f, i) // This node has only the word of a peer.
	poorUplink := t.Kind == incident.TargetUplink && i.Cause.IsLossOrDelay() && len(others) > 0

	switch {
	case onlyFromPeer && poorUplink && f.SiteOf(checker.IDsOf(others)) != "": // Two sites have only one line.
		near, far := t.Sites[0], f.SiteOf(checker.IDsOf(others))
		t.Kind, t.Sites, t.Across = incident.TargetLine, []string{min(near, far), max(near, far)}, others
	case onlyFromPeer:
		t.EitherEnd, t.Across = true, others
	case !cut || len(t.Across) == 0:
	case !Divides(f, i), repairUnderWay(f): // There is nothing new to learn.
		t.EitherEnd = before.EitherEnd && slices.Equal(before.Nodes, t.Nodes)
	case !f.Split.Transitive:
		t.EitherEnd = !allSilent(f, t.Nodes)
	default:
		t.EitherEnd = mayBeUnknownSite(f, i, t)
	}

	return t
}

// mayBeUnknownSite reports whether all nodes across from a single one may be a site that has lost its line. The quorum
// device is a witness: who still reaches it has a line.
func mayBeUnknownSite(f *facts.Facts, i *checker.Incident, t incident.Target) bool {
	if f.Local.Site != "" {
		return false
	}

	hasLine := f.ReachedDeviceSince(f.Local.ID, i.Began().Add(facts.BulletinLag/4))
	if alone := t.Nodes[0].ID == f.Local.ID; alone {
		return hasLine
	}

	return !hasLine
}
