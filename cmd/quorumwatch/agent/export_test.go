package agent

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Routes returns the patterns of all routes.
func Routes() []string { return slices.Concat(freeRoutes, quickRoutes, slowRoutes) }

// Admitted answers requests as if it were their turn.
func (a *Agent) Admitted() http.Handler { return a.routes() }

// Mute prevents the last bulletin of the agent, like SIGKILL.
func (a *Agent) Mute() {
	s := a.Settings()
	s.FullSize = 0
	a.planner.settings.Store(&s)
}

// Trace is the record of the paths.
func (a *Agent) Trace(ctx context.Context) *trace.Trace { return a.traces.Snapshot(ctx) }

// SetRival sets whether another agent owns the control socket.
func (a *Agent) SetRival(is bool) { a.judge.role.rival.Store(is) }

// Modelled is the cluster of the margin and the forecast.
func (a *Agent) Modelled() *model.Cluster { return a.judge.ring.margin.Model() }

// SetHold adds a function that each task calls before a piece of work, and before Config.Hold. It must be set before Run.
func (a *Agent) SetHold(hold func(task string)) {
	a.livenessChecker.hold = func(task string) {
		if hold(task); a.config.Hold != nil {
			a.config.Hold(task)
		}
	}
}

// Alive reports whether the agent would feed systemd's watchdog now.
func (a *Agent) Alive() bool {
	return alive(a.Report(), a.livenessChecker.Stuck(), time.Now().Add(-15*time.Second))
}

// unchecked returns a liveness for a task that a test runs by itself.
func unchecked() *liveness { return &liveness{} }

// Tasks returns the names of the tasks that Run starts.
func (a *Agent) Tasks() (names []string) {
	for _, t := range a.tasks {
		names = append(names, t.name)
	}
	return names
}
