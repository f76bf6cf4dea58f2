package simulation

import (
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// haStartsAfter is the time from the start of Corosync to that of the CRM and the LRM.
const haStartsAfter = 5 * time.Second

// StepHA advances Proxmox VE, and boots the nodes whose time has come. It returns those that have just been fenced.
func (c *Cluster) StepHA() (fenced []*Node) {
	if c.Proxmox == nil {
		return nil
	}

	now := time.Now()
	for _, id := range c.Proxmox.Step(now, c.ring) {
		n := c.Node(id)
		if n.PowerOff(); c.config.BootAfter > 0 {
			n.bootsAt = now.Add(c.config.BootAfter)
		}
		fenced = append(fenced, n)
	}

	due := func(at time.Time) bool { return !at.IsZero() && !now.Before(at) }
	for _, n := range c.Nodes {
		switch {
		case due(n.bootsAt):
			n.Boot()
		case due(n.startsHAAt):
			n.startsHAAt = time.Time{}
			c.Proxmox.Start(n.ID, pvesim.CRM, pvesim.LRM)
		}
	}
	return fenced
}

// Boot starts a node with its agent, Corosync and pmxcfs. StepHA starts the daemons of HA a little later.
func (n *Node) Boot() {
	c := n.cluster
	n.bootsAt = time.Time{}
	if c.Proxmox != nil {
		c.Proxmox.PowerOn(n.ID, pvesim.Pmxcfs)
		n.startsHAAt = time.Now().Add(haStartsAfter)
	}

	n.PowerOn()
	c.Driver.Do(func(daemons *sim.Cluster) { daemons.StartDaemon(n.ID) })
}

// ring returns what pmxcfs gets from the Corosync of a node. One that hangs keeps its quorum, and delivers nothing.
func (c *Cluster) ring(id uint32) pvesim.Ring {
	s := c.Driver.Daemon(id).Status()

	r := pvesim.Ring{Running: s.Daemon == corosync.DaemonRunning || s.Daemon == corosync.DaemonHanging, Quorate: s.Quorum.Quorate}
	for _, m := range s.Members {
		if r.Joins += int(m.JoinCount); m.Joined {
			r.Members = append(r.Members, m.ID)
		}
	}

	c.Driver.Look(func(daemons *sim.Cluster) { r.Delivered = daemons.Delivered(id) })
	return r
}
