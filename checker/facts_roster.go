package checker

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// roster has the configured nodes.
type roster struct {
	nodes []topology.Node // They are sorted by id.
	local topology.Node
}

func rosterOf(c *topology.Cluster) roster {
	local, _ := c.Node(c.Local)

	return roster{nodes: c.Nodes, local: local}
}

// node returns a node without copying it, or nil if there is none.
func (r *roster) node(id uint32) *topology.Node {
	if i := r.index(id); i >= 0 {
		return &r.nodes[i]
	}
	return nil
}

// index returns the position of a node, or -1.
func (r *roster) index(id uint32) int {
	if i := int(id) - 1; i >= 0 && i < len(r.nodes) && r.nodes[i].ID == id { // Most clusters count from 1.
		return i
	}

	for i := range r.nodes {
		if r.nodes[i].ID == id {
			return i
		}
	}
	return -1
}

// nodeName returns the name of a node, or "node" and its id.
func (r *roster) nodeName(id uint32) string {
	if n := r.node(id); n != nil && n.Name != "" {
		return n.Name
	}
	return fmt.Sprintf("node %d", id)
}

func (r *roster) ref(id uint32) NodeRef { return NodeRef{ID: id, Name: r.nodeName(id)} }

func (r *roster) refs(nodes []uint32) []NodeRef {
	refs := make([]NodeRef, len(nodes))
	for i, n := range nodes {
		refs[i] = r.ref(n)
	}
	return refs
}

// siteOf returns the site that consists of exactly these nodes, or "".
func (r *roster) siteOf(nodes []uint32) string {
	if len(nodes) == 0 || r.node(nodes[0]) == nil {
		return ""
	}

	site := r.node(nodes[0]).Site
	for _, n := range r.nodes {
		if (n.Site == site) != slices.Contains(nodes, n.ID) {
			return ""
		}
	}
	return site
}

// edge returns a path from this node as package incident names it.
func (r *roster) edge(p *path) incident.Path {
	return incident.PathOf(r.local.ID, p.obs.Node, p.obs.Link)
}

// allLinksTo returns the Path that stands for all links from this node to a peer.
func (r *roster) allLinksTo(p *peer) incident.Path {
	return incident.PathOf(r.local.ID, p.node.ID, incident.AllLinks)
}

// Names joins the names of nodes.
func Names(refs []NodeRef) string { return strings.Join(nodeNames(refs), " ") }

func nodeNames(nodes []NodeRef) []string {
	names := make([]string, len(nodes))
	for i, n := range nodes {
		names[i] = n.Name
	}

	return names
}

// namesAnd lists nodes, with the form of a verb that fits: "n1 is", "n1 and n2 are".
func namesAnd(nodes []NodeRef, singular, plural string) string {
	return listed(nodes) + " " + format.Plural(len(nodes), singular, plural)
}

// listed returns the names of a few nodes, or the number of many.
func listed(nodes []NodeRef) string { return format.Nodes(nodeNames(nodes)) }

// allListed names all nodes, however many they are: "a1, a2 and b1".
func allListed(nodes []NodeRef) string { return format.List(nodeNames(nodes)) }
