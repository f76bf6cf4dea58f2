package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/topology"
)

// clusterState has the part of a Cluster that changes only with the configuration, and identifies that configuration.
type clusterState struct {
	nodes  *topology.Node
	links  *topology.Link
	token  time.Duration
	report Cluster
}

// next returns the state for the present configuration.
func (m *clusterState) next(f *facts) clusterState {
	in := &f.in.Cluster
	sameNodes := m.nodes == first(in.Nodes) && len(m.report.Nodes) == len(in.Nodes)
	if sameNodes && m.links == first(in.Links) && m.token == f.token {
		return *m
	}

	return clusterState{nodes: first(in.Nodes), links: first(in.Links), token: f.token, report: configuredCluster(f)}
}

// configuredCluster returns the Cluster without the state of its nodes.
func configuredCluster(f *facts) Cluster {
	in := &f.in.Cluster
	c := Cluster{Nodes: make([]Node, 0, len(in.Nodes)), Links: make([]Link, 0, len(in.Links)), Sites: in.Sites}

	for i := range in.Nodes {
		n := &in.Nodes[i]
		addresses := make([]string, 0, len(n.Addrs))
		for _, link := range in.Links {
			if a, ok := n.Addrs[link.Number]; ok {
				addresses = append(addresses, a.String())
			}
		}

		ref := NodeRef{ID: n.ID, Name: n.Name}
		c.Nodes = append(c.Nodes, Node{NodeRef: ref, Site: n.Site, Votes: n.Votes, Addresses: addresses})
	}

	for _, link := range in.Links {
		timers := f.linkTimers(link.Timers)
		earliest, latest := timers.Detection()

		c.Links = append(c.Links, Link{
			Number:            link.Number,
			Port:              link.Port,
			Priority:          link.Priority,
			PingInterval:      Seconds(timers.EffectiveInterval),
			PingTimeout:       Seconds(timers.PingTimeout),
			PongCount:         timers.PongCount,
			DetectionEarliest: Seconds(earliest),
			DetectionLatest:   Seconds(latest),
		})
	}

	return c
}

// buildCluster adds the present state of each node to the configuration.
func buildCluster(f *facts, configured *clusterState) Cluster {
	c := configured.report
	c.Name = f.in.Cluster.Name
	c.ConfigVersion = f.in.Cluster.ConfigVersion
	c.Nodes = slices.Clone(c.Nodes)

	peers := f.peers // They have the order of the nodes.
	for i := range c.Nodes {
		n := &c.Nodes[i]
		n.Member = f.daemon.member(n.ID)

		if n.ID == f.in.Cluster.Local {
			n.Local = true
			n.Reach = ReachLocal
			n.Agent = AgentHeard
			continue
		}

		n.Reach = peers[0].reach(&f.timing)
		n.Agent = peers[0].agentState()
		peers = peers[1:]
	}

	return c
}

// reach combines the states of the peer's paths.
func (p *peer) reach(t *timing) Reach {
	var up, faulty int
	for _, path := range p.paths {
		switch path.status {
		case PathUp:
			up++
		case PathDegraded, PathDown:
			faulty++
		}
	}

	longSilent := p.verdict == silent && p.gap >= t.warnAfter(p.interval)
	switch {
	case p.verdict == cutOff, longSilent, p.verdict == departed && p.out:
		return ReachDown
	case up == 0 && faulty == 0:
		return ReachUnknown
	case faulty > 0, p.verdict == muted:
		return ReachDegraded
	}
	return ReachUp
}
