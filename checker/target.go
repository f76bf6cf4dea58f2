package checker

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// pathsTarget returns the faulty paths of an incident: the line between two sites, the path between two nodes, or the
// network of some nodes.
func pathsTarget(f *facts, i *Incident) incident.Target {
	broken := i.Broken()
	ends, across := broken.Ends, broken.Across
	if len(ends) == 0 || broken.Place.Inside || isThisSide(f, i) {
		ends = broken.Place.Side
	}
	t := incident.Target{Kind: incident.TargetNetwork, Nodes: f.refs(ends), Across: f.refs(across), Link: broken.Place.Link}

	if paths, ok := lastDeadPairs(f, i); ok {
		return paths
	}
	if nodes, ok := silentPart(f, i); ok {
		return nodes
	}

	// Nodes that still reach each other have a network that works, whatever has happened to the others.
	if here := ownSide(f, i); len(here) > 1 {
		far := slices.DeleteFunc(allNodes(f), func(n NodeRef) bool { return slices.Contains(here, n) || f.departed(n.ID) })
		if len(far) > 0 {
			t.Kind, t.Nodes, t.Across = incident.TargetSwitch, far, here
			return t
		}
	}

	// Of another side this node knows only that nothing passes between the two.
	inside := broken.Place.Inside
	if inside && isOtherSide(f, i) {
		inside, t.Across = false, f.split.Partitions[0].Nodes
	}

	ofFewNodes := len(ends) > 1 && !justBegan(f, i) && partOfOneSite(f, t.Across, ends[0])

	near, far := f.siteOf(ends), f.siteOf(idsOf(t.Across))
	if len(i.Lost) == 0 && (i.Cause.Random() || i.Verdict.Kind == policy.Gap) {
		near, far = remainderOfSite(f, ends), remainderOfSite(f, idsOf(t.Across))
	}

	switch {
	case inside && len(ends) == len(f.nodes):
		t.Kind = incident.TargetCluster
	case inside:
		t.Kind = incident.TargetSwitch
	case len(ends) == 1 && len(across) == 1:
		t.Kind = incident.TargetPath
	case near != "" && far != "" && near != far:
		t.Kind, t.Sites = incident.TargetLine, []string{min(near, far), max(near, far)}
	case near != "" && len(ends) > 1 && !ofFewNodes:
		t.Kind, t.Sites = incident.TargetUplink, []string{near}
	case len(ends) == 1 && i.Cause.Random() && someOnly(f, across):
		// The other paths of this node work, so the fault need not be its own. Several Nodes are named with both ends.
		t.Nodes, t.Across = t.Across, t.Nodes
	}

	return t
}

// remainderOfSite returns the site that consists of these nodes and of nodes that are down, or "". Without its neighbors, the
// paths of a node cannot show that a fault is its own.
func remainderOfSite(f *facts, nodes []uint32) string {
	if len(nodes) == 0 || f.node(nodes[0]) == nil {
		return ""
	}

	all := slices.Clone(nodes)
	for _, p := range f.peers {
		if down := p.member == No && p.out; down && p.node.Site == f.node(nodes[0]).Site {
			all = append(all, p.node.ID)
		}
	}

	return f.siteOf(all)
}

// partOfOneSite reports whether some nodes are in one site, and have a fault of their own: another node there
// reaches a far one, or has lost them, too.
func partOfOneSite(f *facts, nodes []NodeRef, far uint32) bool {
	if len(nodes) == 0 || f.node(nodes[0].ID) == nil {
		return false
	}

	site, spared := f.node(nodes[0].ID).Site, false
	for _, n := range f.nodes {
		named := slices.Contains(idsOf(nodes), n.ID)
		if named && n.Site != site {
			return false
		}
		if !named && n.Site == site {
			spared = spared || f.pair(n.ID, far) == incident.PairCarries || f.pair(n.ID, nodes[0].ID) == incident.PairLost
		}
	}

	return spared
}

// someOnly reports whether the peers to which a node has bad paths are several, but not all.
func someOnly(f *facts, peers []uint32) bool {
	return len(peers) > 1 && len(peers) < len(f.daemon.members)-1
}

// isThisSide reports whether a cut has exactly the nodes of this side behind it. Another incident may have some of its paths.
func isThisSide(f *facts, i *Incident) bool {
	return i.Cause == incident.Cut && f.split != nil && f.split.Transitive && slices.Equal(idsOf(f.split.Partitions[0].Nodes), i.Place.Side)
}

