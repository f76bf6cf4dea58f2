package sim

import "github.com/quorumwatch/quorumwatch/corosync"

// inherit gives the daemons of a new cluster the past of those that still run in an old one.
func (c *Cluster) inherit(old *Cluster) {
	// The ring model numbers its rings from the beginning, so the status adds the rings that have been.
	for _, o := range old.nodes {
		c.earlierRings = max(c.earlierRings, old.earlierRings+max(o.ring.Seq, firstRing)-firstRing)
	}

	for _, n := range c.nodes {
		old.with(n.id, func(i int) {
			if o := old.nodes[i]; o.state == corosync.DaemonRunning && n.state == corosync.DaemonRunning {
				n.inherit(o)
			}
		})
	}
}

func (n *node) inherit(old *node) {
	n.since, n.srp, n.tokenAt = old.since, old.srp, old.tokenAt

	for id, m := range n.members {
		if before := old.members[id]; before != nil {
			m.joins = before.joins
		}
	}

	for p := range min(len(n.peers), len(old.peers)) {
		for l := range min(len(n.peers[p]), len(old.peers[p])) {
			n.peers[p][l].DownCount = old.peers[p][l].DownCount
		}
	}
}

// shown returns the id of a ring as the daemons show it.
func (c *Cluster) shown(ring corosync.RingID) corosync.RingID {
	if ring.Seq > 0 {
		ring.Seq += c.earlierRings
	}

	return ring
}
