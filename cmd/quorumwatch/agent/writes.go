package agent

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/risk/writes"
)

// writeWatch finds the links that are too bad for HA. It is a task of its own, because a loss analysis can take longer
// than its answer may.
type writeWatch struct {
	cluster func() *model.Cluster
	traces  *traces
	hurry   signal
	newest  atomic.Pointer[writes.Answer]

	follower writes.Follower
	asked    time.Time // Only the judge uses it.
}

const writesEvery = 2 * time.Second

// follow asks for an answer while HA is armed and the cluster has a fault. The judge calls it in each step.
func (w *writeWatch) follow(now time.Time, rep *checker.Report) {
	if rep.HA == nil || len(rep.Incidents)+len(rep.Noted) == 0 || now.Sub(w.asked) < writesEvery {
		return
	}

	if slices.ContainsFunc(rep.HA.Nodes, func(n checker.HANode) bool { return n.Armed == checker.Yes }) {
		w.asked = now
		w.hurry.raise()
	}
}

func (w *writeWatch) run(ctx context.Context, liveness *liveness) error {
	for {
		liveness.idle()
		select {
		case <-ctx.Done():
			return nil
		case <-w.hurry:
		}

		liveness.busy()
		if cluster := w.cluster(); cluster != nil {
			w.step(ctx, cluster)
		}
	}
}

func (w *writeWatch) step(ctx context.Context, cluster *model.Cluster) {
	if source, ok := w.traces.Source(ctx, cluster); ok {
		w.newest.Store(w.follower.Step(time.Now(), *cluster, source))
	}
}
