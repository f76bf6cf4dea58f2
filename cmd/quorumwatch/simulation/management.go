package simulation

import (
	"context"
	"net/netip"
	"syscall"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/tcpprobe"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// ManagementPath is the way from a node to the API of Proxmox VE at an address that Corosync does not use.
type ManagementPath struct {
	Node     uint32 // It has the address, and answers while it has power. Zero means that nothing arrives.
	RTT      time.Duration
	Rejected bool // A router or a firewall refuses the connection.
	OnlyTCP  bool // A firewall drops the bulletins.
}

// connectManagement lets the datagrams between two management addresses follow Config.Management.
func (c *Cluster) connectManagement(from, to *Node) {
	if c.config.ManagementAddr == nil {
		return
	}

	addr := c.config.ManagementAddr(to.ID)
	c.Net.Script(c.config.ManagementAddr(from.ID), addr, func(time.Duration) simnet.Link {
		path := c.config.Management(from.ID, addr)
		arrives := path.Node == to.ID && !path.Rejected && !path.OnlyTCP && from.HasPower() && to.HasPower()

		return simnet.Link{Delay: path.RTT / 2, Down: !arrives}
	})
}

// knock returns the TCP probes of a node. All that are not for the API go to the server of the quorum device.
func (c *Cluster) knock(from uint32, device tcpprobe.Func) tcpprobe.Func {
	return func(ctx context.Context, to netip.AddrPort) (time.Duration, int, error) {
		if to.Port() != proxmox.APIPortNumber {
			return device(ctx, to)
		}

		var path ManagementPath
		if c.config.Management != nil {
			path = c.config.Management(from, to.Addr())
		}

		var answer <-chan time.Time
		if path.Rejected || c.hasPower(path.Node) {
			answer = time.After(path.RTT)
		}

		select {
		case <-ctx.Done():
			return 0, 0, ctx.Err()
		case <-answer:
		}

		if path.Rejected {
			return path.RTT, 0, syscall.ECONNREFUSED
		}
		return path.RTT, 0, nil
	}
}

func (c *Cluster) hasPower(node uint32) (on bool) {
	c.Driver.Look(func(s *sim.Cluster) { on = s.HasPower(node) })

	return on
}
