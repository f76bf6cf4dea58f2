package ctl

import (
	"context"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// job is a kind of query.
type job int

const (
	jobPing    job = iota // whether the daemon responds, and if not, why. Only the result of this job determines the state
	jobQuorum             // ring id, votes, quorum
	jobMembers            // runtime.members
	jobLinks              // knet per link
	jobSRP                // Totem's counters
	jobRuntime            // effective values, and the daemon's copy of the file
	jobVersion            // the version of the installed daemon
	jobLibknet            // the version of libknet, which no tool of Corosync prints
	jobLog                // the log source, from LogNow
	jobCount
)

// period is the time between two runs of a job; 0: it runs only on demand. Changes reported by Corosync do not wait for it.
var period = [jobCount]time.Duration{
	jobQuorum: 5 * time.Second, jobMembers: 5 * time.Second, jobLinks: 2 * time.Second, jobSRP: 5 * time.Second, jobRuntime: 30 * time.Second,
}

const (
	// linkShare limits the polling of links to a fiftieth of the time: 31 peers with 3 links have 800 keys, which take about 80 ms.
	linkShare = 50

	// A failed reading is repeated after retryFailed if its period is longer.
	retryFailed = 5 * time.Second

	// deadline is the maximum duration of a call. A daemon that does not respond within it is hanging.
	deadline = 3 * time.Second
)

// jobState is the schedule and the state of a job.
type jobState struct {
	every   time.Duration // the period, or longer if a reading takes long
	due     time.Time     // zero: not scheduled
	running bool
	again   bool      // requested while it was running
	slow    bool      // the running call has exceeded slowAfter, and this was handled
	started time.Time // of the running or the last call
	read    time.Time // when it last succeeded
}

type jobs [jobCount]jobState

// want schedules a job for t or earlier.
func (j *jobs) want(which job, t time.Time) {
	s := &j[which]
	if s.running {
		s.again = true
		return
	}
	if s.due.IsZero() || t.Before(s.due) {
		s.due = t
	}
}

// blocked reports whether a job has to wait: only one large reading runs at a time.
func (j *jobs) blocked(which job) bool {
	large := []job{jobLinks, jobSRP, jobRuntime}
	return slices.Contains(large, which) && slices.ContainsFunc(large, func(other job) bool { return j[other].running })
}

// slowAfter returns how long a call may take before the daemon is checked. A ping ends at its deadline, unless its
// process could not be killed.
func (l *loop) slowAfter(which job) time.Duration {
	switch {
	case which == jobPing:
		return deadline + 2*killWait
	case l.streamed(jobLinks):
		return calmSlow
	}
	return deadline / 3
}

// command returns the command of a job.
func (l *loop) command(which job) (name string, args []string) {
	switch which {
	case jobPing:
		return "corosync-cfgtool", []string{"-s"}
	case jobQuorum:
		return "corosync-quorumtool", []string{"-s", "-i"} // -i: no DNS lookup, which may hang too
	case jobMembers:
		return "corosync-cmapctl", []string{membersPrefix}
	case jobLinks:
		if len(l.linkKeys) == 0 { // -g requires keys
			return "corosync-cmapctl", []string{"-m", "stats", "stats.knet.node"}
		}
		return "corosync-cmapctl", append([]string{"-m", "stats", "-g"}, l.linkKeys...)
	case jobSRP:
		return "corosync-cmapctl", []string{"-m", "stats", "stats.srp.", "stats.schedmiss."}
	case jobRuntime:
		return "corosync-cmapctl", []string{"runtime.config.", "runtime.votequorum.", "config.", "totem.", "nodelist.", "quorum.", "system."}
	case jobLibknet:
		return libknetQuery()
	default:
		return "corosync", []string{"-v"}
	}
}

const membersPrefix = "runtime.members."

// report is a result for the loop: the answer to a job, or an event of a stream.
type report struct {
	job    job
	out    Output
	err    error
	stream stream // 0 for the answer to a job
	line   string
	log    LogSource
	ended  bool // the stream has ended

	device *deviceReading // not nil: the report is about corosync-qdevice
}

// start runs a job in a new goroutine.
func (l *loop) start(which job, now time.Time) {
	s := &l.jobs[which]
	s.running, s.again, s.slow, s.due, s.started = true, false, false, time.Time{}, now
	if which == jobLog {
		l.f.workers.Go(func() {
			at, err := l.f.cfg.LogNow()
			l.f.report(report{job: which, log: at, err: err})
		})
		return
	}
	name, args := l.command(which)
	if which == jobLinks {
		l.linksAll = len(l.linkKeys) == 0
	}
	l.f.workers.Go(func() {
		ctx, cancel := context.WithTimeout(l.ctx, deadline)
		defer cancel()
		out, err := l.f.cfg.Runner.Run(ctx, name, args...)
		l.f.report(report{job: which, out: out, err: err})
	})
}

// libknetQuery returns the command that prints the version of libknet's package: libknet1 up to Debian 12, libknet1t64 since.
func libknetQuery() (name string, args []string) {
	return "dpkg-query", []string{"--show", `--showformat=${Version}\n`, "libknet1", "libknet1t64"}
}

// Libknet returns the version of the installed libknet, or "" if it is unknown. It needs neither root nor a running daemon.
func Libknet(ctx context.Context, r Runner) string {
	name, args := libknetQuery()
	out, _ := r.Run(ctx, name, args...) // not every system has dpkg
	return corosync.ParseLibknet(out.Stdout)
}
