package agent_test

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestScenarios plays the known scenarios of faults on simulated daemons; package scenario has the rules that the agents must
// keep. The gate leaves out those with packet loss, which take longest. TestIncidentScenarios has the generated ones.
func TestScenarios(t *testing.T) {
	tier.NoRace(t)

	all := scenario.Known()
	known := tier.Pick(t, all[:1], slices.DeleteFunc(slices.Clone(all), scenario.Scenario.HasLoss), all)

	var mu sync.Mutex
	var tally scenario.Tally

	playNamed(t, known, scenario.Scenario.String, func(t *testing.T, c scenario.Scenario, done func(scenario.Result)) {
		inWorld(t, c.Cluster, nil, func(w *world) {
			result := scenario.Play(w, c)
			t.Log(strings.Join(result.Story, "\n"))
			done(result)

			mu.Lock()
			defer mu.Unlock()
			tally.Add(result)
		})
	})

	t.Logf("compared: %+v", tally.Checked)
	if err := tally.Checked.Err(); err != nil && tally.Runs >= len(known) {
		t.Error(err)
	}
}

// playNamed plays named cases side by side, and reports their violations.
func playNamed[C any](t *testing.T, cases []C, name func(C) string, play func(*testing.T, C, func(scenario.Result))) {
	t.Run("named", func(t *testing.T) {
		for _, c := range cases {
			t.Run(name(c), func(t *testing.T) {
				play(t, c, func(r scenario.Result) {
					for _, v := range r.Violations {
						t.Error(v)
					}
				})
			})
		}
	})
}
