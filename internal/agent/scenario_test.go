package agent_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestScenarios plays generated scenarios of faults on simulated daemons; package scenario has the rules that the agents must
// keep. With NIGHTLY it plays 300 seeds, from that one. NIGHTLY=17 SEEDS=1 with -v tells the story of one.
func TestScenarios(t *testing.T) {
	tier.NoRace(t)

	known := tier.Sample(1, scenario.Known())

	var mu sync.Mutex
	var checked scenario.Checked
	var splits bool // The first known scenario was played. A single seed need not cut anything.
	t.Cleanup(func() {
		t.Logf("compared: %+v", checked)
		if err := checked.Err(); err != nil && splits {
			t.Error(err)
		}
	})

	play := func(name string, c scenario.Scenario) {
		t.Run(name, func(t *testing.T) {
			inWorld(t, c.Cluster, func(*node) {}, func(w *world) {
				result := scenario.Play(w, c)
				t.Logf("%v\n%s", c, strings.Join(result.Story, "\n"))
				for _, v := range result.Violations {
					t.Error(v)
				}

				mu.Lock()
				defer mu.Unlock()
				checked.Add(result.Checked)
				splits = splits || name == "known 0"
			})
		})
	}

	for i, c := range known {
		play(fmt.Sprint("known ", i), c)
	}
	for _, seed := range tier.Series(t, 1, 2, 300) {
		play(fmt.Sprint("seed ", seed), scenario.Generate(seed, tier.Pick(6, 6, 12)))
	}
}
