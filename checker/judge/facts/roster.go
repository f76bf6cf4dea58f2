package facts

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// roster has the configured nodes.
type roster struct {
	Nodes []topology.Node // They are sorted by id.
	Local topology.Node
}

func rosterOf(c *topology.Cluster) roster {
	local, _ := c.Node(c.Local)

	return roster{Nodes: c.Nodes, Local: local}
}

// Node returns a node without copying it, or nil if there is none.
func (r *roster) Node(id uint32) *topology.Node {
	if i := r.index(id); i >= 0 {
		return &r.Nodes[i]
	}
	return nil
}

// index returns the position of a node, or -1.
func (r *roster) index(id uint32) int {
	if i := int(id) - 1; i >= 0 && i < len(r.Nodes) && r.Nodes[i].ID == id { // Most clusters count from 1.
		return i
	}

	for i := range r.Nodes {
		if r.Nodes[i].ID == id {
			return i
		}
	}
	return -1
}

// NodeName returns the name of a node, or "node" and its id.
func (r *roster) NodeName(id uint32) string {
	if n := r.Node(id); n != nil && n.Name != "" {
		return n.Name
	}
	return fmt.Sprintf("node %d", id)
}

func (r *roster) Ref(id uint32) checker.NodeRef { return checker.NodeRef{ID: id, Name: r.NodeName(id)} }

func (r *roster) Refs(nodes []uint32) []checker.NodeRef {
	refs := make([]checker.NodeRef, len(nodes))
	for i, n := range nodes {
		refs[i] = r.Ref(n)
	}
	return refs
}

// SiteOf returns the site that consists of exactly these nodes, or "".
func (r *roster) SiteOf(nodes []uint32) string {
	if len(nodes) == 0 || r.Node(nodes[0]) == nil {
		return ""
	}

	site := r.Node(nodes[0]).Site
	for _, n := range r.Nodes {
		if (n.Site == site) != slices.Contains(nodes, n.ID) {
			return ""
		}
	}
	return site
}

// Edge returns a path from this node as package incident names it.
func (r *roster) Edge(p *Path) incident.Path {
	return incident.PathOf(r.Local.ID, p.Obs.Node, p.Obs.Link)
}

// AllLinksTo returns the Path that stands for all links from this node to a peer.
func (r *roster) AllLinksTo(p *Peer) incident.Path {
	return incident.PathOf(r.Local.ID, p.Node.ID, incident.AllLinks)
}

// NamesWithVerb lists nodes, with the form of a verb that fits: "n1 is", "n1 and n2 are".
func NamesWithVerb(nodes []checker.NodeRef, singular, plural string) string {
	return checker.ListNodes(nodes) + " " + format.Plural(len(nodes), singular, plural)
}

func GroupOf(f *Facts, nodes []checker.NodeRef) checker.NodeGroup {
	nodes = slices.SortedFunc(slices.Values(nodes), func(a, b checker.NodeRef) int { return cmp.Compare(a.ID, b.ID) })
	g := checker.NodeGroup(checker.NodesTarget(nodes...))

	switch site := f.SiteOf(checker.IDsOf(nodes)); {
	case len(nodes) < 2:
	case len(nodes) == len(f.Nodes):
		g.Kind = incident.TargetAllNodes
	case site != "":
		g.Kind, g.Sites = incident.TargetSite, []string{site}
	}

	return g
}

// SubjectAfter names a group in a text that has just named another. Many nodes are "the other" ones if the two are the cluster.
func SubjectAfter(g checker.NodeGroup, f *Facts, named checker.NodeGroup) checker.Subject {
	who := g.Subject()
	if g.Counted() && len(g.Nodes)+len(named.Nodes) == len(f.Nodes) {
		who.Name = "the other " + who.Name
	}

	return who
}
