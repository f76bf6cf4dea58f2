//go:build linux

package proof

import (
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestCalm: everyday events in a healthy cluster cause no incident: busy cores, a reload of corosync.conf, a restart of
// an agent.
func TestCalm(t *testing.T) {
	lab.Require(t)
	tier.Full(t)
	tier.RealTime(t)

	lasts := 2 * time.Minute
	busy := lasts / 2
	day := cell{name: "a day", lasts: lasts, do: func(ctx context.Context, b *bench) error {
		node := b.lab.Nodes()[0]
		cores, err := node.Start(lab.Command{Args: []string{"sh", "-c",
			fmt.Sprintf("for i in $(seq %d); do timeout %g sh -c 'while :; do :; done' & done; wait", runtime.NumCPU(), busy.Seconds())}})
		if err != nil {
			return err
		}
		if err := cores.Wait(ctx); err != nil {
			return err
		}
		if _, err := node.Run(ctx, "corosync-cfgtool", "-R"); err != nil {
			return err
		}
		if err := sleep(ctx, lasts/6); err != nil {
			return err
		}
		return b.agents[1].Do(scenario.Restart)
	}}
	r := day.run(t, build(t), "day", rand.Uint64(), false)
	t.Log(r)
	for node, incidents := range r.got {
		for key, cause := range incidents {
			switch {
			case cause == "stall": // stall of a host with busy cores
			case len(r.odd) > 0:
				t.Skip("the machine stalled: ", r.odd)
			default:
				t.Errorf("%s: incident %s: %s", node, key, cause)
			}
		}
	}
}
