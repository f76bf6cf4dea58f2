// Package rehearse sends a rising load from one node to another, and watches what it does to Corosync's paths.
//
// Three things keep the load from causing what it tests for:
//
//   - The source sends only what this process orders, one burst at a time. If the process is killed, stopped or cut
//     off, no order comes, and the load ends by itself.
//   - The target confirms each burst, and few may be on the way. So the load cannot fill a queue for much longer than
//     those bursts take, however deep the queue is and however late the agent reports.
//   - The first sign in a report ends the load, and so does the lack of a report.
//
// Only the command line imports this package. The agent does not, so no request can start a load.
package rehearse

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Load carries bytes from the source to the target. No method waits for the network.
type Load interface {
	Send(bytes int64)
	Received() (bytes int64) // since the start
	Err() error              // why it carries nothing any more; nil: it still does
	Close()
}

// Config is what Run needs.
type Config struct {
	Plan     migrate.Plan
	Ceiling  migrate.Rate  // the highest rate to try; 0: DefaultCeiling
	StepTime time.Duration // how long each rate lasts

	Report   func(context.Context) (*checker.Report, error)
	Progress func(step migrate.Step, done bool) // It may wait; the load then waits too.
}

// The usual values of a Config, and the least.
const (
	DefaultCeiling  = 16 << 10 * migrate.MiB // what qemu-server sets without a limit
	FirstRate       = migrate.Rate(256)
	DefaultStepTime = 4 * time.Second
	LeastStepTime   = 2 * time.Second
)

const (
	// burstEvery is the period in which QEMU meets a limit: it sends a period's bytes at once, and then waits.
	burstEvery = 100 * time.Millisecond

	// onTheWay is how many bursts may be unconfirmed, besides those that a round trip holds.
	onTheWay = 3

	idleTime  = 2 * time.Second // The paths are watched for this long before the load.
	restTime  = time.Second     // After each step, queues drain and bulletins arrive.
	afterTime = 5 * time.Second // The margin runs up to this far behind.

	pollEvery = 200 * time.Millisecond
	patience  = 2 * time.Second // The agent has stopped answering if it has no new report for this long.
)

// ending ends a rehearsal.
type ending struct {
	end   migrate.End
	why   string
	links []int // that showed the sign
	late  bool  // The sign is one that comes late, so the step before may have caused it.
}

func aborted(format string, args ...any) *ending {
	return &ending{end: migrate.EndAborted, why: fmt.Sprintf(format, args...)}
}

// run is a rehearsal in progress.
type run struct {
	Config
	load   Load
	sent   int64
	ticker *time.Ticker

	periods tally // in the present step

	reports <-chan polled
	newest  time.Time // the time in the newest report, by the agent's clock
	heard   time.Time // when it arrived
	watch   *watch
}

// tally counts the periods of a step.
type tally struct {
	ordered int // A burst was ordered.
	leftOut int // Too many were unconfirmed.
	drained int // All earlier ones were confirmed.
}

// keptUp reports whether the way emptied between bursts for a while, which it cannot if the rate is too high for it.
func (t tally) keptUp() bool { return t.drained >= 5 }

// Run rehearses, and closes the load. The end of ctx stops it at once.
func Run(ctx context.Context, c Config, load Load) *migrate.Rehearsal {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	c.Ceiling = cmp.Or(c.Ceiling, DefaultCeiling)

	r := &run{Config: c, load: load, ticker: time.NewTicker(burstEvery), heard: time.Now(), watch: newWatch(c.Plan)}
	defer r.ticker.Stop()
	r.reports = poll(ctx, c.Report)

	steps, stop := r.rise(ctx)
	load.Close()

	if stop.end != migrate.EndAborted && len(steps) > 0 {
		stop = r.lookBack(ctx, &steps[len(steps)-1], stop)
	}
	if stop.late {
		distrust(steps, c.StepTime+restTime)
	}

	return &migrate.Rehearsal{Steps: steps, End: stop.end, Why: stop.why, Idle: r.watch.idleMargin, Delayed: stop.links}
}

