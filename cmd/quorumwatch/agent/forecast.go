package agent

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/record"
	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
)

// forecasts fits a model to the record, and predicts how often the ring will lose its token.
type forecasts struct {
	cluster func() *model.Cluster
	reports *latestReport
	traces  *traces
	newest  atomic.Pointer[madeForecast]

	digest *forecast.Digest
	erased repairs // The digest lacks their faults.
	model  forecast.Forecaster
	rng    *rand.Rand
	spent  time.Duration // It is the time that this step has used.
}

// madeForecast is a forecast, with the repairs that it has taken into account.
type madeForecast struct {
	checker.Forecast

	erased  repairs
	begin   time.Time // The record began at this time.
	cluster model.Cluster
}

func newForecasts(cluster func() *model.Cluster, reports *latestReport, traces *traces) *forecasts {
	return &forecasts{cluster: cluster, reports: reports, traces: traces, digest: forecast.NewDigest()}
}

// Latest returns the newest forecast, or nil. One that a repair has outdated has no figures.
func (f *forecasts) Latest(now time.Time) *checker.Forecast {
	made := f.newest.Load()
	if made == nil {
		return nil
	}

	if made.Enough && f.outdated(now) {
		const reason = "a fault has ended or returned, or Corosync has other timers; a new forecast follows"

		return &checker.Forecast{At: made.At, Reason: reason, Text: reason, Wait: checker.Seconds(forecastSoon)}
	}

	return &made.Forecast
}

// outdated reports whether the repaired faults or the timers are others than when the newest forecast was made.
func (f *forecasts) outdated(now time.Time) bool {
	made := f.newest.Load()
	if made == nil {
		return false
	}

	running := f.cluster()
	retimed := running != nil && !sameTimers(running, &made.cluster)

	return retimed || repairsAt(now, f.reports.Latest()).differ(made.erased, made.begin)
}

func sameTimers(a, b *model.Cluster) bool {
	return a.Timeouts == b.Timeouts && slices.Equal(a.Links, b.Links)
}

// Limits for forecasts. They take less than 0.3 % of a CPU on average. The work is done in pieces with pauses, so that probes never wait for long.
// A lower priority for the thread would be worse: on a busy host the garbage collector would wait for it, and the probes for the garbage collector.
const (
	forecastEvery     = 2 * time.Minute
	forecastSoon      = 30 * time.Second // until there is a forecast, and during a cut
	forecastWork      = 250 * time.Millisecond
	forecastMinRounds = 4 // rounds in a large cluster
	forecastMaxRounds = 40
	forecastRest      = 4    // pause after each piece of work, as a multiple of its duration
	forecastShare     = 2e-3 // of a CPU
	// forecastMaxSpent limits the time that counts as work. More is a stall of this host, which must not delay forecasts for days.
	forecastMaxSpent = 5 * time.Second
)

func (f *forecasts) run(ctx context.Context, liveness *liveness) error {
	wait := forecastSoon
	for liveness.pause(ctx, min(wait, forecastSoon)) {
		wait -= forecastSoon
		if wait <= 0 || f.outdated(time.Now()) {
			wait = f.step(ctx)
		}
	}
	return nil
}

// step reads what is new in the record, and makes a forecast unless a cut is in progress. It returns the time until the next step.
func (f *forecasts) step(ctx context.Context) time.Duration {
	cluster := f.cluster()
	rep := f.reports.Latest()
	t := f.traces.Snapshot(ctx)
	if cluster == nil || rep == nil || t == nil {
		return forecastSoon
	}
	if f.rng == nil {
		f.rng = rand.New(rand.NewPCG(uint64(rep.Node.ID), uint64(t.Start.UnixNano())))
	}

	f.spent = 0
	var fit forecast.Fitted
	c := withSites(*cluster, rep)
	first, next := t.Span()
	begin := t.Start.Add(t.At(first))
	f.work(ctx, func() {
		// A digest cannot forget a part of its past, so it starts again from the record.
		repaired := repairsAt(time.Now(), rep)
		if repaired.differ(f.erased, begin) {
			f.digest = forecast.NewDigest()
			f.model = forecast.Forecaster{}
		}

		f.erased = repaired
		f.digest.Add(repaired.erase(t), next-int(record.Settled/t.Slot))
	})
	if rep.Outcome != nil { // a forecast for normal times is useless in a cut
		return forecastSoon
	}

	f.work(ctx, func() { fit = f.digest.Fit(c) })
	out := f.predict(ctx, c, fit)
	if ctx.Err() != nil {
		return forecastSoon
	}

	out.At = time.Now()
	f.newest.Store(&madeForecast{Forecast: out, erased: f.erased, begin: begin, cluster: c})
	if !out.Enough {
		return forecastSoon
	}
	spent := min(f.spent, forecastMaxSpent)
	return max(forecastEvery, time.Duration(float64(spent)/forecastShare))
}

// predict runs the model for a while, with pauses.
func (f *forecasts) predict(ctx context.Context, c model.Cluster, fit forecast.Fitted) forecast.Forecast {
	began, rounds, model := time.Now(), 0, time.Duration(0)
	return f.model.Predict(c, fit, f.rng, func() bool {
		rounds++
		piece := time.Since(began)
		model += piece
		f.rest(ctx, piece)
		began = time.Now()
		return ctx.Err() == nil && rounds < forecastMaxRounds && (model < forecastWork || rounds < forecastMinRounds)
	})
}

// work runs a piece of work, and pauses.
func (f *forecasts) work(ctx context.Context, piece func()) {
	began := time.Now()
	piece()
	f.rest(ctx, time.Since(began))
}

func (f *forecasts) rest(ctx context.Context, after time.Duration) {
	f.spent += after
	pause(ctx, min(forecastRest*after, 2*time.Second))
}

// withSites sets the sites of the nodes.
func withSites(c model.Cluster, rep *checker.Report) model.Cluster {
	c.Nodes = slices.Clone(c.Nodes)
	for i := range c.Nodes {
		for _, n := range rep.Cluster.Nodes {
			if n.ID == c.Nodes[i].ID {
				c.Nodes[i].Site = n.Site
			}
		}
	}
	return c
}
