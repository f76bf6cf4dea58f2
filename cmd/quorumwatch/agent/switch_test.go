package agent_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestFaultsAfterSwitch: the incident of a switch, which concerns all paths, does not hide a later fault.
func TestFaultsAfterSwitch(t *testing.T) {
	tier.Long(t)

	for _, tt := range tier.Sample(t, 1, []struct {
		name  string
		back  string // nodes that work again
		after time.Duration
		fault func(c *cluster)
		want  string // a page, which continues the alert of the outage
		most  int    // messages, without results and all-clears
	}{
		{"it dies again", everyNode, 30 * time.Second, cutLink(everyNode, everyNode, true, 0), "w1 1 firing worse", 5},
		{"a node is cut off", everyNode, 30 * time.Second, cutLink(everyNode, "b1", true, 0), "b1 1 firing worse", 2},
		{"Corosync is killed", everyNode, 30 * time.Second, func(c *cluster) { c.driver.Do(func(s *sim.Cluster) { s.KillDaemon(1) }) }, "a2 1 firing worse", 2},
		{"a node stays away", "a1 a2 b1 b2", 80 * time.Second, cutLink(everyNode, "a2", true, 0), "a2 1 firing worse", 2},
	}) {
		t.Run(tt.name, func(t *testing.T) {
			pagedCluster(t, 1, func(c *cluster, p *pager) {
				c.cut(everyNode, everyNode, 0, true)
				c.pass(10 * time.Second)
				c.cut(tt.back, tt.back, 0, false)
				c.pass(tt.after)
				tt.fault(c)
				c.pass(20 * time.Second)

				isResult := func(m string) bool { return strings.Contains(m, " firing repeat ") }
				alarms := slices.DeleteFunc(slices.Clone(p.got), func(m string) bool { return strings.Contains(m, " firing update ") })
				if clears := p.len() - len(alarms); clears > 1 {
					t.Errorf("messages %q, want at most one all-clear", p.got)
				}

				warnings := slices.DeleteFunc(slices.Clone(alarms), isResult)
				if results := len(alarms) - len(warnings); results < 5 || results > 11 {
					t.Errorf("messages %q, want a result whenever a node has lost or regained quorum", p.got)
				}

				later := warnings[min(5, len(warnings)):] // each node was alone
				if !strings.Contains(strings.Join(later, "\n"), tt.want) || len(later) > tt.most {
					t.Errorf("messages %q, want five and %q\n%s", p.got, tt.want, timelines(c.nodes["a1"].Report()))
				}
			})
		})
	}
}
