package agent_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestLightLossOnSeveralLinks: while 0.3 to 1.5 % loss is being counted, the state does not follow each few seconds of it.
func TestLightLossOnSeveralLinks(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 0, 2, 30) {
		rng := rand.New(rand.NewPCG(seed, 6))

		links := 2 + rng.IntN(2)
		line := slowfault.Line{
			Kind: slowfault.Steady, Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: links}, Links: []int{1, links}[seed%2],
			Loss: 0.003 * math.Pow(5, rng.Float64()), Distance: time.Duration(rng.IntN(5)) * time.Millisecond, Lasts: 3 * time.Minute,
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			playLine(t, line.Shifted(seed), time.Minute, func(r *slowfault.Result) {
				if len(r.Changes) > 3 {
					t.Error("want at most one alarm, its calm period and its end")
				}
			})
		})
	}
}

// TestQueueOfHours: a queue that grows for two hours stays a fault, although the growth of a minute is then next to nothing.
func TestQueueOfHours(t *testing.T) {
	tier.Nightly(t)

	line := slowfault.Generate(1050043, 2*time.Hour)
	line.Length /= 6

	playLine(t, line, 0, func(r *slowfault.Result) {
		if len(r.Changes) != 1 {
			t.Error("want one change of the state")
		}
	})
}

// TestBurstsAreNoLoss: three bursts that chance has brought together are not announced as loss, and then called over.
func TestBurstsAreNoLoss(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	line := slowfault.Generate(1050018, time.Hour).Shifted(1050018)
	line.Lasts = 9 * time.Minute

	playLine(t, line, 2*time.Hour, func(r *slowfault.Result) {
		if len(r.Subjects) != 1 || !strings.Contains(r.Subjects[0], "has gaps") {
			t.Error("want one message about the gaps")
		}
	})
}

// TestCreepingQueue: a queue that took minutes to build up is not taken for a longer route, although it grows by only 1 ms a minute.
func TestCreepingQueue(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	inWorld(t, scenario.Cluster{Sites: []int{1, 1}, Links: 1}, func(*node) {}, func(w *world) {
		start := time.Now()
		w.setWeather(func(direction) simnet.Link {
			return simnet.Link{Delay: oneWay + 73*time.Millisecond + time.Since(start)/120_000}
		})
		w.pass(10 * time.Minute)

		if sent := w.Messages(); len(sent) != 1 || !strings.Contains(sent[0].Text, "is full") {
			w.t.Errorf("sent %v\n%s", sent, timelines(w.Report(1)))
		}
	})
}
