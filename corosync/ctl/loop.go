package ctl

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// loop is the goroutine that owns all state. Jobs and streams run concurrently and send it reports.
type loop struct {
	// membersAt is when the members last changed.
	membersAt time.Time

	f       *Follower
	ctx     context.Context
	jobs    jobs
	streams [streamCount]streamState
	log     *LogSource // nil: unknown

	departures   departures
	backlogUntil time.Time // log lines that arrive before this time may be older than the stream; zero: none are

	cur      corosync.Status // published when changed
	dirty    bool
	members  corosync.Map // runtime.members.*
	names    map[uint32]string
	linkKeys []string // keys to read for the links; none: not determined yet
	linksAll bool     // the running reading of the links covers all keys, and nothing has changed since it began

	linkUse     corosync.LinkUse
	linksLogged bool // The log that is being followed has lines about links, so its level includes them.

	backoff  time.Duration
	settle   time.Duration // until the next reading of a quorum that does not match the members; 0: it matches
	settleBy time.Time
	linkRead time.Time

	lastDevice  deviceReading // the newest with a known state
	deviceFound bool          // corosync-qdevice-tool has ever had an answer
}

// follow runs until the context ends.
func (l *loop) follow() {
	now := time.Now()
	l.jobs.want(jobPing, now)
	l.jobs.want(jobLog, now)
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		l.f.rounds.Add(1)
		now = time.Now()
		l.startDue(now)
		if l.dirty {
			l.dirty = false
			l.f.status.Store(new(l.cur))
			close(*l.f.changed.Swap(new(make(chan struct{})))) // wakes the callers of Changed
		}
		timer.Reset(l.wake(now).Sub(now))
		select {
		case <-l.ctx.Done():
			return
		case r := <-l.f.reports:
			switch now = time.Now(); {
			case r.device != nil:
				l.onDevice(*r.device, now)
			case r.ended:
				l.streamEnded(r, now)
			case r.stream != 0:
				l.streamLine(r, now)
			default:
				l.jobEnded(r, now)
			}
		case <-l.f.hurry:
			l.onHurry(time.Now())
		case <-timer.C:
		}
	}
}

// startDue starts jobs and streams that are due and checks for calls that take too long.
func (l *loop) startDue(now time.Time) {
	l.startStreams(now)
	l.endBacklog(now)
	if next, at := l.nextTurn(); !at.IsZero() {
		l.jobs.want(next, at)
	}
	for i := range l.jobs {
		switch which, s := job(i), &l.jobs[i]; {
		case !s.running:
			if !s.due.IsZero() && !now.Before(s.due) && !l.jobs.blocked(which) {
				l.start(which, now)
			}
		case s.slow || now.Sub(s.started) < l.slowAfter(which):
		case which == jobPing:
			s.slow = true
			l.setDaemon(corosync.DaemonHanging, "no response, and the querying tool cannot be killed", now)
		default:
			s.slow = true
			l.jobs.want(jobPing, now)
		}
	}
	l.markStale(now)
}

// wake returns when the loop has to run again.
func (l *loop) wake(now time.Time) time.Time {
	next := now.Add(askEvery)
	consider := func(t time.Time) {
		if !t.IsZero() && t.Before(next) {
			next = t
		}
	}
	consider(l.backlogUntil)
	for i := range l.jobs {
		switch which, s := job(i), &l.jobs[i]; {
		case s.running && !s.slow:
			consider(s.started.Add(l.slowAfter(which)))
		case !s.running && !l.jobs.blocked(which):
			consider(s.due)
		}
	}
	for which := streamTrack; which < streamCount; which++ {
		s := &l.streams[which]
		if name, _ := l.tool(which); name != "" && !s.running {
			consider(s.started.Add(s.pause(which)))
		}
	}
	return next
}

