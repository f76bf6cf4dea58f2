package agent

import (
	"context"
	"maps"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/record"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Limits for expectations. New trouble is simulated twice a second, old trouble less often. The work takes at most 5 % of
// a CPU.
const (
	expectSoonest = 500 * time.Millisecond
	expectLatest  = 10 * time.Second
	expectUsual   = 25 * time.Second
	expectFor     = 3 * expectLatest // older results are discarded
	expectRest    = 19               // pause after each simulation, as a multiple of its duration
)

// expectations predict what the current trouble of some paths will do to the ring. The judge asks questions, and a task
// of its own runs the simulations.
type expectations struct {
	questions chan question
	newest    atomic.Pointer[map[string]*checker.Forecast] // by key; the map is immutable
	asked     map[string]asked                             // used by the judge only: by key
}

func newExpectations() *expectations {
	return &expectations{questions: make(chan question, 8), asked: map[string]asked{}}
}

// question contains the paths of one incident.
type question struct {
	key     string
	at      time.Time
	cluster model.Cluster
	source  model.Source
	paths   []trace.Path
}

// asked is when a question was first and last asked.
type asked struct{ first, last time.Time }

// ask requests a prediction for an incident. It can be called in every step, because it does nothing while the last
// prediction is recent. Latest returns the result a few milliseconds later.
func (x *expectations) ask(now time.Time, i *checker.Incident, paths []trace.Path, cluster *model.Cluster, r *record.Recorder, periods *period.Account) {
	key := i.Key
	before, known := x.asked[key]
	if !known || now.Sub(before.last) > expectFor {
		before = asked{first: now}
	}

	due := min(max(expectSoonest, before.last.Sub(before.first)/3), expectLatest)
	if i.Usual(now) { // The forecast of its line says more.
		due = expectUsual
	}
	if cluster == nil || periods == nil || now.Sub(before.last) < due {
		return
	}

	source := model.Source{Record: r.Snapshot(), Periods: periods, Token: cluster.Timeouts.Token}
	q := question{key: key, at: now, cluster: *cluster, source: source, paths: paths}
	select {
	case x.questions <- q:
		before.last = now
		x.asked[key] = before
	default: // The task is busy.
	}

	maps.DeleteFunc(x.asked, func(_ string, a asked) bool { return now.Sub(a.last) > expectFor })
}

// faint reports whether an incident is about a line that loses too little for a minute of the record to show it, or that
// Corosync tolerates.
func faint(now time.Time, i *checker.Incident) bool {
	const showsInAMinute = 0.003

	return (i.Tolerated || i.Steady && i.Line.Loss.Ratio() < showsInAMinute) && !i.Outgrown(now)
}

// affectedPaths returns the paths of an incident, in both directions.
func affectedPaths(i *checker.Incident, links []topology.Link) []trace.Path {
	var out []trace.Path
	for _, l := range links {
		if i.Place.Link != incident.AllLinks && i.Place.Link != l.Number {
			continue
		}
		for _, a := range i.Ends {
			for _, b := range i.Across {
				if a < b || !i.Place.Has(b) { // a pair inside of the place occurs twice
					out = append(out, trace.Path{From: a, To: b, Link: l.Number}, trace.Path{From: b, To: a, Link: l.Number})
				}
			}
		}
	}
	return out
}

// Latest returns the predictions for recent questions, by key.
func (x *expectations) Latest(now time.Time) map[string]*checker.Forecast {
	newest := x.newest.Load()
	if newest == nil {
		return nil
	}
	out := maps.Clone(*newest)
	maps.DeleteFunc(out, func(_ string, f *checker.Forecast) bool { return now.Sub(f.At) > expectFor })
	return out
}

// run answers the questions.
func (x *expectations) run(ctx context.Context, liveness *liveness) error {
	for {
		liveness.idle()
		select {
		case <-ctx.Done():
			return nil
		case q := <-x.questions:
			liveness.busy()
			began := time.Now()
			f := forecast.Soon(q.cluster, q.source, q.paths, uint64(q.at.UnixNano()))
			f.At = q.at

			next := x.Latest(q.at)
			if next == nil {
				next = map[string]*checker.Forecast{}
			}
			next[q.key] = &f
			x.newest.Store(&next)

			// After a stall of this host, the time that has passed says nothing about the work.
			if !liveness.pause(ctx, min(expectRest*time.Since(began), expectLatest)) {
				return nil
			}
		}
	}
}
