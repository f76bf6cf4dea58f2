package facts

import (
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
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
func (p *Path) followOverflow(f *Facts, wait time.Duration) {
	m := &p.State.overflow
	if !f.Within(m.waitedAt, showsFor) {
		*m = overflowState{usualRuns: m.usualRuns}
	}

	atPort := p.State.port.follow(f.Now, p.Obs.Summary.PortWait)
	if explained := atPort || wait >= MinQueueWait && runsTask(f); !explained || !p.Measured() {
		return
	}

	if m.waitedAt.IsZero() && !f.Within(p.State.fullAt, 10*time.Minute) { // The drops of the last queue must not count as usual.
		m.usualRuns = max(p.earlierRuns(f, p.Minute), p.earlierRuns(f, p.Clean(&f.Instant, 10*time.Minute)))
	}
	m.waitedAt, m.longest = f.Now, max(m.longest, min(wait, p.Obs.Summary.RTT.Smoothed))

	goesOn := p.overflows(f) && (p.LostLately() || p.lossAtPeer(f) > 0)
	standing := atPort || QueueWait(p) > 0

	if goesOn || p.fullBeforeStart(f) || standing && p.losesMoreThanBefore(f) {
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

// overflowsAt returns the wait of a small buffer that overflows on the link of a path, or 0. Chance decides which path drops
// packets first, so all follow that one. Nodes with traffic of their own do not follow each other, because that would never end.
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
	const leastRuns, deviations = 4, 3

	if p.Ten == nil {
		return false
	}

	_, ours := ScatteredLoss(p.Ten, &f.Timing)
	theirs := p.lossAtPeer(f)
	if share := max(ours, policy.RoundTrips(theirs)); share == 0 || len(f.In.Cluster.Links) > 1 && share < 2*policy.LossInTenSeconds {
		return false
	}

	usual := p.State.overflow.usualRuns
	runs := max(float64(shortRuns(p.Minute)), float64(shortRuns(p.Ten))+theirs*float64(10*time.Second/p.Interval))

	return runs >= leastRuns+2*usual+deviations*math.Sqrt(usual)
}

// lossAtPeer returns the share of its probes that the agent at the other end has lately lost, or 0 after an outage. A full port
// can drop the answers to them, and let the probes of this node pass.
func (p *Path) lossAtPeer(f *Facts) float64 {
	k := slices.IndexFunc(f.Views, func(v *checker.PeerView) bool { return v.Node == p.Obs.Node && f.Current(v) })
	if k < 0 {
		return 0
	}

	for _, theirs := range f.Views[k].Paths {
		if theirs.Node == f.Local.ID && theirs.Link == p.Obs.Link && withoutOutage(f, &theirs) {
			return theirs.LossRatio
		}
	}
	return 0
}

// earlierRuns returns how many short runs of lost probes a window has in a minute. It leaves out the last seconds, in which the
// queue has filled. The window may be nil.
func (p *Path) earlierRuns(f *Facts, w *stats.Window) float64 {
	const filledWithin = 2 * time.Second

	if w == nil || w.Covered <= 0 {
		return 0
	}

	newest := Stream{Losses: p.State.Lost.Recent}.LostSince(f.Now.Add(-filledWithin))

	return max(0, float64(shortRuns(w))-float64(newest)) / w.Covered.Minutes()
}

// withoutOutage reports whether a peer's path carries probes, and has lately lost them only in short runs.
func withoutOutage(f *Facts, p *mesh.Path) bool {
	carries := p.State == mesh.Up || p.State == mesh.Degraded

	return carries && p.WorstGap < OutageRun*f.Paths[0].Interval
}

// LostSince returns the number of probes that were found lost from a time on.
func (s Stream) LostSince(from time.Time) (lost uint64) {
	for _, l := range s.Losses {
		if !l.At.Before(from) {
			lost += l.Packets
		}
	}
	return lost
}

// A Stream is the probes that one agent sends on one path.
type Stream struct {
	Path     incident.Path
	Sender   uint32
	Interval time.Duration
	Until    time.Time // Its losses are known up to then.

	LosingSince time.Time // It is zero if the stream has lost nothing.
	Losses      []onset.Loss

	Forward, Backward uint64 // So many probes are known to be lost in each direction.
}

// MinQueueWait is the least growth of round trips, which must also double, that shows a full queue on a lossy path.
const MinQueueWait = 15 * time.Millisecond
