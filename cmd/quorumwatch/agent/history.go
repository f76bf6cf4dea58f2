package agent

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe/stats"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// historian adds points to the history once they are final, and shows the newer ones as its preview.
type historian struct {
	history   *history.History
	state     *statedir.Dir
	reports   *latestReport
	plans     func() *plan
	probes    *probes
	faults    *faultWatch
	wallClock func() time.Time // It is nil for time.Now.
	log       zerolog.Logger

	ringPast atomic.Pointer[[]history.Point] // It holds the ring's last day until the judge takes it.

	next     time.Time    // start of the next point of each path, by the wall clock
	prober   *keyedProber // the last one that recall has filled
	ring     history.Point
	ringFrom time.Time // start of the measured part of ring, by the wall clock
	losses   uint64    // last value of Corosync's counter of token losses
	counted  bool      // losses is valid
	failed   bool      // the last write failed
	written  time.Time // when it was tried

	firstHeard map[uint32]time.Time // by peer

	// The history uses the wall clock, which can be set at any time; measurements use the monotonic one. These are readings
	// of both at the same instant.
	wall, now time.Time
}

// HistoryFile is the file of the history in state_dir.
const HistoryFile = "history.db"

// historyEvery is how often it is written on a healthy cluster. During a fault, each step writes it.
const historyEvery = 5 * time.Minute

// run records the paths and the ring.
func (h *historian) run(ctx context.Context, liveness *liveness) error {
	h.readClocks()
	h.firstHeard = map[uint32]time.Time{}
	h.next = h.wall.Truncate(history.Step)
	h.write()
	h.recallRing()

	for liveness.pause(ctx, checkpointEvery) {
		h.readClocks()
		h.step()
	}

	h.readClocks()
	h.write()
	return h.history.Close()
}

func (h *historian) readClocks() {
	h.now = time.Now()
	h.wall = h.now.Round(0)
	if h.wallClock != nil {
		h.wall = h.wallClock().Round(0)
	}
}

// instant converts a time of the wall clock, as it is set now, to the monotonic clock.
func (h *historian) instant(wall time.Time) time.Time { return h.now.Add(wall.Sub(h.wall)) }

// step adds the points that have become final, and writes them when that is due.
func (h *historian) step() {
	h.history.Preview(nil)
	if rep := h.reports.Latest(); rep != nil && h.now.Sub(rep.At) < history.Step { // An old Report says nothing about now.
		h.note(rep)
	}
	h.recall()

	if away := h.wall.Sub(h.next); away.Abs() > time.Minute { // the clock was set, or the host stalled
		h.next = h.wall.Truncate(history.Step)
	}

	due := h.now.Sub(h.written) > historyEvery+history.Step || h.failed && h.now.Sub(h.written) >= stateEvery
	due = due || h.faults.active(h.now) && !h.failed
	for h.wall.Sub(h.next) >= history.Step+stats.SettledAfter {
		h.eachPath(h.next, h.history.Add)
		h.next = h.next.Add(history.Step)
		due = due || h.next.Equal(h.next.Truncate(historyEvery))
	}
	h.preview()

	if due {
		h.write()
	}
}

// preview shows the points that are not final yet.
func (h *historian) preview() {
	points := map[history.Series][]history.Point{}
	add := func(s history.Series, p history.Point) { points[s] = append(points[s], p) }

	if h.ring.Length > 0 {
		add(history.Series{}, h.ring)
	}
	for at := h.next; h.wall.Sub(at) >= time.Second; at = at.Add(history.Step) {
		h.eachPath(at, add)
	}

	h.history.Preview(points)
}

// recallRing passes the ring's last day to the judge.
func (h *historian) recallRing() {
	past, err := h.history.Points(history.Series{}, h.wall.Add(-24*time.Hour), h.wall, 2*history.Step)
	if err != nil {
		return
	}

	for i := range past {
		past[i].At = h.instant(past[i].At)
	}
	h.ringPast.Store(&past)
}

// takeRingPast returns the ring's last day before this run, once. Any goroutine may call it.
func (h *historian) takeRingPast() []history.Point {
	if past := h.ringPast.Swap(nil); past != nil {
		return *past
	}
	return nil
}

