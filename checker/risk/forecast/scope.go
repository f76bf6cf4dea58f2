package forecast

import (
	"fmt"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// scope is a set of paths that may fail together.
type scope struct {
	kind scopeKind
	a, b string // sites or nodes
	link int    // -1: all
}

// scopeKind is what the paths of a scope have in common. If two kinds explain losses equally well, the first one counts: a node that probes one of
// several paths between two sites must not take a failure of the line for one of the path.
type scopeKind uint8

const (
	scopeSites    scopeKind = iota // from one site to another, on one link
	scopeSitePair                  // between two sites, on one link
	scopeSiteAll                   // between two sites, on all links
	scopeLink                      // everything on one link
	scopePath                      // one path
	scopePair                      // between two nodes, on one link
	scopePairAll                   // between two nodes, on all links
	scopeOut                       // everything that a node sends on one link
	scopeIn                        // everything that it receives there
	scopeNode                      // everything in and out of a node on one link
	scopeNodeAll                   // everything in and out of a node on all links: the host
)

// String returns a readable name.
func (s scope) String() string {
	text := s.a
	switch s.kind {
	case scopeSites, scopePath:
		text = s.a + " to " + s.b
	case scopeSitePair, scopeSiteAll, scopePair, scopePairAll:
		text = s.a + " - " + s.b
	case scopeLink:
		return fmt.Sprintf("all of link %d", s.link)
	case scopeOut:
		text = "out of " + s.a
	case scopeIn:
		text = "into " + s.a
	}
	if s.link < 0 {
		return text + ", all links"
	}
	return fmt.Sprintf("%s, link %d", text, s.link)
}

// scopesOf returns the scopes that contain a path, in order of preference.
func scopesOf(c *model.Cluster, p trace.Path) []scope {
	from, to := c.Ends(p)
	var out []scope
	if from.Site != "" && to.Site != "" && from.Site != to.Site {
		a, b := min(from.Site, to.Site), max(from.Site, to.Site)
		out = append(out, scope{scopeSites, from.Site, to.Site, p.Link}, scope{scopeSitePair, a, b, p.Link}, scope{scopeSiteAll, a, b, -1})
	}
	x, y := from.String(), to.String()
	a, b := min(x, y), max(x, y)
	return append(out,
		scope{scopeLink, "", "", p.Link},
		scope{scopePath, x, y, p.Link}, scope{scopePair, a, b, p.Link}, scope{scopePairAll, a, b, -1},
		scope{scopeOut, x, "", p.Link}, scope{scopeIn, y, "", p.Link},
		scope{scopeNode, x, "", p.Link}, scope{scopeNode, y, "", p.Link},
		scope{scopeNodeAll, x, "", -1}, scope{scopeNodeAll, y, "", -1})
}
