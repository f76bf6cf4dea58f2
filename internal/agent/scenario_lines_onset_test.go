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
