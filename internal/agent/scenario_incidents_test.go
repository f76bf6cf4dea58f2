package agent_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestIncidentScenarios counts the generated scenarios that break none of the oracle's rules, until all their messages are
// resolved: all of 100 with one fault, and at least 98 % of 300 with two. The rest are faults that hide each other.
// None may make a false certain statement about quorum. Without NIGHTLY it plays a few, which must all be right.
func TestIncidentScenarios(t *testing.T) {
	tier.Long(t)

	for _, series := range []struct{ faults, scenarios, mostWrong int }{
		{2, tier.Count(t, 0, 2, 300), tier.Pick(0, 0, 6)},
		{1, tier.Count(t, 0, 1, 100), 0},
	} {
		var mu sync.Mutex
		var all scenario.Tally

		t.Run(fmt.Sprint(series.faults, " faults"), func(t *testing.T) {
			for _, c := range scenario.WithFaults(tier.Seed(t, 0), series.faults, series.scenarios, 7) {
				c.Calm = true

				t.Run(fmt.Sprint("seed ", c.Seed), func(t *testing.T) {
					inWorld(t, c.Cluster, func(*node) {}, func(w *world) {
						result := scenario.Play(w, c)
						if len(result.Violations) > 0 {
							t.Logf("wrong: %v\n%s", c, strings.Join(result.Story, "\n"))
						}

						mu.Lock()
						defer mu.Unlock()
						all.Add(result)
					})
				})
			}
		})

		t.Logf("tally with %d faults: %v", series.faults, all)
		if err := all.Err(series.mostWrong); err != nil {
			t.Error(err)
		}
	}
}
