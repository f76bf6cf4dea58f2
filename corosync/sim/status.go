package sim

import (
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// Status returns what corosync/ctl would report on a node. A node that does not exist has no Corosync.
func (c *Cluster) Status(node uint32) corosync.Status {
	status := corosync.Status{At: c.now, Daemon: corosync.DaemonAbsent, Since: c.cfg.Start}
	c.with(node, func(i int) { status = c.nodes[i].status() })
	return status
}

func (n *node) status() corosync.Status {
	s := corosync.Status{
		At: n.c.now, Daemon: n.state, Reason: n.reason, Since: n.since, TokenAt: n.tokenAt,
		LocalID: n.id, RingID: n.decidedRing, Members: n.memberList(), Quorum: n.quorumStatus(),
		Links: n.linkList(), LinksAt: n.c.now, SRP: n.srp, Runtime: n.runtime,
		Ended: n.state == corosync.DaemonStopped && n.stoppedCleanly, LogSince: n.c.cfg.Start, Software: n.c.cfg.Software,
		Device: n.qdevice.status(),
	}
	for _, id := range slices.Sorted(maps.Keys(n.members)) {
		if m := n.members[id]; !m.joined {
			s.Departures = append(s.Departures, m.left)
		}
	}
	s.SRP.TimeSinceToken = n.c.now.Sub(n.lastToken).Truncate(time.Millisecond)
	if n.state != corosync.DaemonRunning {
		if len(n.members) == 0 { // it never ran
			return corosync.Status{Daemon: n.state, Reason: n.reason, Since: n.since}
		}
		s.At, s.LinksAt, s.Stale = n.since, n.since, true
	}
	return s
}

func (n *node) memberList() []corosync.Member {
	members := make([]corosync.Member, 0, len(n.members))
	for _, id := range slices.Sorted(maps.Keys(n.members)) {
		m := n.members[id]
		members = append(members, corosync.Member{
			ID: id, Joined: m.joined, JoinCount: m.joins, ConfigVersion: n.c.cfg.Corosync.Version,
		})
	}
	return members
}

func (n *node) linkList() []corosync.LinkStatus {
	var links []corosync.LinkStatus
	for i, peer := range n.peers {
		if i != n.index {
			links = append(links, peer...)
		}
	}
	return links
}
