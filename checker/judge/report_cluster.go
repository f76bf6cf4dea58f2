package judge

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/judge/rules"
	"github.com/quorumwatch/quorumwatch/checker/topology"
)

// clusterState has the part of a Cluster that changes only with the configuration, and identifies that configuration.
type clusterState struct {
	nodes  *topology.Node
	links  *topology.Link
	token  time.Duration
	report checker.Cluster
}

// next returns the state for the present configuration.
func (m *clusterState) next(f *facts.Facts) clusterState {
	in := &f.In.Cluster
	sameNodes := m.nodes == facts.SliceIdentity(in.Nodes) && len(m.report.Nodes) == len(in.Nodes)
	if sameNodes && m.links == facts.SliceIdentity(in.Links) && m.token == f.Token {
		return *m
	}

	return clusterState{nodes: facts.SliceIdentity(in.Nodes), links: facts.SliceIdentity(in.Links), token: f.Token, report: configuredCluster(f)}
}

// configuredCluster returns the Cluster without the state of its nodes.
func configuredCluster(f *facts.Facts) checker.Cluster {
	in := &f.In.Cluster
	c := checker.Cluster{Nodes: make([]checker.Node, 0, len(in.Nodes)), Links: make([]checker.Link, 0, len(in.Links)), Sites: in.Sites}

	for i := range in.Nodes {
		n := &in.Nodes[i]
		addresses := make([]string, 0, len(n.Addrs))
		for _, link := range in.Links {
			if a, ok := n.Addrs[link.Number]; ok {
				addresses = append(addresses, a.String())
			}
		}

		ref := checker.NodeRef{ID: n.ID, Name: n.Name}
		c.Nodes = append(c.Nodes, checker.Node{NodeRef: ref, Site: n.Site, Votes: n.Votes, Addresses: addresses})
	}

	for _, link := range in.Links {
		timers := f.LinkTimers(link.Timers)
		earliest, latest := timers.Detection()

		c.Links = append(c.Links, checker.Link{
			Number:            link.Number,
			Port:              link.Port,
			Priority:          link.Priority,
			PingInterval:      checker.Seconds(timers.EffectiveInterval),
			PingTimeout:       checker.Seconds(timers.PingTimeout),
			PongCount:         timers.PongCount,
			DetectionEarliest: checker.Seconds(earliest),
			DetectionLatest:   checker.Seconds(latest),
		})
	}

	return c
}

// buildCluster adds the present state of each node to the configuration.
func buildCluster(f *facts.Facts, configured *clusterState) checker.Cluster {
	c := configured.report
	c.Name = f.In.Cluster.Name
	c.ConfigVersion = f.In.Cluster.ConfigVersion
	c.Nodes = slices.Clone(c.Nodes)

	peers := f.Peers // They have the order of the nodes.
	for i := range c.Nodes {
		n := &c.Nodes[i]
		n.Member = f.Daemon.Member(n.ID)
		n.NeedsRestart = slices.Contains(f.In.Cluster.NeedRestart, n.ID)

		if n.ID == f.In.Cluster.Local {
			n.Local = true
			n.Reach = checker.ReachLocal
			n.Agent = checker.AgentHeard
			continue
		}

		n.Reach = reach(peers[0], &f.Timing)
		n.Agent = rules.AgentState(peers[0])
		peers = peers[1:]
	}

	return c
}

// reach combines the states of the peer's paths.
func reach(p *facts.Peer, t *facts.Timing) checker.Reach {
	var up, faulty int
	for _, path := range p.Paths {
		switch path.Status {
		case checker.PathUp:
			up++
		case checker.PathDegraded, checker.PathDown:
			faulty++
		}
	}

	longSilent := p.Reachability == facts.Silent && p.Gap >= t.WarnAfter(p.Interval)
	switch {
	case p.Reachability == facts.CutOff, longSilent, p.Reachability == facts.Departed && p.Out:
		return checker.ReachDown
	case up == 0 && faulty == 0:
		return checker.ReachUnknown
	case faulty > 0, p.Reachability == facts.Muted:
		return checker.ReachDegraded
	}
	return checker.ReachUp
}
