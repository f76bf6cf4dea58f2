package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// This file converts the facts into the input of package incident.

// Evidence returns the evidence for package incident, without the symptoms, which come from the findings.
func Evidence(f *Facts, open incident.Open) incident.Evidence {
	e := incident.Evidence{
		Now:     f.Now,
		Local:   f.Local.ID,
		Links:   len(f.In.Cluster.Links),
		Quorate: f.Daemon.Quorate(),

		LinkNumbers: f.LinkNumbers(),
		GapPasses:   f.CutAfter,
		Reformed:    f.Ring.Repeats[0].Equal(f.Now),
		BadLine:     f.Unrest.Line,
		Unjoined:    f.Daemon.NotRunning(),
		UnprobedFor: UnprobedFor(f),

		Costs:        costs(f),
		Changes:      f.RouteChanges,
		Peers:        PeerIncidents(f),
		Countdowns:   countdowns(f, open),
		LossAnalysis: f.LossAnalysis,
		Periods:      f.In.Periods,
		Raised:       f.Raised,
		FailingLoss:  f.In.FailingLoss,
		Division:     f.Division,
		Stopped:      f.Danger.Stopped,
		TooBadForHA:  f.Writes.TooBad,

		Name:        f.NodeName,
		Site:        f.siteOfNode,
		Members:     f.nodesOfSite,
		Absent:      f.Absent,
		Rebooting:   f.Rebooting,
		Pair:        f.Pair,
		Carried:     f.Carried,
		Measured:    f.measures,
		FullPorts:   f.FullPorts,
		IsLastSpare: f.isLastSpare,
		Outlook:     f.outlook,
	}

	for i := range f.Nodes {
		e.Nodes = append(e.Nodes, f.Nodes[i].ID)
	}

	return e
}

// LinkNumbers returns the numbers of the configured links.
func (f *Facts) LinkNumbers() (numbers []int) {
	for _, link := range f.In.Cluster.Links {
		numbers = append(numbers, link.Number)
	}

	return numbers
}

// costs returns what the ring has lost since the last Step.
func costs(f *Facts) []incident.Cost {
	var out []incident.Cost
	if f.Daemon.TokenLost {
		out = append(out, incident.Cost{At: f.Daemon.LostAt})
	} else if f.Ring.LostSince.Equal(f.Now) && f.Daemon.SeenBefore && len(NonMembers(f)) == 0 {
		// The token is overdue, although no timeout was logged. That counts only with a full membership, because the token also
		// pauses while a node joins.
		out = append(out, incident.Cost{At: f.Now})
	}
	for _, p := range f.Peers {
		if p.IsLoss() {
			out = append(out, incident.Cost{At: f.Now, Node: p.Node.ID})
		}
	}
	if f.Shutdown.FaultAt.Equal(f.Now) {
		out = append(out, incident.Cost{At: f.Shutdown.LostAt, Quorum: true})
	}
	if f.Ring.Stuck {
		out = append(out, incident.Cost{At: f.Now, Unsettled: true})
	}
	return out
}

// countdowns returns the fencing countdowns that are running.
func countdowns(f *Facts, open incident.Open) (all []incident.Countdown) {
	for k := range f.Resets {
		if r := &f.Resets[k].Reset; r.Running() {
			all = append(all, incident.Countdown{Node: r.Node, Fault: faultBehind(f, r), New: open.Holder(r) == nil})
		}
	}

	return all
}

// divisionOf returns the sides of the present cut, or nil.
func divisionOf(f *Facts) *incident.Division {
	if f.Split == nil {
		return nil
	}

	d := &incident.Division{Local: f.Local.ID, Happened: f.Split.Happened, Transitive: f.Split.Transitive}
	for _, p := range f.Split.Partitions {
		d.Sides = append(d.Sides, checker.IDsOf(p.Nodes))
	}
	for _, p := range f.DeadPairs {
		d.DeadPairs = append(d.DeadPairs, p)
	}

	return d
}

func (f *Facts) siteOfNode(node uint32) string {
	if n := f.Node(node); n != nil {
		return n.Site
	}
	return ""
}

func (f *Facts) nodesOfSite(site string) (nodes []uint32) {
	for i := range f.Nodes {
		if n := &f.Nodes[i]; n.Site == site {
			nodes = append(nodes, n.ID)
		}
	}
	return nodes
}

func (f *Facts) outlook(key string) *incident.Outlook {
	expected := f.In.Expected[key]
	if expected == nil || !expected.Enough {
		return nil
	}
	return &incident.Outlook{TokenLoss: expected.TokenLoss, Split: expected.Split, QuorumLoss: expected.QuorumLoss}
}

// Carried returns when a probe on a path was last answered, according to the running agent at either end. It is zero if
// neither has had an answer.
func (f *Facts) Carried(p incident.Path) time.Time {
	var newest time.Time
	note := func(at time.Time) {
		if at.After(newest) {
			newest = at
		}
	}

	for _, path := range f.Paths {
		if path.Obs.Summary.EverHeard && f.Edge(path) == p {
			note(f.Now.Add(-path.Gap))
		}
	}

	for _, v := range f.Views {
		if v.Node != p.A && v.Node != p.B {
			continue
		}
		for k := range v.Paths {
			theirs := &v.Paths[k]
			heard := theirs.State != mesh.Unknown && (theirs.Gap == 0 || theirs.SilentFor > 0)
			if heard && incident.PathOf(v.Node, theirs.Node, theirs.Link) == p {
				note(v.At.Add(-theirs.Gap))
			}
		}
	}
	return newest
}

// Absent reports whether a node is not in the membership. Until a running Corosync has answered, the last known state counts.
func (f *Facts) Absent(node uint32) bool {
	if member := f.Daemon.Member(node); member != checker.Unknown {
		return member == checker.No
	}
	switch f.In.Status.Daemon {
	case corosync.DaemonUnknown, corosync.DaemonStarting, corosync.DaemonRunning, corosync.DaemonHanging, corosync.DaemonDenied:
		return slices.ContainsFunc(f.Peers, func(p *Peer) bool { return p.Node.ID == node && p.State.Member == checker.No })
	}
	return false
}

// FullPorts returns the nodes whose own ports are full, on one link or on any.
func (f *Facts) FullPorts(link int) (nodes []uint32) {
	counts := func(number int) bool { return link == incident.AllLinks || number == link }

	if slices.ContainsFunc(f.Paths, func(p *Path) bool { return p.Queue.AtPort() && counts(p.Obs.Link) }) {
		nodes = append(nodes, f.Local.ID)
	}
	for _, v := range f.Views {
		if f.Current(v) && slices.ContainsFunc(v.Queues, func(q mesh.Queue) bool { return q.Own && counts(q.Link) }) {
			nodes = append(nodes, v.Node)
		}
	}
	return nodes
}
