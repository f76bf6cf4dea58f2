package facts

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// A small buffer drops packets long before it adds enough latency to count as congestion. This file detects such buffers. A longer
// route with packet loss looks the same, so the latency counts only if it was measured at a port, or while a task loads the network.

// overflowState is the history of the wait on one path, while this node's port or task explains it.
type overflowState struct {
	waitedAt  time.Time     // When a packet last waited.
	longest   time.Duration // The longest wait so far.
	since     time.Time     // When the wait began.
	droppedAt time.Time     // When the queue last dropped a probe. It is zero until the path loses clearly more than before.
}

const (
	// A queue that has dropped nothing for dropsFor has room again.
	dropsFor = 90 * time.Second

	// A port is busy from leastPortWait on. A thousand full-size packets take only 12 ms at 1 Gbit/s.
	leastPortWait = 2 * time.Millisecond
)

// followOverflow finds out whether this node's traffic fills a queue until it drops packets.
func (p *Path) followOverflow(f *Facts, wait time.Duration) {
	m := &p.State.overflow
	if !f.Within(m.waitedAt, showsFor) {
		*m = overflowState{since: m.since}
	}

	atPort := p.State.port.follow(f.Now, p.Obs.Summary.PortWait)
	if explained := atPort || (wait >= MinQueueWait && runsTask(f)); !explained || !p.Measured() {
		return
	}

	if m.waitedAt.IsZero() && !f.Within(p.State.fullAt, 10*time.Minute) {
		// Keep the old start after recent congestion, so that its drops do not count as the normal packet loss of the path.
		m.since = f.Now
	}
	m.waitedAt, m.longest = f.Now, max(m.longest, min(wait, p.Obs.Summary.RTT.Smoothed))

	goesOn := p.overflows(f) && f.Within(p.Course.LastLost, showsFor)
	standing := atPort || QueueWait(p) > 0

	if goesOn || p.fullBeforeStart(f) || (standing && p.losesMoreThanBefore(f)) {
		m.droppedAt = f.Now
	}
}

// portLoad adds up the recent time in which the probes of a path waited in their port, less the time in which they did not.
type portLoad struct {
	surplus time.Duration
	at      time.Time
}

// follow reports whether the port is busy now, and mostly has been. A busy host delays single probes, and TCP leaves a small
// buffer empty now and then.
func (l *portLoad) follow(now time.Time, wait time.Duration) bool {
	busy, step := wait >= leastPortWait, min(now.Sub(l.at), fillsIn/2)
	if !busy {
		step = -step
	}

	l.surplus, l.at = min(max(l.surplus+step, 0), 2*fillsIn), now

	return busy && l.surplus > fillsIn
}

func runsTask(f *Facts) bool {
	_, found := newestTask(&f.In.Proxmox)

	return found
}

// overflows reports whether this node's traffic fills a queue on the path until it drops packets.
func (p *Path) overflows(f *Facts) bool { return f.Within(p.State.overflow.droppedAt, dropsFor) }

// fullFrom returns the wait from which the queue of a path is full. A small buffer lowers that.
func (p *Path) fullFrom(f *Facts, wait time.Duration) time.Duration {
	if wait < leastPortWait/2 { // Most paths have no wait, and need no search.
		return FullQueueWait(f)
	}

	if depth := p.overflowsAt(f); depth > 0 {
		return min(FullQueueWait(f), max(leastPortWait, depth/2))
	}
	return FullQueueWait(f)
}

// overflowsAt returns the latency of a small buffer that overflows on the link of a path, or 0. Chance decides which path drops
// packets first, so all paths use that figure. Nodes with traffic of their own do not adopt each other's figure, because they would
// keep the fault alive forever.
func (p *Path) overflowsAt(f *Facts) (wait time.Duration) {
	if !p.State.overflow.waitedAt.IsZero() {
		for _, o := range f.Paths {
			if o.Obs.Link == p.Obs.Link && o.overflows(f) {
				wait = max(wait, o.State.overflow.longest)
			}
		}
		return wait
	}

	for _, v := range f.Views {
		for _, q := range v.Queues {
			atFarPort := q.Own && v.Node == p.Obs.Node
			filledByTask := !q.Own && q.Task != ""

			explains := q.Link == p.Obs.Link && (atFarPort || filledByTask)
			if explains && f.Current(v) && q.Wait < FullQueueWait(f) {
				wait = max(wait, q.Wait)
			}
		}
	}
	return wait
}

// losesMoreThanBefore reports whether the path has lost clearly more since its wait began, and enough to matter. With
// several links, Corosync tolerates far more.
func (p *Path) losesMoreThanBefore(f *Facts) bool {
	const filledWithin = 3 * time.Second

	if p.Loss.Lost == 0 || (len(f.In.Cluster.Links) > 1 && p.Loss.InTenSeconds < 2*policy.LossInTenSeconds) {
		return false
	}

	for earlier := range p.Course.Losses {
		if earlier.From.Before(p.State.overflow.since.Add(-filledWithin)) {
			return p.Course.Present.Loss().Ratio() > 2*earlier.Loss().Ratio()
		}
	}

	return true
}

// MinQueueWait is the least growth of round trips, which must also double, that shows a full queue on a lossy path.
const MinQueueWait = 15 * time.Millisecond
