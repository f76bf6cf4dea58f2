//go:build linux

package lab

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// Quality describes how reliable a run was: whether the rules were the only cause of faults.
type Quality struct {
	Since   time.Time
	Stalls  []Line        // "not scheduled" and "Process pause" of daemons that were not paused
	Late    []Late        // delays of the hub of at least LateLimit in this period
	Worst   time.Duration // the longest of them
	Packets Lateness      // of packets in this period
	Ticks   Lateness      // of the hub's wake-ups in this period
	Starved []Late        // delays of ordinary processes of a node, such as its agent
	Load    string        // the machine's load averages at the end
	Doubts  []string      // reasons why the run is doubtful
}

// Doubtful reports whether the machine itself may have caused faults.
func (q Quality) Doubtful() bool { return len(q.Doubts) > 0 }

// mark is the start of the period that Quality covers.
type mark struct {
	at    time.Time
	stats HubStats
}

// Limits above which a run is doubtful. On a quiet machine the hub's delays are far below them (see the package's
// tests).
const (
	doubtPacket = 20 * time.Millisecond // such a delay of a packet is a fault that no rule caused
	doubtP99    = 2 * time.Millisecond
	doubtTick   = 50 * time.Millisecond  // the hub did not run at all
	doubtCanary = 100 * time.Millisecond // two probe intervals: an agent that did not run reports a network fault
	pauseSlack  = 20 * time.Second       // log messages about a pause follow it within this time
	loadAvgFile = "/proc/loadavg"
)

// String returns the quality as one line of text.
func (q Quality) String() string {
	verdict := "sound"
	if q.Doubtful() {
		verdict = "DOUBTFUL: " + strings.Join(q.Doubts, "; ")
	}
	return fmt.Sprintf("hub late by p50 %v p99 %v max %v over %d packets (wake-ups: p99 %v max %v), "+
		"stalls of corosync: %d, of others: %d up to %v, load %s: %s",
		q.Packets.Quantile(0.5), q.Packets.Quantile(0.99), q.Packets.Quantile(1), q.Packets.Count(),
		q.Ticks.Quantile(0.99), q.Ticks.Quantile(1), len(q.Stalls), len(q.Starved), q.starved(), q.Load, verdict)
}

// MarkQuality restarts the period that Quality covers. Start calls it after starting Corosync. Call it again after
// WaitFormed to exclude the start.
func (l *Lab) MarkQuality() {
	m := &mark{at: time.Now()}
	if s, err := l.hub.Stats(); err == nil {
		m.stats = s
	}
	l.since.Store(m)
}

// Quality evaluates the period since MarkQuality.
func (l *Lab) Quality() Quality {
	m := l.since.Load()
	if m == nil {
		m = &mark{at: l.record.Started}
	}
	q := Quality{Since: m.at, Load: loadAverage()}
	stats, err := l.hub.Stats()
	if err != nil {
		q.doubt("the hub does not respond: %v", err)
	}
	q.Packets, q.Ticks = stats.Packets.Since(m.stats.Packets), stats.Ticks.Since(m.stats.Ticks)
	for _, late := range stats.Late {
		if late.At >= m.stats.Now {
			q.Late = append(q.Late, late)
			q.Worst = max(q.Worst, late.By)
		}
	}
	for _, n := range l.nodes {
		q.Stalls = append(q.Stalls, n.stalls(m.at)...)
		q.Starved = append(q.Starved, n.starvedSince(l.hub.Instant(m.at))...)
	}
	q.judge(stats, m.stats)
	return q
}

// stalls returns the log messages of a node about missing CPU time for Corosync.
func (n *Node) stalls(since time.Time) []Line {
	var stalls []Line
	for _, line := range n.log.Since(since) {
		if (line.Event == logs.NotScheduled || line.Event == logs.ProcessPause) && !n.daemon.pausedNear(line.At, pauseSlack) {
			stalls = append(stalls, line)
		}
	}
	return stalls
}

func (q *Quality) judge(now, before HubStats) {
	if !now.Realtime {
		q.doubt("the hub does not run in real time")
	}
	if q.Worst > doubtTick {
		q.doubt("the hub did not run for %v", q.Worst)
	} else if q.Worst > doubtPacket {
		q.doubt("the hub was late by %v", q.Worst)
	}
	if q.Packets.Quantile(0.99) > doubtP99 {
		q.doubt("one packet in a hundred was late by more than %v", doubtP99)
	}
	if n := now.Overrun - before.Overrun; n > 0 {
		q.doubt("the hub itself lost %d packets", n)
	}
	if by := q.starved(); by >= doubtCanary {
		q.doubt("processes of a node did not run for %v", by)
	}
	if len(q.Stalls) > 0 {
		q.doubt("corosync was not scheduled %d times, first: %v", len(q.Stalls), q.Stalls[0])
	}
}

// starved returns the longest time for which processes of a node did not run.
func (q *Quality) starved() time.Duration {
	var worst time.Duration
	for _, l := range q.Starved {
		worst = max(worst, l.By)
	}
	return worst
}

func (q *Quality) doubt(format string, args ...any) {
	q.Doubts = append(q.Doubts, fmt.Sprintf(format, args...))
}

func loadAverage() string {
	b, err := os.ReadFile(loadAvgFile)
	if err != nil {
		return "unknown"
	}
	fields := strings.Fields(string(b))
	return strings.Join(fields[:min(3, len(fields))], " ")
}
