package lines_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestLossNearLimit: within an hour, loss that costs twice what the policy asks of an estimate is found to hurt, and loss
// that costs one token in two weeks is not.
func TestLossNearLimit(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 2, 10) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()

			rng := rand.New(rand.NewPCG(seed, 2))
			l := slowfault.Line{
				Seed: seed, Kind: slowfault.Steady, Cluster: scenario.Cluster{Sites: []int{2, 1 + rng.IntN(2)}, Links: 1}, Links: 1,
				Loss: 0.01, Distance: time.Duration(rng.IntN(2000)) * time.Microsecond, Lasts: time.Hour,
			}

			c, err := whatif.ReadCluster("corosync.conf", []byte(l.Cluster.Conf()), nil, "")
			if err != nil {
				t.Fatal(err)
			}

			// On a short line it takes two lost packets to lose the token.
			aWeek := []float64{2 * policy.Leeway, 0.5}[seed%2]
			l.Loss *= math.Sqrt(aWeek * onset.Weekly / l.Truth(c.Cluster, 40*time.Hour).PerHour)

			var line *incident.PersistentFault
			analysisAt := analysesOf(t, l, l.At)
			for at := time.Minute; at <= l.Lasts && !line.CausesTokenTimeouts(); at += time.Minute {
				line = analysisAt(at).Line
			}

			if line.CausesTokenTimeouts() != (aWeek > 1) {
				t.Errorf("%v costs %g tokens a week: %+v", l, aWeek, line)
			}
		})
	}
}

// TestLossOnLongLinks: the agent can count the token losses of a long line only under much loss. Its forecast for less loss
// agrees with the model's own rate, and far less loss does not hurt.
func TestLossOnLongLinks(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 3) {
		links := 1 + int(seed%3)
		loss := map[int]float64{1: 0.01, 2: 0.04, 3: 0.06}[links]

		l := slowfault.Line{
			Seed: seed, Kind: slowfault.Steady, Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: links}, Links: links,
			Loss:     map[int]float64{1: 0.002, 2: 0.015, 3: 0.02}[links],
			Distance: time.Duration(10+rand.New(rand.NewPCG(seed, 4)).IntN(10)) * time.Millisecond, Lasts: time.Hour,
		}

		analysisAt := analysesOf(t, l, l.At)
		for at := time.Minute; at <= l.Lasts; at += 5 * time.Minute {
			if line := analysisAt(at).Line; line.CausesTokenTimeouts() {
				t.Errorf("%v, after %v: %v", l, at, line.TokenLoss)
			}
		}

		c, err := whatif.ReadCluster("corosync.conf", []byte(l.Cluster.Conf()), nil, "")
		if err != nil {
			t.Fatal(err)
		}

		l.Loss = loss
		said, truth := analysesOf(t, l, l.At)(l.Lasts).Line.TokenLoss, l.Truth(c.Cluster, 150*time.Hour)

		t.Logf("%v: %.2g; forecast %.2g to %.2g", l, truth, said.Low, said.High)
		if said.High < truth.Low || truth.High < said.Low {
			t.Error("the forecast has missed")
		}
	}
}

// TestHeavyLossAtAnyDistance: nine forecasts in ten hold the model's own rate for a loss of 3 to 7 %.
func TestHeavyLossAtAnyDistance(t *testing.T) {
	tier.Nightly(t)

	seeds, missed := tier.Series(t, 0, 3, 40), 0
	for _, seed := range seeds {
		rng := rand.New(rand.NewPCG(seed, 5))
		l := slowfault.Line{
			Seed: seed, Kind: slowfault.Steady, Cluster: scenario.Cluster{Sites: []int{2, 1 + rng.IntN(2)}, Links: 1}, Links: 1,
			Loss: 0.03 + 0.04*rng.Float64(), Distance: time.Duration(rng.IntN(20000)) * time.Microsecond, Lasts: 15 * time.Minute,
		}

		said, truth := analysesOf(t, l, l.At)(l.Lasts).Line.TokenLoss, meanTruth(t, l)

		held := said.Low <= truth && truth <= said.High
		if !held {
			missed++
		}
		t.Logf("%v: %.0f tokens an hour; forecast %.0f (%.0f to %.0f): %v", l, truth, said.PerHour, said.Low, said.High, held)
	}

	expectNineInTen(t, missed, len(seeds))
}