// rise watches the idle cluster, and then tries one rate after the other.
func (r *run) rise(ctx context.Context) ([]migrate.Step, *ending) {
	steps := []migrate.Step{}

	for start := time.Now(); time.Since(start) < idleTime || r.newest.IsZero(); {
		report, stop := r.tick(ctx)
		if stop == nil && report != nil {
			stop = r.watch.learn(report)
		}
		if stop != nil {
			return steps, stop
		}
	}

	for rate := min(FirstRate, r.Ceiling); ; rate = min(nextRate(rate), r.Ceiling) {
		step, stop := r.step(ctx, rate)

		// A node or a connection that has stalled gets a second try.
		if stop != nil && stop.end == migrate.EndFull && r.periods.keptUp() {
			if stop = r.rest(ctx, &step); stop == nil {
				step, stop = r.step(ctx, rate)
			}
		}

		steps = append(steps, step)
		r.Progress(step, true)

		// If the first step fails, the way may only be slow to confirm.
		full := stop != nil && stop.end == migrate.EndFull && len(steps) > 1

		switch {
		case full && !r.Plan.Shared && rate < r.Ceiling:
			step, stop = r.keepFull(ctx, min(nextRate(rate), r.Ceiling))
			r.Progress(step, true)

			return append(steps, step), stop
		case stop != nil:
			return steps, stop
		case rate == r.Ceiling:
			return steps, &ending{end: migrate.EndCeiling, why: "it reached the highest rate that you allowed"}
		}
	}
}

// nextRate returns a rate about a quarter higher. Three steps double it: 256, 320, 400, 512.
func nextRate(rate migrate.Rate) migrate.Rate {
	if rate%25 == 0 {
		return rate / 25 * 32
	}

	return rate / 4 * 5
}

// carriesNoMore is the reason of the ends at a full way.
const carriesNoMore = "the network is saturated"

// step tries one rate. The way is full if a tenth of the load does not arrive.
func (r *run) step(ctx context.Context, rate migrate.Rate) (migrate.Step, *ending) {
	s, stop := r.send(ctx, rate, r.StepTime, false)
	if stop == nil && s.Delivered < rate*9/10 {
		stop = &ending{end: migrate.EndFull, why: carriesNoMore}
	}
	if stop == nil {
		stop = r.rest(ctx, &s)
	}
	s.Intact = stop == nil

	return s, stop
}

// keepFull offers more than the way carries. Any queue that a link has in common with the load then shows in that
// link's round trips.
func (r *run) keepFull(ctx context.Context, rate migrate.Rate) (migrate.Step, *ending) {
	s, stop := r.send(ctx, rate, 2*r.StepTime, true)

	// If this process has stalled, it did not keep the way full.
	planned := int(2 * r.StepTime / burstEvery)
	attended := r.periods.ordered+r.periods.leftOut >= planned*9/10
	wasFull := attended && r.periods.leftOut >= planned*15/100 && !r.periods.keptUp()

	switch {
	case stop != nil:
		return s, stop
	case !wasFull:
		return s, &ending{end: migrate.EndFull, why: "the data did not arrive at a steady rate"}
	}

	return s, &ending{end: migrate.EndUnnoticed, why: carriesNoMore}
}

// send orders a burst in each period, unless too many are unconfirmed. It ends early after leaving out a tenth of the
// bursts, unless it is to keep the way full.
func (r *run) send(ctx context.Context, rate migrate.Rate, length time.Duration, keepFull bool) (s migrate.Step, stop *ending) {
	s = migrate.Step{Load: rate, Margin: 1}
	r.periods = tally{}
	r.watch.beginStep()

	burst := rate.Bytes(burstEvery)
	window := burst * int64(onTheWay+2*r.watch.longestRTT()/burstEvery)
	spare := int(length / burstEvery / 10)

	start := time.Now()
	before := r.load.Received()

	for stop == nil && time.Since(start) < length {
		unconfirmed := r.sent - r.load.Received()
		if unconfirmed == 0 {
			r.periods.drained++
		}

		switch {
		case unconfirmed < window:
			r.load.Send(burst)
			r.sent += burst
			r.periods.ordered++
		case r.periods.leftOut == spare && !keepFull:
			return s, &ending{end: migrate.EndFull, why: carriesNoMore}
		default:
			r.periods.leftOut++
		}

		stop = r.observe(ctx, &s, keepFull)
		s.Length = format.Seconds(time.Since(start))
		s.Delivered = min(rate, migrate.RateOf(r.load.Received()-before, s.Length.Duration()))
	}

	return s, stop
}

