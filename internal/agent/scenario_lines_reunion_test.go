package agent_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestSplitOnBadLine: a line with loss or a queue gets worse until the cluster splits, and is then as bad as before. People
// must learn that the split is over, and of the next split.
func TestSplitOnBadLine(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	noQuorum := regexp.MustCompile(`no quorum|No side has quorum|[Nn]either side|keeps running`)
	whole := regexp.MustCompile(`whole again|split is over`)

	for _, seed := range tier.Series(t, 0, 1, 20) {
		rng := rand.New(rand.NewPCG(seed, 25))
		cluster := scenario.Cluster{Sites: []int{2, 1 + rng.IntN(2)}, Links: 1}

		bad := simnet.Link{Delay: oneWay, Loss: 0.01 + 0.04*rng.Float64()}
		if seed%2 == 0 {
			bad = simnet.Link{Delay: time.Duration(150+rng.IntN(300)) * time.Millisecond}
		}

		worse := bad
		worse.Loss = min(1, 0.6+0.8*rng.Float64())

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, cluster, func(*node) {}, func(w *world) {
				w.moreMessages = 12
				play := func(link simnet.Link, lasts time.Duration) string {
					w.setWeather(onLine(func() simnet.Link { return link }))
					sent := strings.Join(w.listen(lasts).subjects, "\n")
					w.t.Logf("%v, %.0f %% loss:\n%s", link.Delay, 100*link.Loss, sent)
					return sent
				}

				play(bad, 50*time.Second)
				if !noQuorum.MatchString(play(worse, 25*time.Second)) {
					w.t.Error("no message has the split")
				}
				if sent := play(bad, 2*time.Minute); len(whole.FindAllString(sent, -1)) != 1 || strings.Contains(sent, "had a problem") {
					w.t.Error("want one message that the split is over, and none that lacks the cause")
				}
				if !noQuorum.MatchString(play(worse, 25*time.Second)) {
					w.t.Error("no message has the second split")
				}
			})
		})
	}
}
