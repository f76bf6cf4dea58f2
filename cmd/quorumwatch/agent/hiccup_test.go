package agent_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestHiccupBesideCut: a short gap between two nodes does not change the place of a cut that begins at about that time.
func TestHiccupBesideCut(t *testing.T) {
	tier.NoRace(t)

	const gap = 350 * time.Millisecond
	for _, before := range tier.Sample(t, 1, []time.Duration{0, 200 * time.Millisecond, gap}) {
		t.Run(fmt.Sprint(before), func(t *testing.T) {
			inBubbleOf(t, scenario.Cluster{Sites: []int{3}, Links: 1}.Conf(), func(*cluster) {}, func(c *cluster) {
				c.cut("a1", "a2", 0, true)
				c.pass(before)
				c.cut("a3", "a1 a2", 0, true)
				c.pass(gap - before)
				c.cut("a1", "a2", 0, false)
				c.pass(6 * time.Second)

				for _, name := range []string{"a1", "a2"} {
					if r := c.nodes[name].Report(); len(r.Incidents) != 1 || r.Incidents[0].Key != "3" {
						c.t.Errorf("%s:\n%s", r.Node.Name, timelines(r))
					}
				}
			})
		})
	}
}
