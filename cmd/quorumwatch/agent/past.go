package agent

import (
	"context"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/history/record"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/feedback"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe/trace"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// newKeeper returns the part that keeps the evidence of incidents, and the changes of the setup. The sources must be complete.
func newKeeper(c Config, s sources, out outputs, h *history.History, state *statedir.Dir) *archive.Keeper {
	setup := &setup{config: c, sources: s, kernel: sync.OnceValue(kernelRelease)}

	return archive.New(archive.Config{
		Report:   out.reports.Latest,
		Record:   out.traces.SnapshotNow,
		Points:   h.PointsUntilNow,
		Setup:    setup.read,
		Tasks:    func() []proxmox.Task { return s.pve().Tasks },
		Guests:   func() []proxmox.Guest { return s.pve().Guests },
		Standby:  s.role.standby.Load,
		Recalled: out.memoryStore.recalled,
		Earlier:  func() *trace.Trace { return out.memoryStore.earlierRecord.Swap(nil) },
		Moves:    out.memoryStore.latestMoves,
		Settings: func(r *checker.Report) feedback.Settings { return s.planner.Settings().public(r) },
		Stored:   func(at time.Time) *trace.Trace { return record.Around(c.Trace.Dir, at) },
		State:    state,
		Port:     c.Probe.Port,
		Log:      c.Log,
	})
}

// keepPast returns the task of a Keeper.
func keepPast(k *archive.Keeper) func(context.Context, *liveness) error {
	return func(ctx context.Context, liveness *liveness) error {
		k.Run(ctx, liveness.pause)
		return nil
	}
}

// setup reads the configuration and the versions of this node.
type setup struct {
	config  Config
	sources sources
	kernel  func() string

	plan     *plan // The settings are those of this plan.
	settings map[string]string
}

func (s *setup) read() month.Setup {
	status := s.sources.daemon.Status()
	versions := map[string]string{"quorumwatch": s.config.Software, "Corosync": status.Software, "libknet": status.Libknet}
	if facts := s.sources.facts.Latest(); facts != nil {
		versions["package corosync"] = facts.corosync
		versions["Linux"] = s.kernel()
	}

	if p := s.sources.planner.Latest(); p != s.plan && p.ofCluster {
		s.plan = p
		s.settings = month.Settings(p.config)
	}
	return month.Setup{Settings: s.settings, Versions: versions}
}

// kernelRelease returns the version of the running kernel, or "" if it is unknown.
func kernelRelease() string {
	text, _ := os.ReadFile("/proc/sys/kernel/osrelease")
	return strings.TrimSpace(string(text))
}
