package agent_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// TestRestartRepeatsNoPage plays each countdown twice: as it is, and with the restart of an agent after the first page.
func TestRestartRepeatsNoPage(t *testing.T) {
	tier.NoRace(t)

	faults := []scenario.ActKind{
		scenario.PmxcfsStops, scenario.CorosyncStops, scenario.PmxcfsHangs, scenario.LRMBlocked, scenario.CorosyncDies, scenario.NodeCut,
	}

	for _, seed := range tier.Series(t, 1, 6, 40) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 88))
			c := scenario.HAScenario{
				Seed: seed, Cluster: scenario.Cluster{Sites: []int{3}, Links: 1}, Armed: []uint32{1, 2, 3}, Manager: 1,
				Acts: []scenario.Act{{Kind: faults[seed%6], Node: 3, After: 10 * time.Second, Lasts: 35 * time.Second}},
			}
			restart := agentRestart{
				node:  []uint32{3, 1, 3, 2}[seed/6%4],
				after: time.Duration(random.Int64N(int64(8 * time.Second))),
				lasts: time.Duration(random.Int64N(int64(2 * time.Second))),
			}

			var usual, restarted []string
			t.Run("side by side", func(t *testing.T) {
				t.Run("as it is", func(t *testing.T) { usual = pagesOf(t, c, agentRestart{}) })
				t.Run("restarted", func(t *testing.T) { restarted = pagesOf(t, c, restart) })
			})

			if len(usual) == 0 || len(restarted) > len(usual) {
				t.Errorf("%v\npages:\n%s\nwith the restart %+v:\n%s", c, strings.Join(usual, "\n"), restart, strings.Join(restarted, "\n"))
			}
		})
	}
}

// agentRestart is the restart of a node's agent, some time after the first message. The zero value is none.
type agentRestart struct {
	node         uint32
	after, lasts time.Duration
}

// pagesOf plays a scenario, and returns the subjects of its pages.
func pagesOf(t *testing.T, c scenario.HAScenario, restart agentRestart) (pages []string) {
	t.Helper()

	inHAWorld(t, c, interval, func(w *world, pve *pvesim.Cluster) {
		scenario.PlayHAActs(&restartingWorld{world: w, restart: restart}, pve, c)

		for _, m := range w.Messages() {
			if subject, _, _ := strings.Cut(m.Text, "\n"); m.Critical && !m.Resolved && !m.Clear {
				pages = append(pages, fmt.Sprintf("%s node %d: %s", m.At.Format(time.TimeOnly), m.From, subject))
			}
		}
	})

	return pages
}

// restartingWorld restarts an agent while time passes.
type restartingWorld struct {
	*world
	restart agentRestart
	stopped time.Time
}

func (w *restartingWorld) Sleep(d time.Duration) {
	w.world.Sleep(d)

	r, sent := w.restart, w.Messages()
	switch {
	case r.node == 0, len(sent) == 0, time.Since(sent[0].At) < r.after:
	case w.stopped.IsZero():
		w.StopAgent(r.node)
		w.stopped = time.Now()
	case time.Since(w.stopped) >= r.lasts:
		w.Node(r.node).Prepare = func(c *agent.Config) { c.Journal = slowJournal{c.Journal} }
		w.StartAgent(r.node)

		w.restart = agentRestart{}
	}
}

// slowJournal has its first lines later than the files are read, as journalctl does.
type slowJournal struct{ agent.Journal }

func (j slowJournal) Follow(ctx context.Context, back time.Duration, line func(logs.Event), programs ...string) error {
	time.Sleep(time.Second)

	return j.Journal.Follow(ctx, back, line, programs...)
}
