package agent

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/record"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// traceQueue is how many traces of incidents can wait for a slow disk.
const traceQueue = 4

// traceWait is how long a request for the record waits for the judge.
const traceWait = 2 * time.Second

// traces is the way of the record out of the judge's goroutine: to files, and to those who ask for a snapshot.
type traces struct {
	config record.Config
	state  *statedir.Dir
	log    zerolog.Logger

	jobs     chan record.Job // The judge closes it.
	requests chan chan<- model.Source
	hurry    signal // It makes the judge run at once.
}

func newTraces(c record.Config, state *statedir.Dir, log zerolog.Logger) *traces {
	return &traces{
		config:   c,
		state:    state,
		log:      log,
		jobs:     make(chan record.Job, traceQueue),
		requests: make(chan chan<- model.Source, 4),
		hurry:    newSignal(),
	}
}

// Snapshot requests the record from the judge's next step. It returns nil if there is none.
func (t *traces) Snapshot(ctx context.Context) *trace.Trace { return t.request(ctx, nil).Record }

// SnapshotNow is Snapshot for a person who waits: the judge runs at once.
func (t *traces) SnapshotNow(ctx context.Context) *trace.Trace { return t.request(ctx, t.hurry).Record }

// Source is Snapshot with the periods, for the models of a cluster. It returns false if there are none.
func (t *traces) Source(ctx context.Context, c *model.Cluster) (model.Source, bool) {
	source := t.request(ctx, nil)
	source.Token = c.Timeouts.Token

	return source, source.Periods != nil
}

// request raises a signal, which may be nil, when its request is waiting.
func (t *traces) request(ctx context.Context, waiting signal) model.Source {
	ctx, cancel := context.WithTimeout(ctx, traceWait)
	defer cancel()

	answer := make(chan model.Source, 1)
	select {
	case t.requests <- answer:
		waiting.raise()
	case <-ctx.Done():
		return model.Source{}
	}

	select {
	case snapshot := <-answer:
		return snapshot
	case <-ctx.Done():
		return model.Source{}
	}
}

// run writes files until the judge has ended.
func (t *traces) run(_ context.Context, liveness *liveness) error {
	liveness.idle()

	for job := range t.jobs {
		liveness.busy()
		name, err := record.Write(t.config, job)
		t.state.Wrote(t.config.Dir, err)
		liveness.idle()

		switch {
		case job.Open: // The last write of this trace is logged.
		case err != nil:
			t.log.Error().Err(err).Str("incident", job.Why).Msg("the trace of an incident was not saved")
		default:
			t.log.Info().Str("file", name).Str("incident", job.Why).Msg("trace written; 'quorumwatch replay' reads it")
		}
	}
	return nil
}

// recording feeds the recorder. It belongs to the judge's goroutine.
type recording struct {
	config   record.Config
	software string
	traces   *traces

	recorder *record.Recorder // It is nil until there is a plan.
	tracker  period.Tracker
	periods  *period.Account // It is that of the record.
	recalled *trace.Trace    // It is the record of an earlier run, until that is continued.
	saved    time.Time       // The record was begun or last written then.
}

// step updates the record, passes the traces of incidents to the writer, and answers a request for a snapshot.
func (r *recording) step(now time.Time, m *merged, prober *keyedProber, status corosync.Status, rep *checker.Report) {
	if m.plan == nil || prober == nil {
		return
	}

	interval := m.plan.settings.Interval
	if r.recorder == nil || r.recorder.Outdated(now, interval) {
		r.flush(now, true)

		r.recorder = record.New(now, r.config, r.software, interval)
		r.recorder.Resume(r.recalled, now)
		r.recalled = nil
		r.saved = now
	}

	r.recorder.Step(now, record.Input{
		Cluster: m.plan.recorded, Prober: prober.Prober, Status: status, Report: rep, Guests: m.guests,
	})
	recorded, ready := r.recorder.Trace()
	r.tracker.UnusualDelay = m.plan.settings.UnusualDelay
	r.periods = r.tracker.Step(now, recorded, ready)
	r.flush(now, false)

	select {
	case answer := <-r.traces.requests:
		answer <- model.Source{Record: r.recorder.Snapshot(), Periods: r.periods}
	default:
	}
}

// flush passes the trace of an incident to the writer if that is due, or if end is set. It never waits.
func (r *recording) flush(now time.Time, end bool) {
	if r.recorder == nil {
		return
	}
	job, ok := r.recorder.Due(now, end)
	if !ok {
		return
	}

	if r.config.Dir == "" || job.Open && len(r.traces.jobs) > 0 { // The queue is for whole traces.
		return
	}

	select {
	case r.traces.jobs <- job:
	default:
		r.traces.log.Error().Str("incident", job.Why).Msg("the trace of an incident was not saved: the disk is too slow")
	}
}
