package agent_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestPreflightScenarios does what preflight was asked about, after the faults of generated scenarios.
func TestPreflightScenarios(t *testing.T) {
	tier.Nightly(t)

	var mu sync.Mutex
	var all scenario.Tried
	t.Cleanup(func() {
		t.Logf("tried: %+v", all)
		if all.Yes+all.No == 0 {
			t.Error("no answer was tried")
		}
	})

	for _, seed := range tier.Series(t, 1, 2, 10) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			c := scenario.Generate(seed, 5)
			inWorld(t, c.Cluster, nil, func(w *world) {
				result, tried := scenario.PlayPreflight(w, c, 3)
				t.Logf("%v\n%s", c, strings.Join(result.Story, "\n"))
				for _, v := range result.Violations {
					t.Error(v)
				}

				mu.Lock()
				defer mu.Unlock()
				all.Yes += tried.Yes
				all.No += tried.No
			})
		})
	}
}