// isOtherSide reports whether a cut of all links has exactly the nodes behind it that are not on this side.
func isOtherSide(f *facts, i *Incident) bool {
	if i.Place.Link != incident.AllLinks || f.split == nil || !f.split.Transitive {
		return false
	}

	here := idsOf(f.split.Partitions[0].Nodes)

	return len(here) > 1 && len(here)+len(i.Place.Side) == len(f.nodes) && !slices.ContainsFunc(here, i.Place.Has)
}

// ownSide returns the nodes that have stayed with this one, if an incident has divided the cluster and has paths between
// them, as behind a faulty switch. It returns nil for any other incident.
func ownSide(f *facts, i *Incident) []NodeRef {
	switch {
	case i.Place.Link != incident.AllLinks, i.Cause.Random() && !i.Silent:
		return nil
	case i.Cause == incident.Cut && divides(f, i) && f.split.Transitive && spansPlace(f, i) && !repaired(f, i):
		return f.split.Partitions[0].Nodes
	case !i.Place.Inside || !i.Place.Has(f.local.ID):
		return nil
	case divides(f, i) && len(f.split.Partitions) > 1:
		return f.split.Partitions[0].Nodes
	case len(i.Result.Side) > 1 && len(i.Result.Side) < len(f.nodes):
		return i.Result.Side
	}

	return nil
}

// nodesTarget returns some nodes themselves.
func nodesTarget(nodes ...NodeRef) incident.Target {
	return incident.Target{Kind: incident.TargetNodes, Nodes: nodes, Link: incident.AllLinks}
}

// deviceHost returns the host of the quorum device. It has no address if the device has been removed.
func deviceHost(f *facts) incident.Target {
	t := incident.Target{Kind: incident.TargetDevice, Link: incident.AllLinks}
	if f.device != nil {
		t.Address = f.device.Host
	}

	return t
}

// deviceTarget returns some nodes with the address of the quorum device.
func deviceTarget(f *facts, nodes []uint32) incident.Target {
	t := nodesTarget(f.refs(nodes)...)
	t.Address = deviceHost(f).Address

	switch site := f.siteOf(nodes); {
	case everyNode(f, nodes):
		t.Kind = incident.TargetAllNodes
	case site != "" && len(nodes) > 1:
		t.Kind, t.Sites = incident.TargetSite, []string{site}
	}

	return t
}

// namedPaths names a target that consists of paths.
type namedPaths incident.Target

func (t namedPaths) String() string {
	if t.EitherEnd {
		return fmt.Sprintf("the network between %s and the other nodes%s", t.nearEnd(), onLink(t.Link))
	}

	var name string
	switch t.Kind {
	case incident.TargetCluster:
		name = "the network of the whole cluster"
	case incident.TargetPath:
		a, b := t.Nodes[0], t.Across[0]
		if b.ID < a.ID {
			a, b = b, a
		}
		name = fmt.Sprintf("the path between %s and %s", a.Name, b.Name)
	case incident.TargetLine:
		name = fmt.Sprintf("the line between sites %s and %s", t.Sites[0], t.Sites[1])
	case incident.TargetUplink:
		name = "the line to site " + t.Sites[0]
	default:
		name = "the network of " + listed(t.Nodes)
		if namesBothEnds(incident.Target(t)) {
			name = networkFrom(t.Nodes, t.Across)
		}
	}

	return name + onLink(t.Link)
}

// nearEnd names the site of an uplink, or else the nodes.
func (t namedPaths) nearEnd() string {
	if t.Kind == incident.TargetUplink {
		return "site " + t.Sites[0]
	}

	return listed(t.Nodes)
}

// networkFrom names the paths between two groups of nodes, from the smaller one. The larger one has several nodes.
// The word "nodes" holds them together, so that a sentence does not seem to end in "a3 is down".
func networkFrom(a, b []NodeRef) string {
	if len(b) < len(a) {
		a, b = b, a
	}

	far := listed(b)
	if len(b) <= format.MostNames { // More are counted, as in "7 nodes".
		far = "nodes " + far
	}

	return fmt.Sprintf("the network from %s to %s", listed(a), far)
}

// onLink names a link for the end of a clause. It is empty for all links.
func onLink(link int) string {
	if link == incident.AllLinks {
		return ""
	}

	return fmt.Sprintf(" on link %d", link)
}

// namedNodes names a target that consists of nodes: as all, as a site, or one by one.
type namedNodes incident.Target

func (t namedNodes) String() string {
	switch t.Kind {
	case incident.TargetAllNodes:
		return "all nodes"
	case incident.TargetSite:
		return "site " + t.Sites[0]
	}

	return listed(t.Nodes)
}
