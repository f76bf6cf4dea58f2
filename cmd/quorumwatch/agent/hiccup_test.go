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
			inWorld(t, scenario.Cluster{Sites: []int{3}, Links: 1}, func(*node) {}, func(w *world) {
				w.cut("a1", "a2", 0, true)
				w.pass(before)
				w.cut("a3", "a1 a2", 0, true)
				w.pass(gap - before)
				w.cut("a1", "a2", 0, false)
				w.pass(6 * time.Second)

				for _, node := range []uint32{1, 2} {
					if r := w.Report(node); len(r.Incidents) != 1 || r.Incidents[0].Key != "3" {
						w.t.Errorf("%s:\n%s", r.Node.Name, timelines(r))
					}
				}
			})
		})
	}
}
