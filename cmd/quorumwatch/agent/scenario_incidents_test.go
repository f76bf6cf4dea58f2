package agent_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestIncidentScenarios plays generated scenarios until all their messages are resolved. One in a hundred with one fault may break
// a rule of the oracle, and two in a hundred with two faults, which can hide each other. None may make a false certain
// statement about quorum. `NIGHTLY=17 SEEDS=1 go test -v -run TestIncidentScenarios` plays the first ones from a seed.
func TestIncidentScenarios(t *testing.T) {
	tier.Nightly(t)

	test, first := t, tier.NewSeed(t, 0)
	for _, series := range []struct {
		faults, scenarios, mostNodes int
		wrong                        float64
	}{
		{2, tier.Count(t, 0, 0, 20), 7, 0.02},
		{1, tier.Count(t, 0, 0, 8), 7, 0.01},
		{2, tier.Count(t, 0, 0, 2), 12, 0.02},
	} {
		var mu sync.Mutex
		var all scenario.Tally

		t.Run(fmt.Sprint(series.faults, " faults on up to ", series.mostNodes, " nodes"), func(t *testing.T) {
			for _, c := range scenario.WithFaults(first, series.faults, series.scenarios, series.mostNodes) {
				c.Calm = true

				t.Run(fmt.Sprint("seed ", c.Seed), func(t *testing.T) {
					inWorld(t, c.Cluster, nil, func(w *world) {
						result := scenario.Play(w, c)
						if len(result.Violations) > 0 {
							test.Logf("wrong: %v\n%s", c, strings.Join(result.Story, "\n")) // The log of a subtest that passes is not shown.
						}
						if len(result.Violations) > 0 && tier.OnNewSeeds() {
							t.Fail()
						}

						mu.Lock()
						defer mu.Unlock()
						all.Add(result)
					})
				})
			}
		})

		t.Logf("tally with %d faults: %v", series.faults, all)
		if err := all.Err(tier.MostMisses(all.Runs, series.wrong)); err != nil {
			t.Error(err)
		}
	}
}
