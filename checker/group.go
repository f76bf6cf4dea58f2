package checker

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// A group is some nodes as the subject of a sentence: all nodes, a site, or their names.
type group incident.Target

func groupOf(f *facts, nodes []NodeRef) group {
	nodes = slices.SortedFunc(slices.Values(nodes), func(a, b NodeRef) int { return cmp.Compare(a.ID, b.ID) })
	g := group(nodesTarget(nodes...))

	switch site := f.siteOf(idsOf(nodes)); {
	case len(nodes) < 2:
	case len(nodes) == len(f.nodes):
		g.Kind = incident.TargetAllNodes
	case site != "":
		g.Kind, g.Sites = incident.TargetSite, []string{site}
	}

	return g
}

func (g group) String() string { return namedNodes(g).String() }

// after names a group in a text that has just named another. Many nodes are "the other" ones if the two are the cluster.
func (g group) after(f *facts, named group) string {
	if g.counted() && len(g.Nodes)+len(named.Nodes) == len(f.nodes) {
		return "the other " + g.String()
	}

	return g.String()
}

// counted reports whether the group has too many nodes to name them.
func (g group) counted() bool {
	return g.Kind == incident.TargetNodes && len(g.Nodes) > format.MostNames
}

func (g group) target() incident.Target { return incident.Target(g) }

// single reports whether the group is one node or one site.
func (g group) single() bool { return len(g.Nodes) == 1 || g.Kind == incident.TargetSite }

// verb returns the form of a verb that fits the group.
func (g group) verb(singular, plural string) string {
	if g.single() {
		return singular
	}

	return plural
}

func idsOf(nodes []NodeRef) []uint32 {
	ids := make([]uint32, len(nodes))
	for k, n := range nodes {
		ids[k] = n.ID
	}

	return ids
}

// probably returns the word that hedges a statement, after a space, or nothing.
func probably(hedged bool) string {
	if hedged {
		return " probably"
	}

	return ""
}
