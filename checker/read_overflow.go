package checker

import (
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// A small buffer drops packets long before they wait for fullFrom. This file finds such queues. A longer route that loses
// packets looks the same, so the wait counts only if a port has measured it, or while a task loads the network.

// overflowState is the history of the wait on one path, while this node's port or task explains it.
type overflowState struct {
	waitedAt  time.Time     // When a packet last waited.
	longest   time.Duration // The longest wait so far.
	usualRuns float64       // The path lost that many runs of probes a minute before the wait.
	droppedAt time.Time     // When the queue last dropped a probe. It is zero until the path loses clearly more than before.
}

const (
	// A queue that has dropped nothing for dropsFor has room again.
	dropsFor = 90 * time.Second

	// A port is busy from leastPortWait on. A thousand full-size packets take only 12 ms at 1 Gbit/s.
	leastPortWait = 2 * time.Millisecond
)

// followOverflow finds out whether this node's traffic fills a queue until it drops packets.
func (p *path) followOverflow(f *facts, wait time.Duration) {
	m := &p.state.overflow
	if !f.within(m.waitedAt, showsFor) {
		*m = overflowState{usualRuns: m.usualRuns}
	}

	atPort := p.state.port.follow(f.now, p.obs.Summary.PortWait)
	if explained := atPort || wait >= leastQueue && runsTask(f); !explained || !p.measured() {
		return
	}

	if m.waitedAt.IsZero() && !f.within(p.state.fullAt, 10*time.Minute) { // The drops of the last queue must not count as usual.
		m.usualRuns = max(p.earlierRuns(f, p.minute), p.earlierRuns(f, p.clean(&f.instant, 10*time.Minute)))
	}
	m.waitedAt, m.longest = f.now, max(m.longest, min(wait, p.obs.Summary.RTT.Smoothed))

	goesOn := p.overflows(f) && (p.lostLately() || p.lossAtPeer(f) > 0)
	standing := atPort || queueing(p) > 0

	if goesOn || p.fullBeforeStart(f) || standing && p.losesMoreThanBefore(f) {
		m.droppedAt = f.now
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

func runsTask(f *facts) bool {
	_, found := newestTask(&f.in.Proxmox)

	return found
}

// overflows reports whether this node's traffic fills a queue on the path until it drops packets.
func (p *path) overflows(f *facts) bool { return f.within(p.state.overflow.droppedAt, dropsFor) }

// fullFrom returns the wait from which the queue of a path is full. A small buffer lowers that.
func (p *path) fullFrom(f *facts, wait time.Duration) time.Duration {
	if wait < leastPortWait/2 { // Most paths have no wait, and need no search.
		return fullFrom(f)
	}

	if depth := p.overflowsAt(f); depth > 0 {
		return min(fullFrom(f), max(leastPortWait, depth/2))
	}
	return fullFrom(f)
}

// overflowsAt returns the wait of a small buffer that overflows on the link of a path, or 0. Chance decides which path drops
// packets first, so all follow that one. Nodes with traffic of their own do not follow each other, because that would never end.
func (p *path) overflowsAt(f *facts) (wait time.Duration) {
	if !p.state.overflow.waitedAt.IsZero() {
		for _, o := range f.paths {
			if o.obs.Link == p.obs.Link && o.overflows(f) {
				wait = max(wait, o.state.overflow.longest)
			}
		}
		return wait
	}

	for _, v := range f.views {
		for _, q := range v.Queues {
			atFarPort := q.Own && v.Node == p.obs.Node
			filledByTask := !q.Own && q.Task != ""

			explains := q.Link == p.obs.Link && (atFarPort || filledByTask)
			if explains && f.current(v) && q.Wait < fullFrom(f) {
				wait = max(wait, q.Wait)
			}
		}
	}
	return wait
}

// losesMoreThanBefore reports whether the path has lost clearly more since its wait began, and enough to matter. With
// several links, Corosync tolerates far more.
func (p *path) losesMoreThanBefore(f *facts) bool {
	const leastRuns, deviations = 4, 3

	if p.ten == nil {
		return false
	}

	_, ours := scattered(p.ten, &f.timing)
	theirs := p.lossAtPeer(f)
	if share := max(ours, policy.RoundTrips(theirs)); share == 0 || len(f.in.Cluster.Links) > 1 && share < 2*policy.LossInTenSeconds {
		return false
	}

	usual := p.state.overflow.usualRuns
	runs := max(float64(shortRuns(p.minute)), float64(shortRuns(p.ten))+theirs*float64(10*time.Second/p.interval))

	return runs >= leastRuns+2*usual+deviations*math.Sqrt(usual)
}

// lossAtPeer returns the share of its probes that the agent at the other end has lately lost, or 0 after an outage. A full port
// can drop the answers to them, and let the probes of this node pass.
func (p *path) lossAtPeer(f *facts) float64 {
	k := slices.IndexFunc(f.views, func(v *PeerView) bool { return v.Node == p.obs.Node && f.current(v) })
	if k < 0 {
		return 0
	}

	for _, theirs := range f.views[k].Paths {
		if theirs.Node == f.local.ID && theirs.Link == p.obs.Link && withoutOutage(f, &theirs) {
			return theirs.LossRatio
		}
	}
	return 0
}

// earlierRuns returns how many short runs of lost probes a window has in a minute. It leaves out the last seconds, in which the
// queue has filled. The window may be nil.
func (p *path) earlierRuns(f *facts, w *stats.Window) float64 {
	const filledWithin = 2 * time.Second

	if w == nil || w.Covered <= 0 {
		return 0
	}

	newest := stream{losses: p.state.lost.recent}.lostSince(f.now.Add(-filledWithin))

	return max(0, float64(shortRuns(w))-float64(newest)) / w.Covered.Minutes()
}

// withoutOutage reports whether a peer's path carries probes, and has lately lost them only in short runs.
func withoutOutage(f *facts, p *mesh.Path) bool {
	carries := p.State == mesh.Up || p.State == mesh.Degraded

	return carries && p.WorstGap < outageRun*f.paths[0].interval
}

// lostSince returns the number of probes that were found lost from a time on.
func (s stream) lostSince(from time.Time) (lost uint64) {
	for _, l := range s.losses {
		if !l.At.Before(from) {
			lost += l.Packets
		}
	}
	return lost
}
