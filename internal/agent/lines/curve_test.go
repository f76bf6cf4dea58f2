package lines_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/model"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestLossNearLimit: within an hour, loss that costs two tokens a week is found to hurt, and loss that costs one in two
// weeks is not.
func TestLossNearLimit(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 0, 2, 30) {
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
			aWeek := []float64{2, 0.5}[seed%2]
			l.Loss *= math.Sqrt(aWeek * onset.Weekly / l.Truth(c.Cluster, 40*time.Hour).PerHour)

			var line *incident.Line
			surveyAt := surveysOf(t, l, l.At)
			for at := time.Minute; at <= l.Lasts && !line.Hurts(); at += time.Minute {
				line = surveyAt(at).Line
			}

			if line.Hurts() != (aWeek > 1) {
				t.Errorf("%v costs %g tokens a week: %+v", l, aWeek, line)
			}
		})
	}
}

// TestUnequalLinks: the forecast holds the model's own rate if one link loses several times as much as the other.
func TestUnequalLinks(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	c, err := whatif.ReadCluster("corosync.conf", []byte(scenario.Cluster{Sites: []int{2, 1}, Links: 2}.Conf()), nil, "")
	if err != nil {
		t.Fatal(err)
	}

	seeds, missed := tier.Series(t, 0, 2, 20), 0
	for _, seed := range seeds {
		rng := rand.New(rand.NewPCG(seed, 3))

		worst := 0.06 + 0.02*rng.Float64()
		losses := []float64{worst, worst / (2 + 3*rng.Float64())}
		rng.Shuffle(len(losses), func(a, b int) { losses[a], losses[b] = losses[b], losses[a] })

		said := surveyOfPaths(c, seed, 5*time.Minute, func(p trace.Path, _ time.Duration) float64 { return losses[p.Link] }).Line.TokenLoss
		truth := tokenLossesAnHour(t, c.Cluster, losses, rng)

		t.Logf("seed %d: %.3f costs %.2g tokens an hour; the forecast is %.2g (%.2g to %.2g)", seed, losses, truth, said.PerHour, said.Low, said.High)
		if truth < said.Low || truth > said.High {
			missed++
		}
	}

	if 10*missed > len(seeds) {
		t.Errorf("%d of %d forecasts have missed", missed, len(seeds))
	}
}

// tokenLossesAnHour runs the model alone, with a loss for each link.
func tokenLossesAnHour(t *testing.T, c model.Cluster, losses []float64, rng *rand.Rand) float64 {
	const ringFor, enough = 10 * time.Minute, 60

	network := totem.NetworkFunc(func(p totem.Packet) (time.Duration, bool) {
		return time.Millisecond, rng.Float64() >= losses[p.Link]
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
