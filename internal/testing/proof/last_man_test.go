//go:build linux

package proof

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

const lastManWindow = time.Second

// TestPlanWithLastManStanding: after the nodes of --down have left, real daemons have the votes that plan shows, and the
// next failure has its result.
func TestPlanWithLastManStanding(t *testing.T) {
	lab.Require(t)
	tier.Full(t)
	tier.RealTime(t)

	lastMan := []lab.Option{
		{Key: "last_man_standing", Value: "1"}, {Key: "wait_for_all", Value: "1"},
		{Key: "last_man_standing_window", Value: fmt.Sprint(lastManWindow.Milliseconds())},
	}
	highest := []lab.Option{{Key: "auto_tie_breaker", Value: "1"}, {Key: "auto_tie_breaker_node", Value: "highest"}}

	for _, c := range []struct {
		nodes      int
		quorum     []lab.Option
		down, next string
		quorate    bool
	}{
		{3, slices.Concat(lastMan, highest), "n1", "n2", true},
		{3, slices.Concat(lastMan, highest), "n1", "n3", false},
		{5, lastMan, "n5 n4", "n3", true},
		{5, lastMan, "n5 n4 n3", "n2", false},
		{4, highest, "n4", "n1", true},
	} {
		t.Run(fmt.Sprintf("%d nodes without %s, then %s", c.nodes, c.down, c.next), func(t *testing.T) {
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}

			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()

			l, err := lab.New(ctx, lab.Spec{
				Sites: []lab.Site{{Name: "n", Nodes: c.nodes}}, Quorum: c.quorum,
				Totem: []lab.Option{{Key: "token", Value: "1000"}, {Key: "token_coefficient", Value: "0"}},
			})
			must(err)
			defer l.Close()
			must(l.Start(ctx))
			must(l.WaitFormed(ctx))

			// kill returns what the rest shows once the window has passed.
			running := slices.Clone(l.Nodes())
			kill := func(name string) corosync.QuorumStatus {
				must(l.Node(name).Corosync().Kill())
				running = slices.DeleteFunc(running, func(n *lab.Node) bool { return n.Name() == name })
				for m := (lab.Membership{}); len(m.Members) != len(running); time.Sleep(100 * time.Millisecond) {
					m, err = running[0].Membership(ctx)
					must(cmp.Or(ctx.Err(), err))
				}
				time.Sleep(lastManWindow * 3 / 2)

				out, _ := running[0].Run(ctx, "corosync-quorumtool", "-s") // Its status is 2 without quorum.
				shown, err := corosync.ParseQuorumTool(out)
				must(err)
				return shown.Quorum
			}

			cluster, err := whatif.ReadCluster("corosync.conf", []byte(l.Conf()), nil, "")
			must(err)

			var real corosync.QuorumStatus
			for name := range strings.FieldsSeq(c.down) {
				must(cluster.TakeDown(name))
				real = kill(name)
			}

			r, err := whatif.Judge(whatif.Input{Cluster: cluster, Failures: true})
			must(err)
			plan := r.Last()
			if !real.Quorate || real.Expected != plan.Layout.Expected || real.Quorum != plan.Layout.Needed {
				t.Errorf("Corosync: %+v; plan: %+v", real, plan.Layout)
			}

			f := plan.Failures[slices.IndexFunc(plan.Failures, func(f whatif.Failure) bool { return f.Name == "node "+c.next })]
			after := kill(c.next)
			t.Logf("Corosync expects %d votes and needs %d; after the failure, quorate: %t; plan: %s", real.Expected, real.Quorum, after.Quorate, f.Text)
			if after.Quorate != c.quorate || after.Quorate != (len(f.Keep) > 0) {
				t.Error("the next failure has another result")
			}
		})
	}
}
