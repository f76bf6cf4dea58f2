package agent_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestFirstFigure: loss begins on the only link, sometimes in one direction or just after the agents' start. Its message is the
// only one, so its count must be within a factor of 1.5. Chance may put one in ten beyond that.
func TestFirstFigure(t *testing.T) {
	tier.Nightly(t)

	seeds := tier.Series(t, 0, 0, 60)

	var off atomic.Int64
	t.Cleanup(func() {
		if 10*int(off.Load()) > len(seeds) {
			t.Errorf("%d of %d figures are off by more than a factor of 1.5", off.Load(), len(seeds))
		}
	})

	for _, seed := range seeds {
		rng := rand.New(rand.NewPCG(seed, 35))

		cluster := scenario.Cluster{Sites: [][]int{{2, 1}, {2, 2}, {2, 3}}[seed%3], Links: 1}
		loss := 0.015 + 0.065*rng.Float64()
		calm := time.Duration(rng.Int64N(int64(15 * time.Second)))

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, cluster, func(*node) {}, func(w *world) {
				w.pass(calm)
				lossy := seededLoss(rng, loss)
				w.setWeather(func(d direction) simnet.Link {
					if soundWayBack := seed%4 == 0; soundWayBack && d.from > d.to {
						return calmWeather(d)
					}
					return lossy(d)
				})

				began := time.Now()
				for len(w.Messages()) == 0 {
					if w.pass(time.Second); time.Since(began) > 5*time.Minute {
						w.t.Fatal("want a message")
					}
				}

				first := w.Messages()[0]
				subject, _, _ := strings.Cut(first.Text, "\n")
				share, _ := shareIn(subject, countOfFault)
				w.t.Logf("%.2f times the true %.1f %%, after %.1f s: %s", share/loss, 100*loss, first.At.Sub(began).Seconds(), subject)

				if 1.5*share < loss || share > 1.5*loss {
					off.Add(1)
				}
			})
		})
	}
}

// seededLoss returns the weather of a line that loses a share of its packets. The simulated network would lose the same packets
// for each seed.
func seededLoss(seeds *rand.Rand, share float64) func(direction) simnet.Link {
	var drawing sync.Mutex
	rng := rand.New(rand.NewPCG(seeds.Uint64(), 0))

	return onLine(func() simnet.Link {
		drawing.Lock()
		defer drawing.Unlock()

		if rng.Float64() < share {
			return simnet.Link{Delay: oneWay, Loss: 1}
		}
		return simnet.Link{Delay: oneWay}
	})
}
