package onset_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/base/onset"
)

// TestNoSpare: after ten minutes the verdict follows the true loss, and chance does not condemn a usable link before.
func TestNoSpare(t *testing.T) {
	const packetsPerSurvey = 1200

	for loss, want := range map[float64]bool{0.007: false, 0.013: true} {
		for seed := range uint64(100) {
			rng := rand.New(rand.NewPCG(seed, 1))

			var lost, sent uint64
			verdict := false
			for over := onset.Steady; over <= 10*time.Minute; over += onset.Steady {
				for range packetsPerSurvey {
					if sent++; rng.Float64() < loss {
						lost++
					}
				}
				verdict = onset.NoSpare(lost, sent, over, onset.FailingLoss, verdict)
				if verdict && !want {
					t.Errorf("seed %d: no spare for %d of %d", seed, lost, sent)
				}
			}

			if verdict != want {
				t.Errorf("seed %d: %v for %d of %d", seed, verdict, lost, sent)
			}
		}
	}
}

// TestNoSpareStays: loss that drifts a little below the limit over hours does not change the verdict.
func TestNoSpareStays(t *testing.T) {
	for _, before := range []bool{false, true} {
		if got := onset.NoSpare(1000, 144_000, time.Hour, onset.FailingLoss, before); got != before {
			t.Errorf("it was %v, and is %v", before, got)
		}
	}
}

// TestRaisedLimit: a limit that is one point above the loss takes the verdict back.
func TestRaisedLimit(t *testing.T) {
	for percent := uint64(1); percent < 8; percent++ {
		if onset.NoSpare(percent*1440, 144_000, time.Hour, float64(percent+1)/100, true) {
			t.Errorf("%d %% is still too much", percent)
		}
	}
}
