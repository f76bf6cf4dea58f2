package scenario_test

import (
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// TestCaps: no series passes by excusing the results, or by hedging about the fences.
func TestCaps(t *testing.T) {
	for excused, fails := range map[int]bool{0: false, 15: false, 26: true} {
		drills := scenario.Tally{Compared: scenario.Compared{Results: 100 - excused, Limited: excused}}
		resets := scenario.HAResult{Resets: 100, Hedged: excused}

		if (drills.Err(0) != nil) != fails || (resets.HedgesErr() != nil) != fails {
			t.Errorf("%d of 100: %v; %v", excused, drills.Err(0), resets.HedgesErr())
		}
	}
}
