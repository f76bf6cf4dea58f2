package sim

import (
	"errors"
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// Reload gives all daemons the timers, priorities and votes of another corosync.conf, and discards the edits of
// WriteCmap. Rings, links and faults stay as they are. So does the link mode, which needs a restart of real daemons.
func (c *Cluster) Reload(conf *corosync.Config) error {
	votes, _, err := conf.Quorum.Effective()
	if err != nil {
		return fmt.Errorf("sim: quorum: %w", err)
	}

	old := c.cfg.Corosync
	sameNodes := slices.EqualFunc(conf.Nodes, old.Nodes, func(a, b corosync.Node) bool { return a.ID == b.ID })
	sameLinks := slices.EqualFunc(conf.Links, old.Links, func(a, b corosync.Link) bool { return a.Number == b.Number })
	if !sameNodes || !sameLinks || (votes.Device == nil) != (c.device == nil) {
		return errors.New("a node, a link or the QDevice was added or removed, and that cannot be simulated")
	}

	c.cfg.Corosync, c.votes, c.fixed = conf, votes, conf.RuntimeAfter()
	for _, n := range c.nodes {
		n.runtime, n.written = c.fixed, nil
	}

	ring := c.ringConfig()
	c.ring.SetTimeouts(ring.Timeouts)
	c.ring.SetLinks(ring.Links)
	return nil
}
