package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// pathsTarget returns the faulty paths of an incident: the link between two sites, the path between two nodes, or the network of some
// nodes.
func pathsTarget(f *facts.Facts, i *checker.Incident) incident.Target {
	broken := i.Broken()
	ends, across := broken.Ends, broken.Across
	if len(ends) == 0 || broken.Place.Inside || isThisSide(f, i) {
		ends = broken.Place.Side
	}
	t := incident.Target{Kind: incident.TargetNetwork, Nodes: f.Refs(ends), Across: f.Refs(across), Link: broken.Place.Link}

	// After a switch has returned, the nodes rejoin one by one. The last of them must not get the blame.
	if i.WasSwitch(len(f.Nodes)) && (Repaired(f, i) || !facts.FaultLasts(f, i)) {
		t.Kind, t.Nodes = incident.TargetCluster, facts.AllNodes(f)
		return t
	}

	if paths, ok := lastDeadPairs(f, i); ok {
		return paths
	}
	if nodes, ok := silentPart(f, i); ok {
		return nodes
	}

	// The nodes on this side still reach each other, so their network works. Name only the other nodes, even if the incident began
	// with all.
	if here := ownSide(f, i); len(here) > 1 {
		far := slices.DeleteFunc(facts.AllNodes(f), func(n checker.NodeRef) bool { return slices.Contains(here, n) || f.Departed(n.ID) })
		if len(far) > 0 {
			t.Kind, t.Nodes, t.Across = incident.TargetSwitch, far, here
			return t
		}
	}

	// This node cannot know whether the nodes on the other side reach each other, so it must not blame a switch among them.
	inside := broken.Place.Inside
	if inside && isOtherSide(f, i) {
		inside, t.Across = false, f.Split.Partitions[0].Nodes
	}

	ofFewNodes := len(ends) > 1 && !justBegan(f, i) && partOfOneSite(f, t.Across, ends[0])

	near, far := f.SiteOf(ends), f.SiteOf(checker.IDsOf(t.Across))
	if len(i.Lost) == 0 && (i.Cause.IsLossOrDelay() || i.Verdict.Kind == policy.Gap) {
		near, far = remainderOfSite(f, ends), remainderOfSite(f, checker.IDsOf(t.Across))
	}

	switch {
	case inside && len(ends) == len(f.Nodes):
		t.Kind = incident.TargetCluster
	case inside:
		t.Kind = incident.TargetSwitch
	case len(ends) == 1 && len(across) == 1:
		t.Kind = incident.TargetPath
	case near != "" && far != "" && near != far:
		t.Kind, t.Sites = incident.TargetLine, []string{min(near, far), max(near, far)}
	case near != "" && len(ends) > 1 && !ofFewNodes:
		t.Kind, t.Sites = incident.TargetUplink, []string{near}
	case len(ends) == 1 && i.Cause.IsLossOrDelay() && someOnly(f, across):
		// The other paths of this node work, so the fault need not be its own. Several Nodes are named with both ends.
		t.Nodes, t.Across = t.Across, t.Nodes
	}

	return t
}

// remainderOfSite returns the site that consists of these nodes and of nodes that are down, or "". While the other nodes of a site are
// down, the probes cannot distinguish a fault of one node from a fault of the site's link.
func remainderOfSite(f *facts.Facts, nodes []uint32) string {
	if len(nodes) == 0 || f.Node(nodes[0]) == nil {
		return ""
	}

	all := slices.Clone(nodes)
	for _, p := range f.Peers {
		if down := p.Member == checker.No && p.Out; down && p.Node.Site == f.Node(nodes[0]).Site {
			all = append(all, p.Node.ID)
		}
	}

	return f.SiteOf(all)
}

// partOfOneSite reports whether some nodes are in one site, and the fault is theirs rather than the site's: another node of that site
// still reaches the node far, or has also lost them.
func partOfOneSite(f *facts.Facts, nodes []checker.NodeRef, far uint32) bool {
	if len(nodes) == 0 || f.Node(nodes[0].ID) == nil {
		return false
	}

	site, spared := f.Node(nodes[0].ID).Site, false
	for _, n := range f.Nodes {
		named := slices.Contains(checker.IDsOf(nodes), n.ID)
		if named && n.Site != site {
			return false
		}
		if !named && n.Site == site {
			spared = spared || f.Pair(n.ID, far) == incident.PairCarries || f.Pair(n.ID, nodes[0].ID) == incident.PairLost
		}
	}

	return spared
}

// someOnly reports whether the peers to which a node has bad paths are several, but not all.
func someOnly(f *facts.Facts, peers []uint32) bool {
	return len(peers) > 1 && len(peers) < len(f.Daemon.Members)-1
}

// isThisSide reports whether the nodes that an incident has cut off are exactly this side of the partition. Another incident may hold
// some of their paths.
func isThisSide(f *facts.Facts, i *checker.Incident) bool {
	return i.Cause == incident.Cut && f.Split != nil && f.Split.Transitive && slices.Equal(checker.IDsOf(f.Split.Partitions[0].Nodes), i.Place.Side)
}

// isOtherSide reports whether the nodes that an incident has cut off on all links are exactly those that are not on this side.
func isOtherSide(f *facts.Facts, i *checker.Incident) bool {
	if i.Place.Link != incident.AllLinks || f.Split == nil || !f.Split.Transitive {
		return false
	}

	here := checker.IDsOf(f.Split.Partitions[0].Nodes)

	return len(here) > 1 && len(here)+len(i.Place.Side) == len(f.Nodes) && !slices.ContainsFunc(here, i.Place.Has)
}

// ownSide returns the nodes that have stayed with this one, if an incident has divided the cluster and has paths between
// them, as behind a faulty switch. It returns nil for any other incident.
func ownSide(f *facts.Facts, i *checker.Incident) []checker.NodeRef {
	switch {
	case i.Place.Link != incident.AllLinks, i.Cause.IsLossOrDelay() && !i.Silent:
		return nil
	case i.Cause == incident.Cut && Divides(f, i) && f.Split.Transitive && spansPlace(f, i) && !Repaired(f, i):
		return f.Split.Partitions[0].Nodes
	case !i.Place.Inside || !i.Place.Has(f.Local.ID):
		return nil
	case Divides(f, i) && len(f.Split.Partitions) > 1:
		return f.Split.Partitions[0].Nodes
	case len(i.Result.Side) > 1 && len(i.Result.Side) < len(f.Nodes):
		return i.Result.Side
	}

	return nil
}

// deviceHost returns the host of the quorum device. It has no address if the device has been removed.
func deviceHost(f *facts.Facts) incident.Target {
	t := incident.Target{Kind: incident.TargetDevice, Link: incident.AllLinks}
	if f.Device != nil {
		t.Address = f.Device.Host
	}

	return t
}

// deviceTarget returns some nodes with the address of the quorum device.
func deviceTarget(f *facts.Facts, nodes []uint32) incident.Target {
	t := checker.NodesTarget(f.Refs(nodes)...)
	t.Address = deviceHost(f).Address

	switch site := f.SiteOf(nodes); {
	case everyNode(f, nodes):
		t.Kind = incident.TargetAllNodes
	case site != "" && len(nodes) > 1:
		t.Kind, t.Sites = incident.TargetSite, []string{site}
	}

	return t
}