func expectNineInTen(t *testing.T, missed, forecasts int) {
	t.Helper()

	if missed == forecasts || missed > tier.MostMisses(forecasts, 0.1) {
		t.Errorf("%d of %d forecasts have missed", missed, forecasts)
	}
}

// meanTruth returns the token losses an hour in several runs of the model. A single run is almost as rough as a forecast.
func meanTruth(t *testing.T, l slowfault.Line) (perHour float64) {
	const runs = 4

	c, err := whatif.ReadCluster("corosync.conf", []byte(l.Cluster.Conf()), nil, "")
	if err != nil {
		t.Fatal(err)
	}

	for range runs {
		l.Seed++
		perHour += l.Truth(c.Cluster, 20*time.Hour).PerHour / runs
	}
	return perHour
}

// TestUnevenLoss: nine forecasts in ten hold the model's own rate, although some paths lose several times as much as others.
func TestUnevenLoss(t *testing.T) {
	tier.Nightly(t)

	seeds, missed := tier.Series(t, 0, 4, 40), 0
	for _, seed := range seeds {
		rng := rand.New(rand.NewPCG(seed, 3))
		kind := unevenKinds[seed%uint64(len(unevenKinds))]

		c, err := whatif.ReadCluster("corosync.conf", []byte(kind.cluster.Conf()), nil, "")
		if err != nil {
			t.Fatal(err)
		}

		losses := []float64{kind.worst, kind.worst / (2 + 8*rng.Float64())}
		rng.Shuffle(len(losses), func(a, b int) { losses[a], losses[b] = losses[b], losses[a] })

		loss := func(p trace.Path, _ time.Duration) float64 {
			if kind.first(p) {
				return losses[0]
			}
			return losses[1]
		}

		said := analysisOfPaths(c, seed, 5*time.Minute, loss).Line.TokenLoss
		truth := tokenLossesAnHour(t, c.Cluster, loss, rng)

		held := said.Low <= truth && truth <= said.High
		if !held {
			missed++
		}
		t.Logf("seed %d, %s, %.3f: %.2g tokens an hour; forecast %.2g to %.2g: %v", seed, kind.name, losses, truth, said.Low, said.High, held)
	}

	expectNineInTen(t, missed, len(seeds))
}

// unevenKinds divide the paths of a cluster in two. The worst loss costs enough tokens to count them.
var unevenKinds = []struct {
	name    string
	cluster scenario.Cluster
	worst   float64
	first   func(trace.Path) bool
}{
	{"links", scenario.Cluster{Sites: []int{3}, Links: 2}, 0.075, func(p trace.Path) bool { return p.Link == 0 }},
	{"directions", scenario.Cluster{Sites: []int{3}, Links: 1}, 0.02, func(p trace.Path) bool { return p.From < p.To }},
	{"a node", scenario.Cluster{Sites: []int{5}, Links: 1}, 0.02, func(p trace.Path) bool { return p.From == 5 || p.To == 5 }},
	{"a sender", scenario.Cluster{Sites: []int{4}, Links: 1}, 0.02, func(p trace.Path) bool { return p.From == 2 }},
}

// tokenLossesAnHour runs the model alone, with a loss for each path.
func tokenLossesAnHour(t *testing.T, c model.Cluster, loss func(trace.Path, time.Duration) float64, rng *rand.Rand) float64 {
	const ringFor, enough = 10 * time.Minute, 60

	network := totem.NetworkFunc(func(p totem.Packet) (time.Duration, bool) {
		return time.Millisecond, rng.Float64() >= loss(c.Path(p.From, p.To, p.Link), p.At)
	})

	lost, simulated := 0, time.Duration(0)
	for ; lost < enough; simulated += ringFor {
		outcome, err := model.Run(c, network, model.Settings{Rand: rng}, ringFor)
		if err != nil {
			t.Fatal(err)
		}
		lost += outcome.Disruptions
	}

	return float64(lost) / simulated.Hours()
}