// note updates the point of the ring, and adds it when the next one begins.
func (h *historian) note(r *checker.Report) {
	wall := r.At.Round(0).Add(h.wall.Sub(h.now.Round(0)))
	if at := wall.Truncate(history.Step); !at.Equal(h.ring.At) {
		from := instants.Later(at, wall.Add(-checkpointEvery))
		if at.Equal(h.ring.At.Add(history.Step)) { // The agent has run without a pause, so the last point is complete.
			h.ring.Length, from = checker.Seconds(at.Sub(h.ringFrom)), at
		}
		if h.ring.Length > 0 {
			h.history.Add(history.Series{}, h.ring)
		}
		h.ring, h.ringFrom = history.Point{At: at}, from
	}

	p := &h.ring
	p.Length = checker.Seconds(max(wall.Sub(h.ringFrom), time.Millisecond))
	p.Token = r.Timeouts.Token
	if r.Margin.Known {
		p.WorstGap = max(p.WorstGap, checker.Seconds((1-r.Margin.Now)*float64(r.Timeouts.Token)))
		p.WorstGap = max(p.WorstGap, checker.Seconds(time.Microsecond)) // A point without a gap has an unknown margin.
	}
	if len(r.Margin.Windows) > 0 {
		p.HighestGap = max(p.HighestGap, r.Margin.Windows[0].WorstGap)
	}
	if c := &r.Corosync; c.TokenAge != nil { // otherwise Corosync's counters are unknown
		if h.counted && c.TokenLost > h.losses {
			p.TokenLosses += c.TokenLost - h.losses
		}
		h.losses, h.counted = c.TokenLost, true
	}
	if r.Quorum.Known {
		p.Quorum = max(p.Quorum, proxmox.TriOf(r.Quorum.Quorate))
	}
}

// eachPath passes on the point of each path that begins at a time of the wall clock.
func (h *historian) eachPath(at time.Time, take func(history.Series, history.Point)) {
	prober := h.probes.Latest()
	plan := h.plans()
	if prober == nil || plan == nil {
		return
	}

	rep, from := h.reports.Latest(), h.instant(at)
	to := instants.Earlier(from.Add(history.Step), h.now)
	for path, peer := range plan.owners {
		if w, trips, known := prober.Past(path, from, to, h.now); known {
			point := history.NewPath(at, w, trips)
			if rep != nil {
				periods := rep.Periods.Course(period.PathOf(rep.Node.ID, peer.node, peer.link)).Between(from, to)
				point.SetPeriods(periods)
				point.SetDown(periods, instants.Later(from, h.heardSince(rep, peer.node)), to)
			}
			take(history.Series{Peer: peer.node, Link: peer.link}, point)
		}
	}
}

// heardSince returns when this run first saw an answer from a peer, or now if it has seen none. After several nodes were
// fenced, a peer may simply boot later than this node, which is no outage of its links.
func (h *historian) heardSince(rep *checker.Report, node uint32) time.Time {
	heard := func(p checker.Path) bool { return p.Peer.ID == node && !p.LastHeard.IsZero() }
	if h.firstHeard[node].IsZero() && slices.ContainsFunc(rep.Paths, heard) {
		h.firstHeard[node] = rep.At
	}

	return cmp.Or(h.firstHeard[node], h.now)
}

// recall fills the windows of a new prober with the last hour, so that they continue after a restart.
func (h *historian) recall() {
	prober := h.probes.Latest()
	plan := h.plans()
	if prober == h.prober || plan == nil {
		return
	}
	h.prober = prober
	for path, peer := range plan.owners {
		points, err := h.history.Points(history.Series{Peer: peer.node, Link: peer.link}, h.wall.Add(-time.Hour), h.wall, time.Minute)
		if err != nil {
			h.log.Warn().Err(err).Msg("cannot read the last hour of a path from the history")
		}
		for i := range points {
			w, trips := points[i].Path()
			h.prober.Recall(path, h.instant(points[i].At), w, trips)
		}
	}
}

// write writes to the disk, and logs the first of several failures.
func (h *historian) write() {
	file := h.state.File(HistoryFile)
	h.written = h.now

	err := h.history.Write(h.wall)
	if replaced, ok := errors.AsType[*history.ReplacedError](err); ok {
		h.log.Warn().Err(err).Msg("the earlier history is lost")
		h.state.Kept(file, replaced.Kept, replaced.Reason)
		err = replaced.Write
	}

	if err != nil && !h.failed {
		h.log.Error().Err(err).Msg("cannot write the history")
	}
	h.failed = err != nil
	h.state.Wrote(file, err)
}
