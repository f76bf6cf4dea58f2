package migrate

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// Case is a migration in a cluster, as one node sees it at one moment.
type Case struct {
	report *checker.Report
	facts  *Facts
	now    time.Time

	fromName, toName string // as the user gave them
	from, to         []checker.Node

	// guests has the ids of those that were named.
	guests []string

	// placement is nil if the guests are unknown. unplaced then says why.
	placement *placement.Cluster
	unplaced  string

	// logins has the outcome for each target that was tried.
	logins map[string]error
}

func newCase(r *checker.Report, f *Facts, now time.Time) *Case {
	absent := slices.DeleteFunc(slices.Clone(r.Cluster.Nodes), func(n checker.Node) bool { return n.Member == checker.Yes })

	c := &Case{report: r, facts: f, now: now}
	c.placement, c.unplaced = preflight.PlacementOf(r, namesOf(absent))

	return c
}

// New returns the case of a migration between nodes or sites. The report and the facts are of the same node,
// and so is the clock that now comes from.
func New(r *checker.Report, f *Facts, from, to string, now time.Time) (*Case, error) {
	if r.Standing == nil {
		return nil, fmt.Errorf("the agent of %s does not report the state of a cluster: it is too old, or does not monitor a cluster", r.Node.Name)
	}

	c := newCase(r, f, now)
	c.fromName, c.toName = from, to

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

// Ends returns the nodes that stand for the source and the target: this node if it is among them, else the first that
// takes guests, else the first member.
func (c *Case) Ends() (source, target checker.Node) {
	choose := func(nodes []checker.Node) checker.Node {
		local := slices.IndexFunc(nodes, func(n checker.Node) bool { return n.ID == c.report.Node.ID })
		member := slices.IndexFunc(nodes, func(n checker.Node) bool { return n.Member == checker.Yes })
		open := slices.IndexFunc(nodes, func(n checker.Node) bool { return c.closed(n) == "" })
		if local >= 0 {
			return nodes[local]
		}

		return nodes[max(open, member, 0)]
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
func (c *Case) withinSite() bool { return c.atOnePlace(slices.Concat(c.from, c.to)) }

// atOnePlace reports whether some nodes are at one site. A cluster in one room has no sites, and its round trips tell.
func (c *Case) atOnePlace(nodes []checker.Node) bool {
	if slices.ContainsFunc(c.report.Cluster.Nodes, func(n checker.Node) bool { return n.Site != "" }) {
		site := nodes[0].Site

		return site != "" && !slices.ContainsFunc(nodes, func(n checker.Node) bool { return n.Site != site })
	}

	near := map[[2]uint32]bool{}
	for _, p := range Paths(c.report) {
		if p.State == checker.PathUp && p.RTT > 0 && p.RTT.Duration() < topology.SiteDistance {
			near[[2]uint32{p.From.ID, p.To.ID}], near[[2]uint32{p.To.ID, p.From.ID}] = true, true
		}
	}

	return !slices.ContainsFunc(nodes, func(n checker.Node) bool { return n.ID != nodes[0].ID && !near[[2]uint32{nodes[0].ID, n.ID}] })
}

// obstacle returns the verdict and its reason if the state of the cluster decides, whatever the networks are.
func (c *Case) obstacle() (verdict preflight.Verdict, reason string) {
	standing := c.report.Standing
	source, target := c.Ends()

	// A cluster with a node in maintenance is at risk too, but a load makes that no worse.
	elsewhere := []checker.ReasonCode{checker.ReasonNextFailure, checker.ReasonDevice, checker.ReasonHA, checker.ReasonCalm}
	atRisk := standing.State == checker.AtRisk
	linksAtRisk := atRisk && !slices.Contains(elsewhere, standing.Ground)

	links := c.links()
	faulty := slices.IndexFunc(links, func(l Link) bool { return l.Healthy == checker.No && (atRisk || l.Shared()) })

	switch old := checker.AgeOf(c.report, c.now); {
	case old.Outdated(), old.Ahead():
		return preflight.Unknown, "The agent's report is dated " + format.Whole(old.Duration().Abs()) + " away from the current time: the report is old, or the clock was set back."
	case standing.State == checker.NotSafe, linksAtRisk:
		return preflight.No, c.standing()
	case standing.State == checker.SafetyUnknown:
		return preflight.Unknown, c.standing()
	case source.Member != checker.Yes:
		return preflight.No, source.Name + " is not a member of the cluster."
	case target.Member != checker.Yes:
		return preflight.No, target.Name + " is not a member of the cluster."
	case faulty >= 0:
		return preflight.No, fmt.Sprintf("Link %d is faulty between %s and %s, and additional load could cause a token timeout. Repair it first.",
			links[faulty].Number, c.fromName, c.toName)
	case c.facts.Settings.Origin == Unread:
		return preflight.Unknown, "The agent of " + c.facts.Node + " cannot read the migration network from /etc/pve/datacenter.cfg."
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
