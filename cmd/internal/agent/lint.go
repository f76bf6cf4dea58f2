package agent

import (
	"cmp"
	"context"
	"net/netip"
	"os"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/probe/counters"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/nic/kernel"
	"github.com/quorumwatch/quorumwatch/probe/route"
	"github.com/quorumwatch/quorumwatch/probe/udp"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Host provides facts about this host: the interfaces of its addresses and their counters, and whether its clock is synchronized.
type Host struct {
	Interfaces          func(ring map[netip.Addr]int) ([]nic.Interface, error) // by address of this node: its link
	Route               func(from, to netip.Addr) (route.Route, error)
	Trace               func(ctx context.Context, from, to netip.AddrPort, bytes int) (route.Trace, error)
	ClockUnsynchronized func() bool
	Counters            func(interfaces map[string]uint8) []counters.Counter // as kernel.Meter.Read
}

// Machine returns the real host.
func Machine() *Host {
	return &Host{kernel.Read, kernel.Route, udp.Trace, kernel.ClockUnsynchronized, new(kernel.Meter).Read}
}

// hostEvery is how often the interfaces are read. That is a separate task because the kernel can block the request while a port is configured.
const hostEvery = 30 * time.Second

// hostFacts are the last facts about this host.
type hostFacts struct {
	interfaces []nic.Interface
	unsynced   bool
	key        lint.KeyFile
}

// keepHost updates the facts about this host.
func (a *Agent) keepHost(ctx context.Context) error {
	a.awaitConfig(ctx)
	for {
		if p := a.plan.Load(); p != nil {
			a.host.Store(&hostFacts{a.interfaces(p), a.config.Host.ClockUnsynchronized(), LintKey(cmp.Or(p.settings.KeyFile, p.config.KeyFile))})
		}
		if !pause(ctx, hostEvery) {
			return nil
		}
	}
}

// interfaces returns the interfaces of this node's ring addresses.
func (a *Agent) interfaces(p *plan) []nic.Interface {
	ring := map[netip.Addr]int{}
	for _, x := range p.addresses {
		if x.Node == p.local {
			ring[x.Addr] = x.Link
		}
	}
	all, err := a.config.Host.Interfaces(ring)
	if err != nil {
		a.log.Debug().Err(err).Msg("interfaces cannot be read")
	}
	return all
}

// interfaceMTU returns the MTU of the interface with a local address, or 0 if it is unknown.
func (a *Agent) interfaceMTU(local netip.Addr) int {
	if h := a.host.Load(); h != nil {
		for i := range h.interfaces {
			if h.interfaces[i].Address == local {
				return h.interfaces[i].MTU
			}
		}
	}
	return 0
}

// LintKey returns the permissions of a key file for package lint, or the zero value if they cannot be read.
func LintKey(name string) lint.KeyFile {
	info, err := os.Stat(name)
	if err != nil {
		return lint.KeyFile{}
	}
	return lint.KeyFile{Name: name, Mode: uint32(info.Mode().Perm()), Owner: fileOwner(info)}
}

// lintEvery is how often weak points are checked while corosync.conf stays the same.
const lintEvery = 5 * time.Second

// lintMemo is the result of the last check for weak points.
type lintMemo struct {
	plan  *plan
	ways  *ways
	at    time.Time
	found []checker.Finding
}

// migration returns the network for migrations: the configured one, or the address of this node's host name.
func migration(s proxmox.Snapshot) netip.Prefix {
	if !s.Migration.Known || s.Migration.Network.IsValid() {
		return s.Migration.Network
	}
	if n, ok := s.Node(s.Origins[proxmox.PartWatchdog].View); ok && n.IP.IsValid() {
		return netip.PrefixFrom(n.IP, n.IP.BitLen())
	}
	return netip.Prefix{}
}

// siteNames returns the sites by node name.
func siteNames(c topology.Cluster) map[string]string {
	out := map[string]string{}
	for _, n := range c.Nodes {
		if n.Site != "" {
			out[n.Name] = n.Site
		}
	}
	return out
}

// lint returns the weak points. It checks again from time to time, and after each change of corosync.conf.
func (j *judge) lint(now time.Time) []checker.Finding {
	p := j.plan
	if p == nil || len(j.agent.config.Hosts) > 0 {
		return nil
	}
	known := j.agent.ways.Load()
	if m := &j.weak; m.plan == p && m.ways == known && now.Sub(m.at) < lintEvery {
		return m.found
	}
	pve := j.agent.pve()
	in := lint.Input{
		Config: p.config, Addresses: p.addresses, Status: j.status, Local: p.local,
		Sites: siteNames(j.cluster), Proxmox: j.agent.config.Proxmox != nil, Migration: migration(pve),
		Armed: pve.HA.State == proxmox.HAArmed,
	}
	if h := j.agent.host.Load(); h != nil {
		in.Interfaces, in.Routes, in.Unsynced, in.Key = h.interfaces, j.agent.routes(p), h.unsynced, h.key
	}
	j.weak = lintMemo{p, known, now, lint.Check(in)}
	return j.weak.found
}
