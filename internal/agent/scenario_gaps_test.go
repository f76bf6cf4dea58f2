package agent_test

import (
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestSecondShortGap: after a first short gap, another changes no state, and a cut is still announced within 2 s.
func TestSecondShortGap(t *testing.T) {
	tier.NoRace(t)

	const gap = 400 * time.Millisecond
	cluster := scenario.Cluster{Sites: []int{2, 1}, Links: 1}

	inWorld(t, cluster, func(*node) {}, func(w *world) {
		w.cutFor([]uint32{3}, gap)
		w.pass(15 * time.Second)

		staysSafe := func(name string, r *checker.Report) {
			if r.Standing.State != checker.Safe {
				w.t.Fatalf("%s says %v: %v\n%s", name, r.Standing.State, r.Standing.Reason, timelines(r))
			}
		}
		w.SetNetwork([]scenario.Fault{cluster.Isolate([]uint32{3})})
		w.watch(gap, staysSafe)
		w.SetNetwork(nil)
		w.watch(15*time.Second, staysSafe)

		w.SetNetwork([]scenario.Fault{cluster.Isolate([]uint32{3})})
		w.expectMessage(2*time.Second, "b1 lost contact with")
	})
}

// TestGapCostsToken: a gap that is over when the token is lost is named as the cause, with its cure. Whether it costs the
// token depends on the phase of knet's pings.
func TestGapCostsToken(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	cluster := scenario.Cluster{Sites: []int{1, 1}, Links: 1, Device: &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}}

	var costly atomic.Bool
	t.Cleanup(func() {
		if !costly.Load() {
			t.Error("no gap has cost the token")
		}
	})

	wrongCause := regexp.MustCompile(`blocks Corosync's packets|no path or host fault|b1 is down\n`)
	for phase := time.Duration(0); phase < 750*time.Millisecond; phase += 125 * time.Millisecond {
		t.Run(fmt.Sprint(phase), func(t *testing.T) {
			inWorld(t, cluster, func(*node) {}, func(w *world) {
				w.pass(phase)
				w.cutFor([]uint32{2}, 1100*time.Millisecond)
				w.pass(10 * time.Second)

				for _, m := range w.Messages() {
					if wrongCause.MatchString(m.Text) {
						w.t.Error(m.Text)
					}
				}

				r := w.Report(1)
				for _, i := range r.Incidents {
					if i.TokenLosses > 0 {
						costly.Store(true)
						w.expectMessage(70*time.Second, "it tolerates such gaps if you set `knet_ping_interval: 200`")
					}
					if !strings.Contains(i.Title.String(), "had a gap of 1.") {
						w.t.Errorf("the gap is not named:\n%s", timelines(r))
					}
				}
			})
		})
	}
}
