package agent_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// TestHAScenarios plays faults and normal work on a simulated Proxmox VE; scenario.PlayHA has the rules. The night adds each
// kind of them once, and a full run three times. NIGHTLY=17 SEEDS=1 with -v tells the story of one.
func TestHAScenarios(t *testing.T) {
	tier.NoRace(t)

	known := scenario.KnownHA()
	scenarios := tier.Pick(t, known[:1], known, known)
	names := make([]string, len(scenarios))
	for k, c := range scenarios {
		names[k] = string(c.Acts[0].Kind)
	}
	for _, seed := range tier.Series(t, 0, 0, 63) {
		scenarios, names = append(scenarios, scenario.GenerateHA(seed)), append(names, fmt.Sprint("seed ", seed))
	}

	var mu sync.Mutex
	var total scenario.HAResult
	played := 0
	t.Cleanup(func() {
		t.Log(total)
		if played == len(scenarios) && !tier.IsQuick(t) && min(total.Resets, total.Deadlines, total.Normal) == 0 {
			t.Error("no reset, no repair at a deadline or no normal work was compared")
		}
		if err := total.HedgesErr(); err != nil && played == len(scenarios) && !tier.IsQuick(t) {
			t.Error(err)
		}
	})

	for k, c := range scenarios {
		t.Run(names[k], func(t *testing.T) {
			inHAWorld(t, c, interval, func(w *world, pve *pvesim.Cluster) {
				result := scenario.PlayHA(w, pve, c)
				t.Logf("%v\n%s", c, strings.Join(result.Story, "\n"))
				for _, v := range result.Violations {
					t.Error(v)
				}

				mu.Lock()
				defer mu.Unlock()
				total.Add(result)
				played++
			})
		})
	}
}

// inHAWorld runs body with the healthy cluster of a scenario.
func inHAWorld(t *testing.T, c scenario.HAScenario, probeEvery time.Duration, body func(*world, *pvesim.Cluster)) {
	t.Helper()

	prepare := func(n *simulation.Node) { n.Config.Settings.Interval = probeEvery }
	inProxmoxWorld(t, c.Cluster, c.PVE, prepare, func(w *world) { body(w, w.Proxmox) })
}
