package agent

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/preflight/joblimit"
	"github.com/quorumwatch/quorumwatch/checker/risk/lines"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// improvements keeps the list of the command check for the Report. Computing it takes a tenth of a second on a healthy
// network, and seconds on a lossy one, so it is a task of its own.
type improvements struct {
	planner *planner
	reports *latestReport
	traces  *traces
	jobs    migrationCollector
	month   func(context.Context) (*month.Month, error)
	log     zerolog.Logger

	newest atomic.Pointer[checker.Improvements]
	asked  atomic.Bool

	// Only the task uses the rest.
	list     *checker.Improvements // It has no acceptances, because those change without a new computation.
	schedule listSchedule
}

// Latest returns the list, or nil before the first. m may be nil.
func (m *improvements) Latest() *checker.Improvements {
	if m == nil {
		return nil
	}

	return m.newest.Load()
}

// ask requests a new list, because a command has read the jobs. Its user may have just limited one, which no Report shows.
// m may be nil.
func (m *improvements) ask() {
	if m != nil {
		m.asked.Store(true)
	}
}

const (
	listAfter = 10 * time.Second // The record has enough probes by then.
	listLook  = 2 * time.Second

	// listHolds is how long a list is used if the Report shows no change. The record, the jobs and the last week change unseen.
	listHolds = 15 * time.Minute

	// The lists take this share of a CPU on average. Up to listBurst can be spent at once, so that a few changes in a row
	// show without a delay.
	listShare = 2e-3
	listBurst = 3 * time.Second

	// listMaxSpent limits the time that counts as work. More is a stall of this host, which must not delay the list for days.
	listMaxSpent = 10 * time.Second

	// listApart is the least time between two computations while the cluster has a fault, whose picture changes often.
	listApart = time.Minute
)

// listSchedule decides when the list is computed.
type listSchedule struct {
	gist string    // of the inputs of the last attempt
	at   time.Time // of that attempt
	paid time.Time // The CPU time of all attempts is within listShare from then on.
}

// due reports whether to compute the list for some inputs.
func (s *listSchedule) due(now time.Time, gist string, asked, faulty bool) bool {
	wanted := gist != s.gist || asked || now.Sub(s.at) >= listHolds
	affordable := s.paid.Sub(now) <= time.Duration(float64(listBurst)/listShare)

	return wanted && affordable && (!faulty || now.Sub(s.at) >= listApart)
}

// note records an attempt.
func (s *listSchedule) note(now time.Time, gist string, spent time.Duration) {
	if s.paid.Before(now) {
		s.paid = now
	}
	s.gist, s.at, s.paid = gist, now, s.paid.Add(time.Duration(float64(min(spent, listMaxSpent))/listShare))
}

func (m *improvements) run(ctx context.Context, liveness *liveness) error {
	if !liveness.pause(ctx, listAfter-listLook) {
		return nil
	}

	var listed string // It is the gist of m.list.
	for liveness.tick(ctx, listLook) {
		p, rep := m.planner.Latest(), m.reports.Latest()
		if p == nil || rep == nil || rep.Standing == nil {
			continue
		}
		gist := fmt.Sprint(fileOf(p), present.Gist(rep))

		// In an emergency the CPU belongs to the alerts, and the views show no improvements.
		emergency := rep.Standing.State == checker.NotSafe
		if !emergency && m.schedule.due(time.Now(), gist, m.asked.Load(), len(rep.Incidents) > 0) {
			m.publish(gist != listed)
			if m.renew(ctx, liveness, rep, gist) {
				listed = gist
			}
		}
		m.publish(gist != listed)
	}

	return nil
}

// publish applies the acceptances to the list.
func (m *improvements) publish(outdated bool) {
	if m.list != nil {
		list := m.list.With(m.planner.Settings().Accepted, time.Now())
		list.Outdated = outdated
		m.newest.Store(list)
	}
}

// renew computes the list, and reports whether that has succeeded.
func (m *improvements) renew(ctx context.Context, liveness *liveness, rep *checker.Report, gist string) bool {
	m.asked.Store(false)

	// The work is done in pieces with pauses, as that of the forecast is, so that probes never wait for long.
	began, spent := time.Now(), time.Duration(0)
	rest := func() error {
		if piece := time.Since(began); piece >= 5*time.Millisecond {
			liveness.pause(ctx, min(forecastRest*piece, 2*time.Second))
			began, spent = time.Now(), spent+piece
		}
		return ctx.Err()
	}

	record := m.traces.Snapshot(ctx)
	if record == nil || whatif.TooLargeToRepeat(record) { // The agent's memory is limited, and the record will be longer soon.
		return false
	}
	began = time.Now()

	list, err := m.compute(ctx, rep, present.WithSites(record, rep), rest)
	m.schedule.note(time.Now(), gist, spent+time.Since(began))

	switch {
	case err == nil:
		m.list = list
		m.log.Debug().Dur("took", spent+time.Since(began)).Int("open", len(list.Open)).Msg("the improvements are listed")
	case !errors.Is(err, context.Canceled):
		m.log.Info().Err(err).Msg("the improvements cannot be listed")
	}

	return err == nil
}

// compute asks the question that the command check asks about this agent.
func (m *improvements) compute(ctx context.Context, rep *checker.Report, record *trace.Trace, rest func() error) (_ *checker.Improvements, err error) {
	defer func() { // The same record would cause a panic again after each restart, and the agent could then send no alerts.
		if cause := recover(); cause != nil {
			err = fmt.Errorf("internal error: %v", cause)
		}
	}()

	c, err := whatif.ReadCluster("corosync.conf", record.Config, whatif.SitesOf(record), record.Libknet)
	if err != nil {
		return nil, err
	}
	c, record = c.On(record)

	in := present.Measured(c, record, present.Evidence{Report: rep, AgentNow: rep.At})
	in.At, in.Checkpoint = rep.At, rest
	in.Cure = func() *incident.Mitigation {
		return lines.MitigationOf(record, c, func() bool { return rest() == nil })
	}

	// A list without the past or the jobs could be empty although there is something to change.
	past, err := m.month(ctx)
	if err != nil {
		return nil, err
	}
	in.PastTrouble = past.LastWeek()

	if rep.Proxmox != nil {
		facts, _, err := m.jobs.facts(ctx)
		if err != nil {
			return nil, err
		}
		in.Jobs, _ = joblimit.Find(rep, facts)
	}

	answer, err := whatif.Check(in)
	if err != nil {
		return nil, err
	}

	return answer.Check.Improvements(), nil
}
