package incident

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/forecast"
)

// TestShortGapAfterLongOne: the incident of a line outlives a long gap. Once that is over, its next short gap pages nobody.
func TestShortGapAfterLongOne(t *testing.T) {
	line := &Line{Cause: Loss, Spells: Spells{Count: 10}, TokenLoss: &forecast.Rate{}}

	for pause, want := range map[time.Duration]bool{5 * time.Second: false, time.Minute: true} {
		now := time.Unix(2e9, 0)
		i := Incident{Cause: Loss, Place: Place{Side: []uint32{3}}, Steady: true, Line: line}
		i.cut.add(now, 2*time.Second)

		now = now.Add(pause)
		i.renewBy(&Evidence{Now: now}, line)
		i.cut.add(now, 500*time.Millisecond)

		if got := i.passes(&Evidence{Now: now, GapPasses: MostGap}); got != want {
			t.Errorf("%v after a long gap, a short one passes: %v", pause, got)
		}
	}
}
