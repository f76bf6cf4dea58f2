package agent

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
)

// stateEvery is how often state_dir is tried, and how soon a failed write is repeated.
const stateEvery = 30 * time.Second

// storage looks after state_dir.
type storage struct {
	dir     *statedir.Dir
	role    *role
	folders []string // A killed agent may have left incomplete files in them.
}

// run removes what a killed agent left, and finds a full or read-only disk before a file needs it.
func (s *storage) run(ctx context.Context, liveness *liveness) error {
	for _, folder := range s.folders {
		if folder != "" {
			statedir.Sweep(folder)
		}
	}

	for {
		s.dir.Check()
		if !liveness.pause(ctx, stateEvery) {
			return nil
		}
	}
}

// self returns what is wrong with the agent's own tasks and files. It never blocks.
func self(tasks *livenessChecker, files *storage) checker.Self {
	self := checker.Self{Stuck: tasks.Stuck()}

	status := files.dir.Status()
	for _, f := range status.Aside {
		self.SetAside = append(self.SetAside, checker.FileFault{File: f.File, Reason: f.Reason, Kept: f.Kept})
	}

	if files.role.standby.Load() { // The other agent has the files, and holds the lock of the history.
		return self
	}
	for _, f := range status.Failed {
		self.Unwritable = append(self.Unwritable, checker.FileFault{File: f.File, Reason: f.Reason})
	}
	return self
}

// selfMetrics returns the metrics of the agent's own tasks and files. They do not come from the Report, because the judge
// may be the task that is stuck.
func selfMetrics(tasks *livenessChecker, files *storage) []prometheus.Collector {
	gauge := func(name, help string, value func(checker.Self) int) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 {
			return float64(value(self(tasks, files)))
		})
	}

	return []prometheus.Collector{
		gauge("quorumwatch_tasks_stuck", "Tasks of the agent that are stuck.",
			func(s checker.Self) int { return len(s.Stuck) }),
		gauge("quorumwatch_state_write_failing", "1 if state_dir, or a file in it, cannot be written.",
			func(s checker.Self) int { return min(len(s.Unwritable), 1) }),
		gauge("quorumwatch_state_files_set_aside", "Stored files that could not be used, and were renamed in the last day.",
			func(s checker.Self) int { return len(s.SetAside) }),
	}
}
