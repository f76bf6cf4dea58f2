package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// Names such as "the network of b1" and "the network to site b" blame one end of some paths. This file decides whether the evidence
// supports that. If not, the paths are named by both ends, so that nobody is sent to the wrong place.

// markUncertainEnd returns the paths of an incident, and sets EitherEnd if the fault may be at either end.
func markUncertainEnd(f *facts.Facts, i *checker.Incident, t incident.Target) incident.Target {
	blamesOneEnd := (t.Kind == incident.TargetNetwork || t.Kind == incident.TargetUplink) && !checker.NamesBothEnds(t)
	if !blamesOneEnd || len(t.Nodes) == 0 || i.Cause.IsLocal() || i.Cause == incident.Unknown {
		return t
	}

	before := i.Fault.Where
	others := slices.DeleteFunc(facts.AllNodes(f), func(n checker.NodeRef) bool { return slices.Contains(t.Nodes, n) })
	cut := i.Cause == incident.Cut && t.Link == incident.AllLinks

	// This node has no measurement of its own, only the report of a peer.
	onlyFromPeer := len(t.Across) == 0 && !justBegan(f, i)
	poorUplink := t.Kind == incident.TargetUplink && i.Cause.IsLossOrDelay() && len(others) > 0

	switch {
	case onlyFromPeer && poorUplink && f.SiteOf(checker.IDsOf(others)) != "":
		// With only two sites, the uplink of one is the link between both.
		near, far := t.Sites[0], f.SiteOf(checker.IDsOf(others))
		t.Kind, t.Sites, t.Across = incident.TargetLine, []string{min(near, far), max(near, far)}, others
	case onlyFromPeer:
		t.EitherEnd, t.Across = true, others
	case !cut || len(t.Across) == 0:
	case !Divides(f, i), repairUnderWay(f):
		// There is no new evidence, so keep the earlier decision. Otherwise the text would change during the repair.
		t.EitherEnd = before.EitherEnd && slices.Equal(before.Nodes, t.Nodes)
	case !f.Split.Transitive:
		t.EitherEnd = !allSilent(f, t.Nodes)
	default:
		t.EitherEnd = mayBeUnknownSite(f, i, t)
	}

	return t
}

// mayBeUnknownSite reports whether the nodes across from a single node may be an unconfigured site that has lost its uplink. The
// QDevice serves as a witness: a node that still reaches it has a working uplink.
func mayBeUnknownSite(f *facts.Facts, i *checker.Incident, t incident.Target) bool {
	if f.Local.Site != "" {
		return false
	}

	hasUplink := f.ReachedDeviceSince(f.Local.ID, i.Began().Add(facts.BulletinLag/4))
	if alone := t.Nodes[0].ID == f.Local.ID; alone {
		return hasUplink
	}

	return !hasUplink
}
