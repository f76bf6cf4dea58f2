package source

import (
	"context"
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
	"github.com/quorumwatch/quorumwatch/internal/input"
)

// clusterOfAgent returns the cluster of the agent of --agent: with its corosync.conf, or with that of --config.
func (p *Plan) clusterOfAgent(ctx context.Context) (c whatif.Cluster, err error) {
	if err := CheckLibknet(p.Libknet); err != nil {
		return c, err
	}

	sites, planned, err := whatif.ReadSites(p.Sites)
	if err != nil {
		return c, err
	}
	if len(planned) > 0 {
		return c, input.Errorf("use --site a=NODE,NODE for the nodes of the agent's cluster", "--agent cannot be combined with node counts in --site")
	}

	if p.reading, err = p.Agent.Read(ctx, agentapi.Quick); err != nil {
		return c, err
	}
	if !p.reading.Report.Clustered() {
		return c, fmt.Errorf("%s: this agent watches hosts without Corosync", p.Agent)
	}

	// The shortest record has the corosync.conf, the guests and the version of libknet.
	t, err := p.Agent.Trace(ctx, time.Second)
	if err != nil {
		return c, err
	}

	// The sites come from the report, where they are newer.
	for i := range t.Nodes {
		t.Nodes[i].Site = ""
	}
	if c, _, err = ClusterOf(t, p.Config, sites, p.Libknet); err != nil {
		return c, err
	}

	if p.Config != "" && !present.Describes(p.reading.Report, c.Conf) {
		return c, input.WithHint(fmt.Errorf("%s is not the corosync.conf of the cluster at %s", p.Config, p.Agent),
			"leave out --config to use the agent's; --add-node and --remove-node change its nodes")
	}

	return c, nil
}

// addKnownSites places the nodes of a cluster that exists, unless --site does.
func (p *Plan) addKnownSites(c *whatif.Cluster) error {
	if len(p.Sites) > 0 {
		return nil
	}

	sites := p.Machine.KnownSites(c.Conf, p.reading.Report)
	if sites == nil {
		return nil
	}

	placed, err := whatif.ReadCluster(c.Conf.File, c.Text, sites, c.Libknet)
	if err != nil {
		return err
	}
	placed.Cluster = placed.WithGuests(c.Guests())
	*c = placed

	return nil
}

// ClusterAt reads the corosync.conf of an agent, which even its shortest record has.
func ClusterAt(ctx context.Context, source *agentapi.Agent) (whatif.Cluster, error) {
	t, err := source.Trace(ctx, time.Second)
	if err != nil {
		return whatif.Cluster{}, err
	}
	if len(t.Config) == 0 {
		return whatif.Cluster{}, fmt.Errorf("%s: this agent has no corosync.conf", source)
	}

	return whatif.ReadCluster("the agent's corosync.conf", t.Config, nil, "")
}
