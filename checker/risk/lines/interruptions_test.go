package lines

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestSeriesLastsForMonths gives a line interruptions at random, at a rate that never changes. A few that come close together
// must not pass for a new series, because its cost would seem several times higher.
func TestSeriesLastsForMonths(t *testing.T) {
	const slot, count = 50 * time.Millisecond, 100_000

	rng := rand.New(rand.NewPCG(tier.Seed(t, 1), 0))

	for _, every := range []time.Duration{30 * time.Second, time.Minute, 3 * time.Minute, 10 * time.Minute} {
		s, newSeries := interruptions{slot: slot}, 0

		for range count {
			s.now += 1 + int(rng.ExpFloat64()*float64(every/slot))
			s.all = append(s.all, &interruption{from: s.now})

			begin := s.seriesBegin()
			if begin > 0 {
				newSeries++
			}
			s.all = s.all[max(begin, len(s.all)-maxInterruptions):]
		}

		if newSeries > 1 {
			t.Errorf("a spell every %v: %d new series in %d days", every, newSeries, count*every/(24*time.Hour))
		}
	}
}

// TestSeriesAfterRareInterruptions: a line that had an interruption every two hours now has one every minute.
func TestSeriesAfterRareInterruptions(t *testing.T) {
	s := interruptions{slot: time.Minute}
	for _, minute := range []int{0, 120, 240, 300, 301, 302, 303, 304, 305} {
		s.all = append(s.all, &interruption{from: minute})
	}

	if begin := s.seriesBegin(); begin != 3 {
		t.Errorf("the series begins with spell %d, want 3", begin)
	}
}
