package migrate

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Case is a migration in a cluster, as one node sees it at one moment.
type Case struct {
	report *checker.Report
	facts  *Facts
	now    time.Time

	fromName, toName string // as the user gave them
	from, to         []checker.Node
}

// New returns the case of a migration between nodes or sites. The report and the facts are of the same node,
// and so is the clock that now comes from.
func New(r *checker.Report, f *Facts, from, to string, now time.Time) (*Case, error) {
	if r.Standing == nil {
		return nil, fmt.Errorf("the agent of %s reports no standing: it is older, or watches no cluster", r.Node.Name)
	}

	c := &Case{report: r, facts: f, now: now, fromName: from, toName: to}

	var err error
	if c.from, err = nodesNamed(r, from); err != nil {
		return nil, err
	}
	if c.to, err = nodesNamed(r, to); err != nil {
		return nil, err
	}

	// Between a node and its own site, the site stands for its other nodes.
	switch {
	case len(c.from) == 1:
		c.to = slices.DeleteFunc(c.to, func(n checker.Node) bool { return n.ID == c.from[0].ID })
	case len(c.to) == 1:
		c.from = slices.DeleteFunc(c.from, func(n checker.Node) bool { return n.ID == c.to[0].ID })
	}
	if from == to || len(c.to) == 0 {
		return nil, fmt.Errorf("%s is both the source and the target", from)
	}

	return c, nil
}

// nodesNamed returns the node with a name, else the nodes of the site with that name, else the node with that id.
func nodesNamed(r *checker.Report, name string) ([]checker.Node, error) {
	tests := []func(checker.Node) bool{
		func(n checker.Node) bool { return n.Name == name },
		func(n checker.Node) bool { return n.Site == name && name != "" },
		func(n checker.Node) bool { return fmt.Sprint(n.ID) == name },
	}
	for _, matches := range tests {
		nodes := slices.DeleteFunc(slices.Clone(r.Cluster.Nodes), func(n checker.Node) bool { return !matches(n) })
		if len(nodes) > 0 {
			return nodes, nil
		}
	}

	var names []string
	for _, n := range r.Cluster.Nodes {
		if n.Site != "" && !slices.Contains(names, n.Site) {
			names = append(names, n.Site)
		}
	}
	for _, n := range r.Cluster.Nodes {
		names = append(names, n.Name)
	}

	return nil, fmt.Errorf("no node or site is named %q; the cluster has %s", name, format.List(names))
}

// Ends returns the nodes that stand for the source and the target: this node if it is among them, else the first member.
func (c *Case) Ends() (source, target checker.Node) {
	choose := func(nodes []checker.Node) checker.Node {
		local := slices.IndexFunc(nodes, func(n checker.Node) bool { return n.ID == c.report.Node.ID })
		member := slices.IndexFunc(nodes, func(n checker.Node) bool { return n.Member == checker.Yes })
		if local >= 0 {
			return nodes[local]
		}

		return nodes[max(member, 0)]
	}

	return choose(c.from), choose(c.to)
}

// farEnd returns the nodes at the other end from this node. It returns none if this node is at neither end.
func (c *Case) farEnd() []checker.Node {
	switch local := c.report.Node.ID; {
	case has(c.from, local):
		return c.to
	case has(c.to, local):
		return c.from
	}

	return nil
}

func has(nodes []checker.Node, id uint32) bool {
	return slices.ContainsFunc(nodes, func(n checker.Node) bool { return n.ID == id })
}

// withinSite reports whether both ends are known to be at one site, so that no line lies between them.
func (c *Case) withinSite() bool {
	site := c.from[0].Site
	elsewhere := func(n checker.Node) bool { return n.Site != site }

	return site != "" && !slices.ContainsFunc(slices.Concat(c.from, c.to), elsewhere)
}

// obstacle returns the verdict and its reason if the state of the cluster decides, whatever the networks are.
func (c *Case) obstacle() (verdict preflight.Verdict, reason string) {
	standing := c.report.Standing
	source, target := c.Ends()

	// A cluster with a node in maintenance is at risk too, but a load makes that no worse.
	linksAtRisk := standing.State == checker.AtRisk && standing.Ground != checker.ReasonNextFailure &&
		standing.Ground != checker.ReasonDevice && standing.Ground != checker.ReasonHA

	switch old := checker.AgeOf(c.report, c.now); {
	case old.Outdated(), old.Ahead():
		return preflight.Unknown, "The agent's report is " + format.Whole(old.Duration().Abs()) + " from now: it is old, or its clock was set back."
	case standing.State == checker.NotSafe, linksAtRisk:
		return preflight.No, c.standing()
	case standing.State == checker.SafetyUnknown:
		return preflight.Unknown, c.standing()
	case source.Member != checker.Yes:
		return preflight.No, source.Name + " is not a member of the cluster."
	case target.Member != checker.Yes:
		return preflight.No, target.Name + " is not a member of the cluster."
	case c.facts.Settings.Origin == Unread:
		return preflight.Unknown, "The agent of " + c.facts.Node + " cannot read the network for migrations from /etc/pve/datacenter.cfg."
	}

	return preflight.Yes, ""
}

// standing words the state of the cluster.
func (c *Case) standing() string {
	return c.report.Standing.Word() + ": " + c.report.Standing.Reason.String() + "."
}

// Paths returns the paths of all nodes in one form: those of the reporting node, and those from bulletins.
func Paths(r *checker.Report) []checker.MeshRow {
	rows := slices.Clone(r.Mesh)

	for i := range r.Paths {
		p := &r.Paths[i]
		row := checker.MeshRow{
			From: r.Node, To: p.Peer, Link: p.Link, At: r.At,
			State: p.State, KnetDown: p.Knet == checker.KnetDisconnected, Gap: p.Gap, RTT: p.RTT.Smoothed,
		}
		for _, w := range p.Windows {
			if w.Length.Duration() == 10*time.Second {
				row.LossRatio = w.LossRatio
			}
		}

		rows = append(rows, row)
	}

	return rows
}