// jobEnded handles the answer to a job and schedules the next one.
func (l *loop) jobEnded(r report, now time.Time) {
	s := &l.jobs[r.job]
	took := now.Sub(s.started)
	s.running = false
	switch {
	case r.job == jobPing:
		l.onPing(r, now)
	case r.job == jobLog:
		l.setLogSource(r)
	case r.job == jobMembers && s.again: // the members changed during the reading
	case l.running():
		l.onAnswer(r, now)
	}
	if !l.running() {
		return
	}
	switch {
	case s.again:
		l.jobs.want(r.job, now)
	case s.read.Before(s.started) && period[r.job] > retryFailed: // on a busy host a single call may fail
		l.jobs.want(r.job, now.Add(retryFailed))
	case period[r.job] > 0:
		s.every = l.periodOf(r.job)
		if r.job == jobLinks {
			s.every = max(s.every, linkShare*took)
		}
		l.jobs.want(r.job, s.started.Add(s.every))
		if r.job == jobLinks && l.awaitsLinks(now) {
			l.jobs.want(jobLinks, now.Add(period[jobLinks]))
		}
	}
}

func (l *loop) running() bool { return l.cur.Daemon == corosync.DaemonRunning }

// onPing determines the state of the daemon. If it has just started, everything is read.
func (l *loop) onPing(r report, now time.Time) {
	if local, err := corosync.ParseLocalID(r.out.Stdout); r.err == nil && err == nil {
		if l.cur.LocalID != local {
			l.cur.LocalID, l.dirty = local, true
		}
		if !l.running() {
			l.cur.Ended = false
			l.setDaemon(corosync.DaemonRunning, "", now)
			l.readAll(now)
			l.jobs.want(jobVersion, now)
			l.jobs.want(jobLibknet, now)
		}
		return
	}
	state, reason := corosync.Fault(r.out.Stderr), firstLine(r.out.Stderr)
	switch {
	case errors.Is(r.err, ErrAbsent):
		state, reason = corosync.DaemonAbsent, r.err.Error()
	case errors.Is(r.err, context.DeadlineExceeded):
		state, reason = corosync.DaemonHanging, r.err.Error()
	case r.err != nil:
		state, reason = corosync.DaemonUnknown, r.err.Error()
	case reason == "":
		reason = fmt.Sprintf("corosync-cfgtool exited with status %d", r.out.Code)
	}
	l.setDaemon(state, reason, now)
}

// readAll schedules all readings, for a daemon that has just started.
func (l *loop) readAll(now time.Time) {
	l.linkKeys, l.linksAll = nil, false
	for _, which := range []job{jobQuorum, jobMembers, jobLinks, jobSRP, jobRuntime, jobLog} {
		l.jobs.want(which, now)
	}
}

// A daemon that does not respond is queried again after minBackoff, then at growing intervals.
const (
	minBackoff = time.Second
	maxBackoff = 5 * time.Second
)

// setDaemon sets the state. Each change is published once. A daemon that does not run is checked again at growing
// intervals.
func (l *loop) setDaemon(state corosync.Daemon, reason string, now time.Time) {
	if l.cur.Daemon != state {
		l.cur.Daemon, l.cur.Since, l.dirty = state, now, true
		l.backoff = 0
	}
	if l.cur.Reason != reason {
		l.cur.Reason, l.dirty = reason, true
	}
	if state == corosync.DaemonRunning {
		return
	}
	l.settle = 0
	for i := range l.jobs {
		l.jobs[i].due, l.jobs[i].again = time.Time{}, false
	}
	l.backoff = min(max(2*l.backoff, minBackoff), maxBackoff)
	l.jobs.want(jobPing, now.Add(l.backoff))
}

// markStale marks values as stale if they were not updated.
func (l *loop) markStale(now time.Time) {
	stale := false
	switch {
	case l.cur.At.IsZero(): // there are no values yet
	case !l.running():
		stale = true
	default:
		stale = l.predatesRun(jobQuorum) || l.predatesRun(jobMembers)
		for i, every := range period {
			if s := &l.jobs[i]; every > 0 {
				allowed := 2*every + max(every, s.every) + deadline
				stale = stale || min(now.Sub(s.read), now.Sub(l.cur.Since)) > allowed
			}
		}
	}
	if l.cur.Stale != stale {
		l.cur.Stale, l.dirty = stale, true
	}
}

// predatesRun reports whether the last answer to a job is from before the daemon stopped or hung.
func (l *loop) predatesRun(which job) bool {
	read := l.jobs[which].read

	return !read.IsZero() && read.Before(l.cur.Since)
}

// firstLine returns the first line of an error message, truncated.
func firstLine(s string) string {
	const longest = 200
	line, _, _ := strings.Cut(strings.TrimSpace(s), "\n")
	return line[:min(len(line), longest)]
}
