package agent

import (
	"context"
	"errors"
	"fmt"
	"sync"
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
	losses  toleratedLosses
}

// toleratedLosses remembers the tolerated packet loss of the clusters in recent questions. The page repeats its question
// every five seconds, and that figure costs several times as much as the rest of the answer.
type toleratedLosses struct {
	mu    sync.Mutex
	since time.Time
	found map[string]float64
}

const (
	lossesHold = 5 * time.Minute // The latencies may have changed by then.
	mostLosses = 16
)

// recall returns the loss of the cluster with a key. It calls find if that is not known.
func (l *toleratedLosses) recall(key string, find func() float64) float64 {
	l.mu.Lock()
	defer l.mu.Unlock()

	if time.Since(l.since) >= lossesHold || len(l.found) >= mostLosses {
		l.since, l.found = time.Now(), map[string]float64{}
	}
	if _, known := l.found[key]; !known {
		l.found[key] = find()
	}

	return l.found[key]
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
	in.RecallLoss = func(c *whatif.Cluster, find func() float64) float64 {
		return a.losses.recall(fmt.Sprint(string(c.Text), c.Nodes, len(in.Network.RTT)), find)
	}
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
