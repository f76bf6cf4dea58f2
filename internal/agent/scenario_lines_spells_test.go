package agent_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestSpellsCloseTogether: two of the longest stalls of an announced line come within seconds, at many phases of the probes
// and of knet's pings. That pages nobody, and a cut still does.
func TestSpellsCloseTogether(t *testing.T) {
	tier.Nightly(t)

	line := slowfault.Line{Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: 1}, Links: 1, Distance: 1500 * time.Microsecond}
	healthy := func(d direction) simnet.Link { return simnet.Link{Delay: line.Usual(d.from, d.to)} }

	for _, seed := range tier.Series(t, 0, 0, 10) {
		rng := rand.New(rand.NewPCG(seed, 13))

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorldWith(t, line.Cluster, healthy, func(*node) {}, func(w *world) {
				stall := func(length, pause time.Duration) {
					shortGap{line: line, length: length, holds: true}.begin(w)
					time.Sleep(length + time.Duration(rng.Int64N(int64(time.Second))))
					w.pass(pause)
				}

				for range 8 {
					stall(300*time.Millisecond, 10*time.Second)
				}
				for range 3 {
					stall(1400*time.Millisecond, 30*time.Second)
				}
				for range 12 {
					stall(1200*time.Millisecond, 4*time.Second)
					stall(1550*time.Millisecond, 25*time.Second)
				}

				if sent := w.Messages(); len(sent) != 1 || sent[0].Critical {
					w.t.Fatalf("sent %v\n%s", sent, timelines(w.Report(1)))
				}

				w.SetNetwork([]scenario.Fault{line.Cluster.Isolate([]uint32{3})})
				w.expectMessage(2500*time.Millisecond, "lost contact with")
			})
		})
	}
}

// TestWorstGapSoFar: a gap that is far longer than the usual ones of a line is in its figure when a message about it is due.
func TestWorstGapSoFar(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	line := slowfault.Line{Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: 1}, Links: 1, Distance: oneWay}

	for _, seed := range tier.Series(t, 0, 1, 10) {
		rng := rand.New(rand.NewPCG(seed, 14))
		worst := time.Duration(550+rng.IntN(500)) * time.Millisecond

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, line.Cluster, func(*node) {}, func(w *world) {
				for range 8 {
					shortGap{line: line, length: 200 * time.Millisecond}.begin(w)
					w.pass(11 * time.Second)
				}
				w.pass(time.Duration(30+rng.IntN(30)) * time.Second)

				shortGap{line: line, length: worst}.begin(w)
				w.pass(11 * time.Second)

				open := w.Report(1).Incidents
				if len(open) != 1 || open[0].Line == nil || open[0].Line.Spells.LongestGap.Duration() < worst*9/10 {
					w.t.Errorf("after a gap of %v:\n%s", worst, timelines(w.Report(1)))
				}
			})
		})
	}
}

// TestFirstStalls: the first stalls of a spare link cost nothing, so the cluster has nothing to recover from.
func TestFirstStalls(t *testing.T) {
	tier.Nightly(t)

	playLine(t, slowfault.Generate(1121014, 5*time.Minute).Shifted(1121014), time.Minute, func(r *slowfault.Result) {
		if r.NotSafe > 0.01 {
			t.Error("want Safe for 99 % of the time")
		}
	})
}
