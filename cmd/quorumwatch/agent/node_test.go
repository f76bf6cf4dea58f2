package agent_test

import (
	"slices"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
)

// TestNamedNode checks that corosync.node decides on a host that has the name and the addresses of another node too, while
// Corosync does not say who it is.
func TestNamedNode(t *testing.T) {
	prepare := func(c *cluster) {
		n := c.nodes["b2"]
		n.addrs = append(n.addrs, c.nodes["a1"].addrs...)
		n.config.Hostname = "a1"
		n.config.Settings.NodeName = "b2"
		n.config.Daemon = ctl.New(ctl.Config{Runner: silentTools{}})
		n.rebuild()
	}

	inPreparedBubble(t, 1, prepare, func(c *cluster) {
		r := c.nodes["b2"].Report()
		if r.Node.Name != "b2" || len(r.Paths) != 4 {
			t.Errorf("the report is that of %s, with %d paths:%s", r.Node.Name, len(r.Paths), describe(r))
		}

		fromB2 := func(p checker.MeshRow) bool { return p.From.Name == "b2" }
		if !slices.ContainsFunc(c.nodes["a2"].Report().Mesh, fromB2) {
			t.Error("a2 has no bulletin of b2")
		}
	})
}
