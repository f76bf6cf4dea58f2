package agent

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
)

// tolerance finds how bad a line the cluster stands. That takes about a second, so it is a task of its own, which runs
// only when corosync.conf or the sites have changed, and once a day for the round trips.
type tolerance struct {
	plans   func() *plan
	reports *latestReport
	traces  *traces
	newest  atomic.Pointer[foundTolerance]
}

// foundTolerance is a result, and what it was found for.
type foundTolerance struct {
	*checker.Tolerance // It is nil if the model does not apply.

	at    time.Time
	file  uint32
	sites map[string]string
}

const (
	toleranceAfter = 10 * time.Second // The record has the round trips by then.
	toleranceLook  = 2 * time.Second
	toleranceHolds = 24 * time.Hour
)

// of returns the tolerance of a cluster whose members all run its corosync.conf, or nil. t may be nil.
func (t *tolerance) of(m *merged) *checker.Tolerance {
	if t == nil {
		return nil
	}

	differs := func(f checker.Finding) bool {
		return f.Code == topology.RuntimeDrift || f.Code == topology.ConfigVersion || f.Code == topology.TokenDiffers
	}
	runsFile := m.status.Runtime.Known && !m.cluster.Relief.Active() && !slices.ContainsFunc(m.disagree, differs)

	if found := valueOf(&t.newest); runsFile && found.file == fileOf(m.plan) {
		return found.Tolerance
	}
	return nil
}

func (t *tolerance) run(ctx context.Context, liveness *liveness) error {
	for wait := toleranceAfter; liveness.pause(ctx, wait); wait = toleranceLook {
		p, rep, last := t.plans(), t.reports.Latest(), valueOf(&t.newest)
		if p == nil || rep == nil || !hasRoundTrips(rep) {
			continue
		}

		sites := present.Sites(rep)
		if last.file != fileOf(p) || !maps.Equal(last.sites, sites) || time.Since(last.at) >= toleranceHolds {
			t.find(ctx, p, sites)
		}
	}

	return nil
}

// hasRoundTrips reports whether each peer has answered on some link. An assumed distance would give another figure.
func hasRoundTrips(rep *checker.Report) bool {
	return !slices.ContainsFunc(rep.Cluster.Nodes, func(n checker.Node) bool {
		answered := func(p checker.Path) bool { return p.Peer.ID == n.ID && p.RTT.Known }

		return !n.Local && !slices.ContainsFunc(rep.Paths, answered)
	})
}

func (t *tolerance) find(ctx context.Context, p *plan, sites map[string]string) {
	record := t.traces.Snapshot(ctx)
	if record == nil {
		return
	}

	found := &foundTolerance{at: time.Now(), file: fileOf(p), sites: sites}
	if c, err := whatif.ReadCluster("corosync.conf", p.text, sites, record.Libknet); err == nil {
		found.Tolerance, _ = whatif.Tolerates(c, record, ctx.Err) // After an error it stays unknown.
	}

	t.newest.Store(found)
}
