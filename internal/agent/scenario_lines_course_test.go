package agent_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestLossAfterStrayPackets: a line has always lost a packet now and then, and suddenly loses many. The first message
// counts from the jump. Chance alone may put a few figures off by a factor of 1.5.
func TestLossAfterStrayPackets(t *testing.T) {
	tier.Nightly(t)

	seeds := tier.Series(t, 0, 0, 40)

	var off atomic.Int64
	t.Cleanup(func() {
		if 10*int(off.Load()) > len(seeds) {
			t.Errorf("%d of %d figures are off by more than a factor of 1.5", off.Load(), len(seeds))
		}
	})

	for _, seed := range seeds {
		rng := rand.New(rand.NewPCG(seed, 12))

		before, after := 0.001+0.001*rng.Float64(), 0.06+0.02*rng.Float64()
		calm := 10*time.Second + time.Duration(rng.Int64N(int64(20*time.Second)))

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, scenario.Cluster{Sites: []int{2, 2}, Links: 1}, func(*node) {}, func(w *world) {
				w.setWeather(seededLoss(rng, before))
				w.pass(calm)

				w.setWeather(seededLoss(rng, after))
				w.expectMessage(10*time.Second, " loses ")
				if w.t.Failed() {
					return
				}

				subject, _, _ := strings.Cut(w.Messages()[0].Text, "\n")
				share, _ := shareIn(subject, countOfFault)
				w.t.Logf("%.2f times the true %.1f %%: %s", share/after, 100*after, subject)

				if 1.5*share < after || share > 1.5*after {
					off.Add(1)
				}
			})
		})
	}
}

// TestQueueDrains: the late answers stay in the figures for ten seconds after a backup. They do not bring its fault back.
func TestQueueDrains(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, func(*node) {}, func(w *world) {
		w.setWeather(func(d direction) simnet.Link {
			if d.from != 3 {
				return simnet.Link{Delay: oneWay}
			}
			return simnet.Link{Delay: oneWay, Queue: 530 * time.Millisecond}
		})
		w.pass(30 * time.Second)
		w.setWeather(func(direction) simnet.Link { return simnet.Link{Delay: oneWay} })

		var states []checker.Safety
		for range 20 {
			states = append(states, w.Report(1).Standing.State)
			w.pass(time.Second)
		}

		if got := slices.Compact(states); !slices.Equal(got, []checker.Safety{checker.AtRisk, checker.Recovering}) {
			w.t.Errorf("the state went through %v\n%s", got, timelines(w.Report(1)))
		}
	})
}

// TestSuddenDeepQueue: a queue fills at once, until the token waits for longer than its retransmit timer. The agents must not
// call it over while it is full.
func TestSuddenDeepQueue(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 0, 2, 40) {
		rng := rand.New(rand.NewPCG(seed, 22))
		wait, bothWays := time.Duration(750+rng.IntN(600))*time.Millisecond, seed%2 == 0

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, func(*node) {}, func(w *world) {
				time.Sleep(time.Duration(rng.Int64N(int64(time.Second))))
				w.setWeather(func(d direction) simnet.Link {
					switch {
					case bothWays && (d.from == 3 || d.to == 3):
						return simnet.Link{Delay: oneWay + wait/2}
					case d.from == 3:
						return simnet.Link{Delay: oneWay + wait}
					}
					return calmWeather(d)
				})

				w.pass(5 * time.Second)

				mildest := checker.NotSafe
				w.watch(20*time.Second, func(_ string, r *checker.Report) {
					if r.Standing.Diagnosis != checker.DiagnosisChanging {
						mildest = min(mildest, r.Standing.State)
					}
				})
				sent := fmt.Sprint(w.Messages())

				// Such a queue can cost a token, so Not safe is true at times.
				if mildest < checker.AtRisk || !strings.Contains(sent, " is full") || strings.Contains(sent, " was full") {
					w.t.Errorf("%v: the state was %v; sent %s\n%s", wait, mildest, sent, timelines(w.Report(1)))
				}
			})
		})
	}
}

// TestHeavyLossIsSteady: a line that loses 11 % costs the token twice a minute. The state must not follow each new ring.
func TestHeavyLossIsSteady(t *testing.T) {
	tier.Nightly(t)

	inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, func(*node) {}, func(w *world) {
		w.setWeather(onLine(func() simnet.Link { return simnet.Link{Delay: oneWay, Loss: 0.11} }))
		w.pass(time.Minute)

		before := w.Report(1).Incidents[0].TokenLosses
		told := w.listen(3 * time.Minute)

		if w.Report(1).Incidents[0].TokenLosses == before || len(told.changes)+len(told.subjects) > 0 {
			w.t.Errorf("want lost tokens, a steady state and no more messages:\n%v\n%s", told, timelines(w.Report(1)))
		}
	})
}
