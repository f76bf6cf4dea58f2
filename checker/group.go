package checker

import (
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// A NodeGroup is some nodes as the subject of a sentence: all nodes, a site, or their names.
type NodeGroup incident.Target

func (g NodeGroup) String() string { return NodesText(g).String() }

// Counted reports whether the group has too many nodes to name them.
func (g NodeGroup) Counted() bool {
	return g.Kind == incident.TargetNodes && len(g.Nodes) > format.MaxNames
}

func (g NodeGroup) Target() incident.Target { return incident.Target(g) }

// Single reports whether the group is one node or one site.
func (g NodeGroup) Single() bool { return len(g.Nodes) == 1 || g.Kind == incident.TargetSite }

// Subject returns the group for a Statement.
func (g NodeGroup) Subject() Subject { return Subject{g.String(), !g.Single()} }

// Verb returns the form of a verb that fits the group.
func (g NodeGroup) Verb(singular, plural string) string {
	if g.Single() {
		return singular
	}

	return plural
}

func IDsOf(nodes []NodeRef) []uint32 {
	ids := make([]uint32, len(nodes))
	for k, n := range nodes {
		ids[k] = n.ID
	}

	return ids
}

// HedgeWord returns the word that hedges a statement, after a space, or nothing.
func HedgeWord(hedged bool) string {
	if hedged {
		return " probably"
	}

	return ""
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

// ListNodes returns the names of a few nodes, or the number of many.
func ListNodes(nodes []NodeRef) string { return format.Nodes(nodeNames(nodes)) }

// ListAllNodes names all nodes, however many they are: "a1, a2 and b1".
func ListAllNodes(nodes []NodeRef) string { return format.List(nodeNames(nodes)) }
