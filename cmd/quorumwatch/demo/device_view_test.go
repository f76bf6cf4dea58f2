package demo

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/metrics"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// withDevice runs the demo with a quorum device in virtual time.
func withDevice(t *testing.T, test func(*testing.T, *Demo)) {
	withDemo(t, Config{Software: "test", Device: true}, test)
}

// withDemo runs a demo beside a test, in the time of a bubble.
func withDemo(t *testing.T, c Config, test func(*testing.T, *Demo)) {
	synctest.Test(t, func(t *testing.T) {
		d, err := New(c)
		if err != nil {
			t.Fatal(err)
		}

		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- d.Run(ctx) }()

		defer func() {
			cancel()
			if err := <-ended; err != nil {
				t.Error(err)
			}
		}()

		test(t, d)
	})
}

// TestStandingFollowsHeuristics checks that every agent starts its standing from the heuristics of all nodes.
func TestStandingFollowsHeuristics(t *testing.T) {
	tier.Long(t)

	withDevice(t, func(t *testing.T, d *Demo) {
		time.Sleep(5 * time.Second)
		d.cluster.Driver.Do(func(c *sim.Cluster) { c.FailHeuristics(1, true) })
		time.Sleep(9 * time.Second)

		for _, n := range d.cluster.Nodes {
			name, s := n.Name, reportOf(n).Standing
			if !slices.Equal(s.Present.HeuristicsFail, []uint32{1}) {
				t.Errorf("%s: the heuristics fail on %v", name, s.Present.HeuristicsFail)
			}
		}
	})
}

// TestDeviceLines follows the view of a1 through the script.
func TestDeviceLines(t *testing.T) {
	tier.Long(t)

	withDevice(t, func(t *testing.T, d *Demo) {
		const lost = "! QDevice 10.20.3.1 for a1 and a2: unreachable\n"

		for _, step := range []struct {
			at   time.Duration
			want string
		}{
			{14 * time.Second, "✓ QDevice 10.20.3.1 for all nodes: connected, with its vote (round-trip time 6.0 ms from this node, 0 % of the probes lost)\n"},
			{40 * time.Second, lost + "✓ QDevice 10.20.3.1 for b1 and b2: connected, with its vote\n"},
			{65 * time.Second, lost + "? QDevice 10.20.3.1 for b1 and b2: unknown\n"},
		} {
			time.Sleep(step.at - time.Since(d.cluster.Start))

			var got strings.Builder
			for _, line := range view.Device(d.Report()) {
				got.WriteString(line.Mark.Sign() + " " + line.Text + "\n")
			}
			if got.String() != step.want {
				t.Errorf("at %v:\n%swant\n%s", step.at, &got, step.want)
			}
		}
	})
}

// TestRepairedDeviceIsNotShownAsLost looks at the incident while it lasts, and in its calm period.
func TestRepairedDeviceIsNotShownAsLost(t *testing.T) {
	tier.Long(t)

	withDevice(t, func(t *testing.T, d *Demo) {
		for _, at := range []time.Duration{40 * time.Second, 110 * time.Second} {
			time.Sleep(at - time.Since(d.cluster.Start))

			troubles := view.New(d.Report()).Troubles
			i := slices.IndexFunc(troubles, func(t view.Trouble) bool { return t.Key == "device" })
			repaired := at > 90*time.Second
			if i < 0 || strings.Contains(troubles[i].Title, "could not reach") != repaired {
				t.Errorf("at %v: %+v", at, troubles)
			}
		}
	})
}

// TestDeviceMetrics checks the metrics of a1 when its site reaches neither the device nor the other site, of which
// nothing may be claimed then.
func TestDeviceMetrics(t *testing.T) {
	tier.Long(t)

	const want = `
# HELP quorumwatch_device_path_up Whether the device's server answers this node's probes; absent if unknown.
# TYPE quorumwatch_device_path_up gauge
quorumwatch_device_path_up 0
# HELP quorumwatch_device_reachable Whether a node can get the vote of the QDevice now; absent if unknown.
# TYPE quorumwatch_device_reachable gauge
quorumwatch_device_reachable{node="a1"} 0
quorumwatch_device_reachable{node="a2"} 0
# HELP quorumwatch_device_vote Whether a node counts the vote of the QDevice; absent if unknown.
# TYPE quorumwatch_device_vote gauge
quorumwatch_device_vote{node="a1"} 0
quorumwatch_device_vote{node="a2"} 0
`

	withDevice(t, func(t *testing.T, d *Demo) {
		time.Sleep(65 * time.Second)

		collector := metrics.New(d.Report)
		err := testutil.CollectAndCompare(collector, strings.NewReader(want), "quorumwatch_device_path_up",
			"quorumwatch_device_path_rtt_seconds", "quorumwatch_device_reachable", "quorumwatch_device_vote")
		if err != nil {
			t.Error(err)
		}
		if problems, err := testutil.CollectAndLint(collector); err != nil || len(problems) > 0 {
			t.Error(problems, err)
		}
	})
}
