package agent_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestLossIsNoCut: heavy loss is never told as a cut that comes or as one that has ended, but a cut that follows it is.
func TestLossIsNoCut(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	c := scenario.Cluster{Sites: []int{2, 1}, Links: 1}
	between := func(loss float64) []scenario.Failure {
		return []scenario.Failure{c.Between([]uint32{1, 2}, []uint32{3}, scenario.AllLinks, loss)}
	}
	aboutCut := func(r *checker.Report) bool {
		return strings.Contains(r.Standing.Reason.String(), "down or cut off") || r.Standing.Diagnosis == checker.DiagnosisRepaired
	}

	for _, loss := range []float64{0.1, 0.3} {
		t.Run(fmt.Sprint(loss), func(t *testing.T) {
			inWorld(t, c, nil, func(w *world) {
				w.SetNetwork(between(loss))
				w.Sleep(4 * time.Second) // Its first silence looks like the beginning of a cut.

				w.watch(20*time.Second, func(name string, r *checker.Report) {
					if aboutCut(r) {
						w.t.Fatalf("%s says %q", name, r.Standing.Reason)
					}
				})

				w.SetNetwork(between(1))
				w.Sleep(4 * time.Second)
				if r := w.Report(1); !aboutCut(r) {
					w.t.Errorf("4 s after the cut, a1 says %q", r.Standing.Reason)
				}
			})
		})
	}
}
