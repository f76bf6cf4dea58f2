package agent

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
)

// tolerance finds how much packet loss the cluster tolerates. That takes about a second, so it is a task of its own, which
// runs only when corosync.conf, the sites or the number of guests have changed, and once a day for the latencies.
type tolerance struct {
	plans   func() *plan
	reports *latestReport
	traces  *traces
	cluster func() *model.Cluster
	newest  atomic.Pointer[foundTolerance]
}

// foundTolerance is a result, and what it was found for.
type foundTolerance struct {
	*checker.Tolerance // It is nil if the model does not apply.

	at     time.Time
	file   uint32
	sites  map[string]string
	guests int
}

const (
	toleranceAfter  = 10 * time.Second // The record has the round trips by then.
	toleranceLook   = 2 * time.Second
	toleranceHolds  = 24 * time.Hour
	toleranceGuests = 25 // So many more or fewer guests may change the figure.
)

// of returns the tolerance of a cluster whose members all run its corosync.conf, or nil. t may be nil.
func (t *tolerance) of(m *merged) *checker.Tolerance {
	if t == nil {
		return nil
	}

	differs := func(f checker.Finding) bool { return checker.RunsOtherSettings(f.Code) }
	runsFile := m.status.Runtime.Known && !m.cluster.Relief.Active() && !slices.ContainsFunc(m.disagree, differs)

	if found := valueOf(&t.newest); runsFile && found.file == fileOf(m.plan) {
		return found.Tolerance
	}
	return nil
}

func (t *tolerance) run(ctx context.Context, liveness *liveness) error {
	for wait := toleranceAfter; liveness.pause(ctx, wait); wait = toleranceLook {
		p, rep, running, last := t.plans(), t.reports.Latest(), t.cluster(), valueOf(&t.newest)
		if p == nil || rep == nil || running == nil || !hasRoundTrips(rep) {
			continue
		}

		sites := present.Sites(rep)
		otherGuests := max(running.AllGuests()-last.guests, last.guests-running.AllGuests()) >= toleranceGuests
		if last.file != fileOf(p) || !maps.Equal(last.sites, sites) || otherGuests || time.Since(last.at) >= toleranceHolds {
			t.find(ctx, p, sites, running)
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

func (t *tolerance) find(ctx context.Context, p *plan, sites map[string]string, running *model.Cluster) {
	record := t.traces.Snapshot(ctx)
	if record == nil {
		return
	}

	found := &foundTolerance{at: time.Now(), file: fileOf(p), sites: sites, guests: running.AllGuests()}
	if c, err := whatif.ReadCluster("corosync.conf", p.text, sites, record.Libknet); err == nil {
		c.Cluster = c.WithGuests(running.Guests())
		found.Tolerance, _ = whatif.Tolerates(c, record, ctx.Err) // After an error it stays unknown.
	}

	t.newest.Store(found)
}
