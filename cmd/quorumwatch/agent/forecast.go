package agent

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/risk/writes"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// forecasts predicts how often the ring will lose its token if the paths stay as they are.
type forecasts struct {
	cluster func() *model.Cluster
	reports *latestReport
	traces  *traces
	newest  atomic.Pointer[madeForecast]

	// Only the judge uses these. shown is made of that forecast and that rate.
	shown  checker.Forecast
	ofMade *madeForecast
	ofLine *forecast.Rate
}

// madeForecast is a forecast, and the cluster that it is about.
type madeForecast struct {
	checker.Forecast
	cluster  model.Cluster
	hadFault bool // Some paths lost or delayed packets, or did so again and again.
}

// forJudge returns the newest forecast, or nil. One that is outdated has no figures. If the loss analysis has judged a line, the
// forecast has its rate of token losses: that has more evidence, and people are told it.
func (f *forecasts) forJudge(analysis *incident.LossAnalysis) *checker.Forecast {
	made := f.newest.Load()
	switch {
	case made == nil:
		return nil
	case made.Enough && f.outdated():
		const reason = "the network or the timers of Corosync have changed; a new forecast follows"
		return &checker.Forecast{At: made.At, Reason: reason, Text: reason, Wait: checker.Seconds(forecastSoon)}
	case analysis == nil:
		return &made.Forecast
	}

	line := cmp.Or(analysis.Whole, analysis.Line)
	if !line.Judged() {
		return &made.Forecast
	}
	if made != f.ofMade || line.TokenLoss != f.ofLine {
		f.shown, f.ofMade, f.ofLine = made.With(*line.TokenLoss), made, line.TokenLoss
	}

	return new(f.shown)
}

// outdated reports whether the timers have changed since the newest forecast, or it rests on a line that is now repaired or down.
func (f *forecasts) outdated() bool {
	made, running, rep := f.newest.Load(), f.cluster(), f.reports.Latest()
	if made == nil || rep == nil {
		return false
	}

	retuned := running != nil && !sameTimers(running, &made.cluster)
	lineIsGone := made.hadFault && len(rep.Lines) == 0 && recursSince(rep).IsZero()

	return retuned || lineIsGone
}

// recursSince returns when the oldest fault began that keeps coming back. It is zero if there is none.
func recursSince(rep *checker.Report) (first time.Time) {
	for _, i := range faultsOf(rep) {
		if r := i.Verdict.Occurrences(); i.Cause.IsLossOrDelay() && r.Count >= policy.Recurs && i.Verdict.ActiveLevel > policy.Noted {
			first = instants.Earlier(cmp.Or(first, r.First), r.First)
		}
	}

	return first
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
		if wait <= 0 || f.outdated() {
			wait = f.step(ctx)
		}
	}
	return nil
}

// step makes a forecast unless a cut is in progress. It returns the time until the next step.
func (f *forecasts) step(ctx context.Context) time.Duration {
	cluster, rep := f.cluster(), f.reports.Latest()
	if cluster == nil || rep == nil || rep.Outcome != nil {
		return forecastSoon
	}
	source, ok := f.traces.Source(ctx, cluster)
	if !ok {
		return forecastSoon
	}

	c := withSites(*cluster, rep)
	began, rounds, spent := time.Now(), 0, time.Duration(0)
	more := func() bool {
		piece := time.Since(began)
		pause(ctx, min(forecastRest*piece, 2*time.Second))
		began, rounds, spent = time.Now(), rounds+1, spent+piece

		return ctx.Err() == nil && rounds < forecastMaxRounds && (spent < forecastWork || rounds < forecastMinRounds)
	}

	// A fault that keeps coming back is a part of the present, also in its pauses.
	sample, recurs := source.Present(c.Paths(), time.Hour, writes.Window/2), recursSince(rep)
	if !recurs.IsZero() {
		sample = source.Since(c.Paths(), recurs)
	}

	// With one seed, the figures change only if the network does.
	out := forecast.Predict(c, sample, rand.New(rand.NewPCG(1, 1)), more)
	if ctx.Err() != nil {
		return forecastSoon
	}
	if slices.ContainsFunc(source.Periods.Lines, func(l period.Line) bool { return l.Growing }) {
		out = out.Changing()
	}
	out.At = time.Now()
	f.newest.Store(&madeForecast{Forecast: out, cluster: c, hadFault: len(source.Periods.Lines) > 0 || !recurs.IsZero()})
	if !out.Enough {
		return forecastSoon
	}

	return max(forecastEvery, time.Duration(float64(min(spent, forecastMaxSpent))/forecastShare))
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
