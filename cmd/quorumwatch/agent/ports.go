package agent

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync/atomic"
	"syscall"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe"
)

// portGuard keeps the agent away from Corosync's ports. Only the planner changes it.
type portGuard struct {
	network probe.Network
	inForce atomic.Pointer[corosyncPorts]
}

func newPortGuard(network probe.Network) *portGuard {
	g := &portGuard{network: network}
	g.inForce.Store(newCorosyncPorts(corosync.PortTable{}, false))
	return g
}

// Latest returns the ports of Corosync.
func (g *portGuard) Latest() *corosyncPorts { return g.inForce.Load() }

// corosyncPorts are the ports that Corosync binds, or will bind at its next start or reload.
type corosyncPorts struct {
	corosync.PortTable
	lingering bool // The daemon still has a port that corosync.conf no longer names.

	valid   context.Context // It ends when other ports replace these.
	replace context.CancelFunc
}

func newCorosyncPorts(table corosync.PortTable, lingering bool) *corosyncPorts {
	p := &corosyncPorts{PortTable: table, lingering: lingering}
	p.valid, p.replace = context.WithCancel(context.Background())
	return p
}

// yield takes note of the ports that a corosync.conf names, and reports whether they have changed. It comes before
// everything that can wait or fail, such as name servers and the key: Corosync may load the file at any moment, whether
// this agent can use it or not.
func (g *portGuard) yield(ctx context.Context, config *corosync.Config, inForce *plan) (changed bool) {
	old := g.Latest()
	table := corosync.PortsOf(config)
	lingering := g.lingeringPorts(ctx, inForce, old.PortTable, table)
	for _, at := range lingering {
		table = table.With(at)
	}
	if table.Equal(old.PortTable) {
		return false
	}

	g.inForce.Store(newCorosyncPorts(table, len(lingering) > 0))
	old.replace()
	return true
}

// lingeringPorts returns the old ports of this node that are still in use although the file no longer names them. Corosync
// changes the port of a link only when it restarts.
func (g *portGuard) lingeringPorts(ctx context.Context, p *plan, old, table corosync.PortTable) (out []netip.AddrPort) {
	if p == nil {
		return nil
	}

	for _, own := range p.addresses {
		if own.Node != p.local {
			continue
		}

		for _, port := range old.At(own.Addr) {
			at := netip.AddrPortFrom(own.Addr, port)
			if !slices.Contains(table.At(own.Addr), port) && !slices.Contains(out, at) && g.inUse(ctx, at) {
				out = append(out, at)
			}
		}
	}
	return out
}

// inUse reports whether a socket is bound to a port of this host.
func (g *portGuard) inUse(ctx context.Context, at netip.AddrPort) bool {
	conn, err := g.network.Listen(ctx, probe.ListenConfig{Addr: at})
	if err == nil {
		_ = conn.Close()
	}
	return errors.Is(err, syscall.EADDRINUSE)
}

// avoid returns the targets in the cluster with ports that Corosync does not use.
func (g *portGuard) avoid(targets []probe.Target) []probe.Target {
	table := g.Latest()

	out := slices.Clone(targets)
	for i := range out {
		t := &out[i]
		t.Port = table.Between(t.Local, t.Remote, t.Port)
		t.SkipFlows = table.Skipped(t.Port)
	}
	return out
}

// avoidOutside is avoid for Config.Targets. Hosts outside the cluster do not know its corosync.conf, so their port stays.
func (g *portGuard) avoidOutside(targets []probe.Target) []probe.Target {
	table := g.Latest()

	out := slices.Clone(targets)
	for i := range out {
		t := &out[i]
		t.From = table.Spare(t.From)
		if table.Lists(t.Remote) {
			t.Port = table.Between(t.Remote, t.Remote, t.Port)
		}
	}
	return out
}
