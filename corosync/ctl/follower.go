package ctl

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// Follower keeps the Status of the local Corosync daemon up to date. Its methods are safe for concurrent use.
type Follower struct {
	cfg     Config
	status  atomic.Pointer[corosync.Status]
	changed atomic.Pointer[chan struct{}]
	rounds  atomic.Uint64

	hurry   chan struct{} // holds a value when a new reading is requested
	reports chan report   // from the goroutines of jobs and streams
	done    chan struct{} // closed when the loop has ended
	workers sync.WaitGroup
}

// Config configures a Follower. The zero value is suitable for a node with Corosync and systemd.
type Config struct {
	Runner Runner // nil: Exec{}
	// Log is the source of Corosync's log messages. A missing log is not an error.
	Log LogSource
	// LogNow, if set, returns the current log source. It is called at the start, when the daemon has started and after
	// a reload, and may read files. If it fails, the previous source is kept, which is initially Log.
	LogNow func() (LogSource, error)
}

// LogSource is the place to which Corosync logs. The zero value is the journal of corosync.service.
type LogSource struct {
	File string // log file to follow (logging.logfile), across rotations
	None bool   // do not follow any log
}

// New returns a Follower that does nothing until Run is called.
func New(cfg Config) *Follower {
	if cfg.Runner == nil {
		cfg.Runner = Exec{}
	}
	if cfg.LogNow == nil {
		cfg.LogNow = func() (LogSource, error) { return cfg.Log, nil }
	}
	f := &Follower{cfg: cfg, hurry: make(chan struct{}, 1), reports: make(chan report), done: make(chan struct{})}
	f.status.Store(&corosync.Status{})
	f.changed.Store(new(make(chan struct{})))
	return f
}

// Status returns the current state of the daemon. It never blocks. The caller must not modify its slices and maps.
func (f *Follower) Status() corosync.Status { return *f.status.Load() }

// Changed returns a channel that is closed at the next change of Status. Take it before reading Status, so that no change
// is missed:
//
//	for {
//		changed := f.Changed()
//		use(f.Status())
//		<-changed
//	}
func (f *Follower) Changed() <-chan struct{} { return *f.changed.Load() }

// Rounds returns a number that rises at least every three seconds while Run works, whether the daemon responds or not. If it
// stands still, the Status is no longer kept up to date.
func (f *Follower) Rounds() uint64 { return f.rounds.Load() }

// Run follows the daemon until ctx ends; then it returns nil. It may be called once.
func (f *Follower) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	l := &loop{f: f, ctx: ctx, members: corosync.Map{}, cur: corosync.Status{Since: time.Now()}}
	f.workers.Go(func() { f.followDevice(ctx) })
	l.follow()
	cancel()
	close(f.done)
	ended := make(chan struct{})
	go func() {
		f.workers.Wait()
		close(ended)
	}()
	select {
	case <-ended:
	case <-time.After(2 * killWait): // a process in an uninterruptible sleep cannot be killed
	}
	return nil
}

// report sends a report to the loop, or drops it if the loop has ended.
func (f *Follower) report(r report) {
	select {
	case f.reports <- r:
	case <-f.done:
	}
}

// hurryLinks and hurrySRP are the minimum times between two readings triggered by Hurry: knet checks its links every
// 200 ms, and Totem updates its counters every 1.5 s (exec/main.c, corosync_totem_stats_updater). Reading the links of
// a large cluster occupies the daemon's main loop for longer, so at most 1/hurryShare of the time is spent on it.
// A reading that only confirms a stream waits for askEvery.
const (
	hurryLinks = 250 * time.Millisecond
	hurrySRP   = 1500 * time.Millisecond
	hurryShare = 10
)

// Hurry requests an immediate reading of links, votes and counters, because of a problem observed outside the daemon.
// It never blocks and may be called at any rate: the daemon is not queried more often than its values change.
func (f *Follower) Hurry() {
	select {
	case f.hurry <- struct{}{}:
	default:
	}
}

// onHurry schedules the readings for Hurry.
func (l *loop) onHurry(now time.Time) {
	if !l.running() {
		return
	}

	links := &l.jobs[jobLinks]
	for _, which := range []job{jobLinks, jobQuorum, jobSRP} {
		apart := max(hurryLinks, hurryShare*links.read.Sub(links.started)) // duration of the last reading if it succeeded
		if which == jobSRP {
			apart = hurrySRP
		} else if l.streamed(which) {
			apart = max(apart, askEvery)
		}
		if s := &l.jobs[which]; now.Sub(s.started) >= apart && !s.running {
			l.jobs.want(which, now)
		}
	}
}
