package agent

import (
	"context"
	"errors"
	"fmt"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// whatIf compares the cluster with a changed one, with every failure in both. It answers one question at a time, to leave CPU time for the probes.
func (a *Agent) whatIf(ctx context.Context, change whatif.Changes) (*whatif.Report, error) {
	select {
	case a.asking <- struct{}{}:
		defer func() { <-a.asking }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	p, r := a.plan.Load(), a.Report()
	if p == nil || r == nil {
		return nil, errors.New("the agent has not read corosync.conf yet")
	}
	sites := map[string]string{}
	for _, n := range r.Cluster.Nodes {
		sites[fmt.Sprint(n.ID)] = n.Site
	}
	c, err := whatif.ReadCluster("corosync.conf", p.text, sites, a.config.Daemon.Status().Libknet)
	if err != nil {
		return nil, err
	}
	c.Cluster = c.WithGuests(a.pve().GuestCounts())
	in := whatif.Input{Cluster: c, Failures: true}
	if change.String() != "" {
		in.Changes = []whatif.Changes{change}
	}
	return whatif.Judge(in)
}
