package lines_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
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
