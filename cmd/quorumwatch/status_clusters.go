package main

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
)

// watched is a cluster that status asks.
type watched struct {
	config.Cluster
	agents []*agentapi.Agent // They are in the order of Cluster.Agents.
	err    error             // It says why there are no agents, such as a CA file that is missing.
}

// clusters returns the clusters of --agent, or else the configured ones, or else this node's. It also reports whether
// the answer is an overview.
func (s *statusRun) clusters() (all []watched, several bool, err error) {
	var c config.Config
	if s.agents.named() {
		c, err = s.clientConfig()
	} else {
		c, err = s.config(nil)
	}
	if err != nil {
		return nil, false, err
	}

	chosen := c.Clusters
	open := func(cluster config.Cluster) ([]*agentapi.Agent, error) { return s.agentsOfCluster(c.Login, cluster) }

	switch {
	case s.agents.named():
		chosen = nil
		for i, name := range s.agents {
			if !slices.Contains(s.agents[:i], name) {
				chosen = append(chosen, clusterNamed(c, name))
			}
		}

	case len(chosen) == 0:
		own, err := ownCluster(c)
		if err != nil {
			return nil, false, err
		}
		chosen = []config.Cluster{own}
		open = func(config.Cluster) ([]*agentapi.Agent, error) { return s.ownAgents(c) }
	}

	for _, cluster := range chosen {
		agents, err := open(cluster)
		if _, isUsage := errors.AsType[*usageError](err); isUsage {
			return nil, false, err
		}
		all = append(all, watched{Cluster: cluster, agents: agents, err: err})
	}

	return all, len(s.agents) > 1 || !s.agents.named() && len(c.Clusters) > 0, nil
}

// askAll asks all agents at the same time.
func askAll(ctx context.Context, clusters []watched, wait time.Duration) []text.ClusterReplies {
	asked := make([]text.ClusterReplies, len(clusters))

	var requests sync.WaitGroup
	for i, c := range clusters {
		asked[i] = text.ClusterReplies{Name: c.Name, Replies: make([]text.Reply, len(c.Agents))}
		for k := range c.Agents {
			requests.Go(func() { asked[i].Replies[k] = c.ask(ctx, k, wait) })
		}
	}
	requests.Wait()

	return asked
}

// ask asks the agent with an index.
func (c *watched) ask(ctx context.Context, i int, wait time.Duration) text.Reply {
	reply := text.Reply{Address: agentapi.WithoutUser(c.Agents[i]), Err: c.err}
	if c.err == nil {
		reading, err := c.agents[i].Read(ctx, wait)
		reply.Report, reply.At, reply.Err = reading.Report, reading.At, err
	}
	if e, ok := errors.AsType[*agentapi.Error](reply.Err); ok {
		reply.Reason = e.Brief
	}

	return reply
}
