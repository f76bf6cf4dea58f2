package agent_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestNoise: a line with occasional loss, jitter and short blackouts, but never long enough to cost the token, causes nothing critical. The test
// takes some minutes of virtual time; at night an hour.
func TestNoise(t *testing.T) {
	tier.Nightly(t)

	lasts := tier.Pick(t, time.Minute, 3*time.Minute, time.Hour)
	random := rand.New(rand.NewPCG(tier.Seed(t, 1), 2))
	inBubble(t, 1, func(c *cluster) {
		between("a1 a2 w1", "b1 b2", simnet.Link{Loss: 0.0005, Jitter: 5 * time.Millisecond})(c)
		for end := time.Now().Add(lasts); time.Now().Before(end); {
			c.pass(time.Minute + time.Duration(random.Int64N(int64(5*time.Minute))))
			c.cut("a1 a2 w1", "b1 b2", 0, true)
			c.pass(time.Duration(random.Int64N(int64(120 * time.Millisecond))))
			c.cut("a1 a2 w1", "b1 b2", 0, false)
		}
		for name, n := range c.nodes {
			rep := n.Report()
			if slices.ContainsFunc(slices.Concat(rep.Incidents, rep.Past), func(i checker.Incident) bool { return i.Worst == checker.Critical }) {
				t.Errorf("%s:\n%s", name, timelines(rep))
			}
		}
	})
}
