package agent_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestRoughJitter: long and short stalls follow each other before the survey knows the line.
func TestRoughJitter(t *testing.T) {
	tier.Long(t)

	for _, seed := range tier.Series(t, 0, 1, 20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			playLine(t, slowfault.RoughJitter(seed, 12*time.Minute), 4*time.Hour, func(*slowfault.Result) {})
		})
	}
}

// wanderingWait is the delay of a shared line, whose load rises and falls at random.
type wanderingWait struct {
	median time.Duration
	spread float64       // It is the standard deviation of the logarithm.
	memory time.Duration // The delay forgets its level in about this time.
	levels []float64
}

const wanderStep = 100 * time.Millisecond

func generateWanderingWait(rng *rand.Rand, lasts time.Duration) wanderingWait {
	w := wanderingWait{
		median: time.Duration(50*math.Pow(6, rng.Float64())) * time.Millisecond,
		spread: 0.3 + 0.4*rng.Float64(),
		memory: time.Duration(500*math.Pow(8, rng.Float64())) * time.Millisecond,
		levels: make([]float64, lasts/wanderStep+1),
	}

	kept := math.Exp(-float64(wanderStep) / float64(w.memory))
	for k := 1; k < len(w.levels); k++ {
		w.levels[k] = kept*w.levels[k-1] + math.Sqrt(1-kept*kept)*rng.NormFloat64()
	}
	return w
}

func (w wanderingWait) impair(since time.Duration, link *simnet.Link) {
	link.Delay += time.Duration(float64(w.median) * math.Exp(w.spread*w.levels[since/wanderStep]))
}

// TestWanderingWait: a wait crosses the limit of a full queue again and again. The state and the messages must not follow it.
func TestWanderingWait(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	lasts := tier.Pick(0, 6*time.Minute, 15*time.Minute)

	for _, seed := range tier.Series(t, 0, 1, 24) {
		rng := rand.New(rand.NewPCG(seed, 41))
		cluster := scenario.Cluster{Sites: []int{2, 1}, Links: 1 + rng.IntN(2)}
		wait := generateWanderingWait(rng, lasts)

		load := timedFault{until: lasts, has: func(d direction) bool { return d.from == 3 && d.link == 0 }, impair: wait.impair}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, cluster, func(*node) {}, func(w *world) {
				w.setWeather(weatherOf(time.Now(), load))

				told := w.listen(lasts)
				w.t.Logf("%d links, median %v, spread %.2f, memory %v: %d messages, %d changes\n%v",
					cluster.Links, wait.median, wait.spread, wait.memory, len(told.subjects), len(told.changes), told)

				if len(told.subjects) > 2 || len(told.changes) > 3 {
					w.t.Error("want at most one fault, with its worsening or its end")
				}
			})
		})
	}
}
