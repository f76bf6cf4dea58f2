package agent

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
)

// A task is stuck if one piece of its work takes longer than stuckAfter. The longest regular piece is a traceroute, at 18 s.
// Simulations get more time, because they yield to everything else on a busy host. So do requests, which may ask for one.
const (
	livenessEvery        = time.Second
	stuckAfter           = 30 * time.Second
	simulationStuckAfter = 5 * time.Minute
)

// livenessChecker finds the tasks that are stuck.
type livenessChecker struct {
	*livenessTable
	prefix string // It comes before the name of each task that is added here.
}

// livenessTable has the liveness of all tasks. The agent of Config.Targets shares it with the cluster's.
type livenessTable struct {
	all   sync.Map // It maps the name of a task to its *liveness.
	stuck atomic.Pointer[[]checker.StuckTask]
	hold  func(task string) // See Config.Hold.
	log   zerolog.Logger
	begun time.Time // The ticks of all tasks are counted from then.
}

func newLivenessChecker(log zerolog.Logger, hold func(task string)) *livenessChecker {
	return &livenessChecker{livenessTable: &livenessTable{log: log, hold: hold, begun: time.Now()}}
}

// below returns the same liveness for tasks whose names get a prefix.
func (ps *livenessChecker) below(prefix string) *livenessChecker {
	return &livenessChecker{ps.livenessTable, prefix}
}

// liveness shows whether one task makes progress. Its methods never block.
type liveness struct {
	name    string
	limit   time.Duration
	hold    func(task string)
	pieces  atomic.Uint64 // It counts the pieces of work that have begun.
	working atomic.Bool
	begun   time.Time

	// progress replaces pieces and working for a part that keeps its own count.
	progress progress

	// Only the task that checks the liveness uses these.
	seen  uint64
	since time.Time
	ticks int
}

// add registers a task, which is working from now on. The task must call idle before it waits or ends.
func (ps *livenessChecker) add(name string, limit time.Duration) *liveness {
	p := &liveness{name: ps.prefix + name, limit: limit, hold: ps.hold, begun: ps.begun}
	ps.all.Store(p.name, p)
	p.busy()
	return p
}

// progress returns a number that changes with each piece of work, and whether there is work. It never blocks.
type progress func() (pieces uint64, working bool)

// follow registers a part that does not know its liveness, and is asked for its progress.
func (ps *livenessChecker) follow(name string, limit time.Duration, progress progress) {
	p := &liveness{name: ps.prefix + name, limit: limit, progress: progress}
	ps.all.Store(p.name, p)
}

// followRounds registers a source if it counts the rounds of its loop, as the real ones do. A source that does not answer
// is not stuck, and has findings of its own.
func (ps *livenessChecker) followRounds(name string, source any) {
	if loop, ok := source.(interface{ Rounds() uint64 }); ok {
		ps.follow(name, stuckAfter, func() (uint64, bool) { return loop.Rounds(), true })
	}
}

// checked returns a task that has a liveness from its start to its end.
func (ps *livenessChecker) checked(
	name string, limit time.Duration, run func(context.Context, *liveness) error,
) func(context.Context) error {
	return func(ctx context.Context) error {
		p := ps.add(name, limit)
		defer p.idle()

		return run(ctx, p)
	}
}

// busy marks the beginning of a piece of work.
func (p *liveness) busy() {
	p.pieces.Add(1)
	p.working.Store(true)

	if p.hold != nil {
		p.hold(p.name)
	}
}

// idle marks the end of a piece of work.
func (p *liveness) idle() { p.working.Store(false) }

// pause waits between two pieces of work, and reports whether ctx is still valid afterwards.
func (p *liveness) pause(ctx context.Context, d time.Duration) bool {
	p.idle()
	if !pause(ctx, d) {
		return false
	}

	p.busy()
	return true
}

// tick is pause until the next multiple of a period. Tasks that tick wake the process once for all of them.
func (p *liveness) tick(ctx context.Context, every time.Duration) bool {
	return p.pause(ctx, every-time.Since(p.begun)%every)
}

// check reports whether the task is stuck. It counts calls and not time, so that a pause of the whole process, or of the
// machine, makes no task look stuck.
func (p *liveness) check(now time.Time) bool {
	pieces, working := p.pieces.Load(), p.working.Load()
	if p.progress != nil {
		pieces, working = p.progress()
	}

	if pieces != p.seen || !working {
		p.seen = pieces
		p.since = now
		p.ticks = 0
		return false
	}

	p.ticks++
	return time.Duration(p.ticks)*livenessEvery >= p.limit
}

// Stuck returns the tasks that are stuck, by name.
func (ps *livenessChecker) Stuck() []checker.StuckTask { return valueOf(&ps.stuck) }

// run finds and logs the tasks that are stuck.
func (ps *livenessChecker) run(ctx context.Context) error {
	own := ps.add("pulses", stuckAfter)

	for own.tick(ctx, livenessEvery) {
		now := time.Now()

		var stuck []checker.StuckTask
		for _, v := range ps.all.Range {
			if p := v.(*liveness); p.check(now) {
				stuck = append(stuck, checker.StuckTask{Name: p.name, Since: p.since})
			}
		}
		slices.SortFunc(stuck, func(x, y checker.StuckTask) int { return cmp.Compare(x.Name, y.Name) })

		before := ps.Stuck()
		ps.stuck.Store(&stuck)
		ps.logStuck(before, stuck)
	}
	return nil
}

func (ps *livenessChecker) logStuck(before, now []checker.StuckTask) {
	for _, task := range now {
		if !slices.Contains(before, task) {
			ps.log.Error().Str("task", task.Name).Msg("a task is stuck")
		}
	}

	for _, task := range before {
		if !slices.Contains(now, task) {
			ps.log.Info().Str("task", task.Name).Msg("the task continues")
		}
	}
}
