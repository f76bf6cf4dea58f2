package checker

import (
	"fmt"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// NodesTarget returns some nodes themselves.
func NodesTarget(nodes ...NodeRef) incident.Target {
	return incident.Target{Kind: incident.TargetNodes, Nodes: nodes, Link: incident.AllLinks}
}

// PathsText names a target that consists of paths: "link 0 between sites a and b", or for all links "the network to site b".
type PathsText incident.Target

func (t PathsText) String() string {
	if t.Link == incident.AllLinks {
		return "the network " + t.ends()
	}

	return fmt.Sprintf("link %d %s", t.Link, t.ends())
}

// ends says where the paths lead.
func (t PathsText) ends() string {
	switch {
	case t.EitherEnd:
		return fmt.Sprintf("between %s and the other nodes", t.nearEnd())
	case t.Kind == incident.TargetCluster:
		return "of the whole cluster"
	case t.Kind == incident.TargetPath:
		a, b := t.Nodes[0], t.Across[0]
		if b.ID < a.ID {
			a, b = b, a
		}

		return fmt.Sprintf("between %s and %s", a.Name, b.Name)
	case t.Kind == incident.TargetLine:
		return fmt.Sprintf("between sites %s and %s", t.Sites[0], t.Sites[1])
	case t.Kind == incident.TargetUplink:
		return "to site " + t.Sites[0]
	case NamesBothEnds(incident.Target(t)):
		return fromTo(t.Nodes, t.Across)
	}

	return "of " + ListNodes(t.Nodes)
}

// nearEnd names the site of an uplink, or else the nodes.
func (t PathsText) nearEnd() string {
	if t.Kind == incident.TargetUplink {
		return "site " + t.Sites[0]
	}

	return ListNodes(t.Nodes)
}

// fromTo names the ends of the paths between two groups of nodes, from the smaller one. The larger one has several nodes.
// The word "nodes" holds them together, so that a sentence does not seem to end in "a3 is down".
func fromTo(a, b []NodeRef) string {
	if len(b) < len(a) {
		a, b = b, a
	}

	far := ListNodes(b)
	if len(b) <= format.MaxNames { // More are counted, as in "7 nodes".
		far = "nodes " + far
	}

	return fmt.Sprintf("from %s to %s", ListNodes(a), far)
}

// OnLink names a link for the end of a clause. It is empty for all links.
func OnLink(link int) string {
	if link == incident.AllLinks {
		return ""
	}

	return fmt.Sprintf(" on link %d", link)
}

// NodesText names a target that consists of nodes: as all, as a site, or one by one.
type NodesText incident.Target

func (t NodesText) String() string {
	switch t.Kind {
	case incident.TargetAllNodes:
		return "all nodes"
	case incident.TargetSite:
		return "site " + t.Sites[0]
	}

	return ListNodes(t.Nodes)
}

// NamesBothEnds reports whether a target has only the paths between its Nodes and those Across.
func NamesBothEnds(t incident.Target) bool {
	ofGroups := t.Kind == incident.TargetNetwork && len(t.Nodes) > 1 && len(t.Across) > 0

	return t.EitherEnd || ofGroups || t.Kind == incident.TargetPath || t.Kind == incident.TargetLine
}
