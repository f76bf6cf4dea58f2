package sim

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// WriteCmap edits totem.* keys of a node's running daemon, as corosync-cmapctl does. A restart or a reload discards the edits.
// The model has one set of timers for all nodes, so the ring takes new ones only when all running daemons have them.
func (c *Cluster) WriteCmap(node uint32, edits ...corosync.Edit) {
	c.with(node, func(i int) {
		n := c.nodes[i]
		n.written = append(n.written, edits...)
		n.runtime = c.cfg.Corosync.RuntimeAfter(n.written...)
		c.followTimers(n)
	})
}

// followTimers gives the ring the timers of a node if all running daemons have them, and those of the file otherwise.
func (c *Cluster) followTimers(of *node) {
	differs := func(n *node) bool {
		return n.state == corosync.DaemonRunning && n.runtime.Timeouts != of.runtime.Timeouts
	}

	timeouts := of.runtime.Timeouts
	if slices.ContainsFunc(c.nodes, differs) {
		timeouts = c.fixed.Timeouts
	}
	c.ring.SetTimeouts(timeouts)
}
