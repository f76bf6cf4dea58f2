package agent

import (
	"context"
	"errors"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/probe/stats"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// historian adds points to the history once they are final.
type historian struct {
	agent   *Agent
	next    time.Time    // start of the next point of each path
	prober  *keyedProber // the last one that recall has filled
	ring    history.Point
	losses  uint64 // last value of Corosync's counter of token losses
	counted bool   // losses is valid
	failed  bool   // the last write failed
}

// The file of the history in state_dir, and how often it is written.
const (
	historyFile  = "history.db"
	historyEvery = 5 * time.Minute
)

// keepHistory records the paths and the ring.
func (a *Agent) keepHistory(ctx context.Context) error {
	now := time.Now()
	h := historian{agent: a, next: now.Truncate(history.Step).Add(history.Step)}
	h.write(now)
	if past, err := a.history.Points(history.Series{}, now.Add(-24*time.Hour), now, 2*history.Step); err == nil {
		a.ringPast.Store(&past)
	}
	ticker := time.NewTicker(history.Step / 3)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			h.write(time.Now())
			return a.history.Close()
		case <-ticker.C:
			now = time.Now()
		}
		if rep := a.report.Load(); rep != nil {
			h.note(rep)
		}
		h.recall(now)
		if away := now.Sub(h.next); away < -time.Minute || away > time.Minute { // the clock was set, or the host stalled
			h.next = now.Truncate(history.Step)
		}
		for now.Sub(h.next) >= history.Step+stats.SettledAfter {
			h.paths(now)
			h.next = h.next.Add(history.Step)
			if h.next.Equal(h.next.Truncate(historyEvery)) {
				h.write(now)
			}
		}
	}
}

// note updates the point of the ring, and adds it when the next one begins.
func (h *historian) note(r *checker.Report) {
	if at := r.At.Round(0).Truncate(history.Step); !at.Equal(h.ring.At) {
		if h.ring.Length > 0 {
			h.agent.history.Add(history.Series{}, h.ring)
		}
		h.ring = history.Point{At: at, Length: checker.Seconds(history.Step)}
	}
	p := &h.ring
	p.Token = r.Timeouts.Token
	if r.Margin.Known {
		p.WorstGap = max(p.WorstGap, checker.Seconds((1-r.Margin.Now)*float64(r.Timeouts.Token)))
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

// paths adds a point of each path.
func (h *historian) paths(now time.Time) {
	prober, plan := h.agent.prober.Load(), h.agent.plan.Load()
	if prober == nil || plan == nil {
		return
	}
	for path, peer := range plan.owners {
		if w, trips, known := prober.Past(path, h.next, h.next.Add(history.Step), now); known {
			h.agent.history.Add(history.Series{Peer: peer.node, Link: peer.link}, history.NewPath(h.next, w, trips))
		}
	}
}

// recall fills the windows of a new prober with the last hour, so that they continue after a restart.
func (h *historian) recall(now time.Time) {
	prober, plan := h.agent.prober.Load(), h.agent.plan.Load()
	if prober == h.prober || plan == nil {
		return
	}
	h.prober = prober
	for path, peer := range plan.owners {
		points, err := h.agent.history.Points(history.Series{Peer: peer.node, Link: peer.link}, now.Add(-time.Hour), now, time.Minute)
		if err != nil {
			h.agent.log.Warn().Err(err).Msg("cannot read the last hour of a path from the history")
		}
		for i := range points {
			w, trips := points[i].Path()
			h.prober.Recall(path, points[i].At, w, trips)
		}
	}
}

// write writes to the disk, and logs the first of several failures.
func (h *historian) write(now time.Time) {
	err := h.agent.history.Write(now)
	if errors.Is(err, history.ErrReplaced) {
		h.agent.log.Warn().Err(err).Msg("the earlier history is lost")
		h.failed = false
		return
	}
	if err != nil && !h.failed {
		h.agent.log.Error().Err(err).Msg("cannot write the history")
	}
	h.failed = err != nil
}
