package agent

import (
	"context"
	"errors"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/server"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// adviser answers questions about the cluster in its present state.
type adviser struct {
	plans   func() *plan
	reports *latestReport
	daemon  Daemon
	pve     func() proxmox.Snapshot
}

func newAdviser(plans func() *plan, reports *latestReport, daemon Daemon, pve func() proxmox.Snapshot) *adviser {
	return &adviser{plans: plans, reports: reports, daemon: daemon, pve: pve}
}

// whatIf answers as plan does on this node: it compares the cluster with a changed one, from the present state.
func (a *adviser) whatIf(ctx context.Context, change whatif.Changes) (*whatif.Report, error) {
	p := a.plans()
	r := a.reports.Latest()
	if p == nil || r == nil {
		return nil, errors.New("the agent has not read corosync.conf yet")
	}

	c, err := whatif.ReadCluster("corosync.conf", p.text, present.Sites(r), a.daemon.Status().Libknet)
	if err != nil {
		return nil, err
	}
	c.Cluster = c.WithGuests(a.pve().GuestCounts())

	// If Corosync does not answer, the failures start from a healthy cluster, and the answer says so.
	in, err := present.Input(c, present.Evidence{Report: r, AgentNow: time.Now()})
	if err != nil && !errors.Is(err, present.ErrUnknown) {
		return nil, err
	}

	in.Failures, in.Propose, in.Recommend = true, true, true
	in.Findings = r.Findings
	in.Network.RTT = present.RoundTrips(&in.Cluster, r, change)
	in.Checkpoint = func() error { return server.Yield(ctx) }
	if change.String() != "" {
		in.Changes = []whatif.Changes{change}
	}

	answer, err := whatif.Judge(in)
	if err != nil {
		return nil, err
	}
	answer.Notes = append(answer.Notes, present.Unknown(r)...)

	return answer, nil
}
