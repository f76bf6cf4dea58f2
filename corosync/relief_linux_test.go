package corosync_test

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestReliefOnRealDaemon pastes the step and its undo into a shell beside a real Corosync.
func TestReliefOnRealDaemon(t *testing.T) {
	lab.Require(t)
	tier.Long(t)

	for _, file := range reliefCases {
		t.Run(fmt.Sprint(file.nodes, " nodes ", file.keys), func(t *testing.T) {
			c, text := reliefConf(t, file.nodes, file.keys)
			step := c.Relief(nil)

			r, err := lab.Single(t.Context(), lab.SingleSpec{
				Conf: []byte(text + "system {\n  sched_rr: no\n}\n"), Hostname: "n1", Dir: t.TempDir(),
				Addrs:   []netip.Addr{netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.1.1")},
				Scripts: []string{corosync.CmapCommands(step.Apply), corosync.CmapCommands(step.Undo)},
			})
			if err != nil || !r.Accepted {
				t.Fatal(err, r.Output)
			}

			for k, want := range []corosync.Runtime{c.RuntimeAfter(step.Apply...), c.RuntimeAfter()} {
				cmap, err := corosync.ParseMap(r.After[k])
				if err != nil {
					t.Fatal(err)
				}

				got := cmap.Runtime()
				if got.Timeouts != want.Timeouts || got.Links[0] != want.Links[0] {
					t.Errorf("after line %d the daemon has %+v and %+v, want %+v and %+v", k, got.Timeouts, got.Links, want.Timeouts, want.Links)
				}
				if seen := c.Relief(cmap); seen.Active() != (k == 0) {
					t.Errorf("after line %d: %+v", k, seen)
				}
				for _, p := range corosync.Drift(c, cmap) {
					t.Errorf("after line %d: %v", k, p)
				}
			}
		})
	}
}
