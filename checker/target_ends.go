package checker

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// "The network of b1" and "the line to site b" say at which end of some paths their fault lies. This file decides whether
// the evidence allows that. If it does not, the paths are named by both ends.

// namesBothEnds reports whether a target has only the paths between its Nodes and those Across.
func namesBothEnds(t incident.Target) bool {
	ofGroups := t.Kind == incident.TargetNetwork && len(t.Nodes) > 1 && len(t.Across) > 0

	return t.EitherEnd || ofGroups || t.Kind == incident.TargetPath || t.Kind == incident.TargetLine
}

// located returns the paths of an incident, and marks them if their fault may lie at either end.
func located(f *facts, i *Incident, t incident.Target) incident.Target {
	blamesOneEnd := (t.Kind == incident.TargetNetwork || t.Kind == incident.TargetUplink) && !namesBothEnds(t)
	if !blamesOneEnd || len(t.Nodes) == 0 || i.Cause.Own() || i.Cause == incident.Unknown {
		return t
	}

	before := i.Fault.Where
	others := slices.DeleteFunc(allNodes(f), func(n NodeRef) bool { return slices.Contains(t.Nodes, n) })
	cut := i.Cause == incident.Cut && t.Link == incident.AllLinks

	hearsay := len(t.Across) == 0 && !justBegan(f, i) // This node has only the word of a peer.
	poorUplink := t.Kind == incident.TargetUplink && i.Cause.Random() && len(others) > 0

	switch {
	case hearsay && poorUplink && f.siteOf(idsOf(others)) != "": // Two sites have only one line.
		near, far := t.Sites[0], f.siteOf(idsOf(others))
		t.Kind, t.Sites, t.Across = incident.TargetLine, []string{min(near, far), max(near, far)}, others
	case hearsay:
		t.EitherEnd, t.Across = true, others
	case !cut || len(t.Across) == 0:
	case !divides(f, i), repairUnderWay(f): // There is nothing new to learn.
		t.EitherEnd = before.EitherEnd && slices.Equal(before.Nodes, t.Nodes)
	case !f.split.Transitive:
		t.EitherEnd = !allSilent(f, t.Nodes)
	default:
		t.EitherEnd = mayBeUnknownSite(f, i, t)
	}

	return t
}

// mayBeUnknownSite reports whether all nodes across from a single one may be a site that has lost its line. The quorum
// device is a witness: who still reaches it has a line.
func mayBeUnknownSite(f *facts, i *Incident, t incident.Target) bool {
	if f.local.Site != "" {
		return false
	}

	hasLine := f.reachedDeviceSince(f.local.ID, i.Began().Add(bulletinLag/4))
	if alone := t.Nodes[0].ID == f.local.ID; alone {
		return hasLine
	}

	return !hasLine
}