// rest watches without a load.
func (r *run) rest(ctx context.Context, s *migrate.Step) *ending {
	for start := time.Now(); time.Since(start) < restTime; {
		if stop := r.observe(ctx, s, false); stop != nil {
			return stop
		}
	}

	return nil
}

// observe waits for one period, and judges the report that came meanwhile.
func (r *run) observe(ctx context.Context, s *migrate.Step, full bool) *ending {
	report, stop := r.tick(ctx)
	if stop != nil {
		return stop
	}
	if err := r.load.Err(); err != nil {
		return aborted("%v", err)
	}
	if report == nil {
		return nil
	}

	if stop := r.watch.judge(report, s, full); stop != nil {
		return stop
	}
	r.Progress(*s, false)

	return nil
}

// lookBack watches after the load, until the margin has caught up. It returns the end that holds after that.
func (r *run) lookBack(ctx context.Context, last *migrate.Step, stop *ending) *ending {
	for start := time.Now(); time.Since(start) < afterTime; {
		report, failed := r.tick(ctx)
		if failed != nil {
			return failed
		}
		if report == nil {
			continue
		}

		sign := r.watch.judge(report, last, false)

		// A lost token outweighs the sign that ended the load.
		if lost := r.watch.lostToken(report); lost != nil {
			return lost
		}
		if sign == nil {
			continue
		}

		last.Intact = false
		if sign.end == migrate.EndAborted {
			return sign
		}
		if stop.end != migrate.EndSign {
			stop = sign
		}
	}

	return stop
}

// distrust takes back the step before the last, if a late sign came so soon that it may belong to that step.
func distrust(steps []migrate.Step, period time.Duration) {
	back := int((afterTime + period - 1) / period)
	for i := max(0, len(steps)-1-back); i < len(steps); i++ {
		steps[i].Intact = false
	}
}

// tick waits for the next period. It returns a report if a new one has come.
func (r *run) tick(ctx context.Context) (*checker.Report, *ending) {
	select {
	case <-ctx.Done():
	case <-r.ticker.C:
	}
	if ctx.Err() != nil {
		return nil, aborted("it was interrupted")
	}

	var p polled
	select {
	case p = <-r.reports:
	default:
	}

	switch {
	case errors.Is(p.err, context.Canceled):
		return nil, aborted("it was interrupted")
	case p.err != nil:
		return nil, aborted("the agent stopped answering: %v", p.err)
	case p.report != nil && p.report.At.After(r.newest):
		r.newest = p.report.At
		r.heard = time.Now()

		return p.report, nil
	case time.Since(r.heard) > patience:
		return nil, aborted("the agent stopped answering: it has not produced a new report for %s", format.Whole(patience))
	}

	return nil, nil
}

// polled is one answer of the agent.
type polled struct {
	report *checker.Report
	err    error
}

// poll asks for reports until ctx ends.
func poll(ctx context.Context, get func(context.Context) (*checker.Report, error)) <-chan polled {
	answers := make(chan polled)

	go func() {
		ticker := time.NewTicker(pollEvery)
		defer ticker.Stop()

		for {
			report, err := get(ctx)

			select {
			case answers <- polled{report: report, err: err}:
			case <-ctx.Done():
				return
			}

			select {
			case <-ticker.C:
			case <-ctx.Done():
				return
			}
		}
	}()

	return answers
}
