package measure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/tcpprobe"
)

// Approach examines the way to a site beside a measurement with c: the interfaces, the largest packet on each path, and the
// path to the QDevice of the planned file, if it has one. Call the returned function when that measurement has ended.
func (h *Host) Approach(ctx context.Context, c Config, planned *corosync.Config, knock tcpprobe.Func) (finish func() whatif.Approach) {
	ctx, cancel := context.WithCancel(ctx)
	var searches sync.WaitGroup

	sizes := make([]whatif.PathSize, len(c.Targets))
	for i, t := range c.Targets {
		own := c
		for own.From == c.From {
			own.From = corosync.PortsOf(h.Conf).Spare(host.FreePort())
		}

		searches.Go(func() {
			// An error leaves the size unknown, and so does a device that drops large packets at random.
			if o, err := Largest(ctx, own, t); err == nil && (o.Largest.Sharp() || !o.Largest.Limited()) {
				sizes[i] = whatif.PathSize{Node: t.Node, Link: t.Link, Largest: o.Largest.Packet(t.Remote), Limited: o.Largest.Limited()}
			}
		})
	}

	stopDevice := func() *whatif.DevicePath { return nil }
	if d := planned.Quorum.Device; d != nil && d.Host != "" {
		stopDevice = watchDevice(ctx, knock, d.Host, planned.DevicePort())
	}

	return func() whatif.Approach {
		defer cancel()
		searches.Wait()

		return whatif.Approach{
			Interfaces: h.exits(c.Targets),
			Sizes:      slices.DeleteFunc(sizes, func(s whatif.PathSize) bool { return s.Largest == 0 }),
			Detours:    h.detours(c.Targets),
			Device:     stopDevice(),
		}
	}
}

// exits returns the interface of each link. Unlike Corosync's links, those of a measurement can have the same local address.
func (h *Host) exits(targets []Target) []nic.Interface {
	byAddress, byLink := h.lint(targets).Interfaces, []nic.Interface{}

	for _, t := range targets {
		i := slices.IndexFunc(byAddress, func(x nic.Interface) bool { return x.Address == t.Local })
		if i >= 0 && !slices.ContainsFunc(byLink, func(x nic.Interface) bool { return x.Link == t.Link }) {
			exit := byAddress[i]
			exit.Link = t.Link
			byLink = append(byLink, exit)
		}
	}

	return byLink
}

// detours names the links whose probes do not leave from this node's address on that link. They have measured another network,
// such as that for management.
func (h *Host) detours(targets []Target) (clauses []string) {
	for _, t := range targets {
		i := slices.IndexFunc(h.ring, func(a corosync.Address) bool { return a.Node == h.Local && a.Link == t.Link })
		if i >= 0 && h.ring[i].Addr != t.Local {
			clauses = append(clauses, fmt.Sprintf("the probes to %s left from %s, but link %d uses %s", t.Remote, t.Local, t.Link, h.ring[i].Addr))
		}
	}

	return clauses
}

// deviceWait is the longest time that the end of a measurement waits for the first result about the QDevice.
const deviceWait = 5 * time.Second

// watchDevice probes the server of a QDevice as an agent does, until the returned function is called.
func watchDevice(ctx context.Context, knock tcpprobe.Func, name string, port uint16) (stop func() *whatif.DevicePath) {
	d := &whatif.DevicePath{Host: name, Port: port, Error: "the measurement ended before the server answered"}
	ctx, cancel := context.WithCancelCause(ctx)
	known, ended := make(chan struct{}), make(chan struct{})
	isKnown := sync.OnceFunc(func() { close(known) })

	probeOrGiveUp := func(limited context.Context, to netip.AddrPort) (time.Duration, int, error) {
		rtt, repeated, err := knock(limited, to)
		if errors.Is(err, errors.ErrUnsupported) {
			cancel(err)
		}
		return rtt, repeated, err
	}

	go func() {
		defer close(ended)
		defer isKnown()

		ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip", name)
		if err != nil || len(ips) == 0 {
			d.Error = "this is neither an address nor a name that resolves"
			return
		}
		var addrs []netip.AddrPort
		for _, ip := range ips {
			addrs = append(addrs, netip.AddrPortFrom(ip.Unmap(), port))
		}

		was := tcpprobe.Unknown
		tcpprobe.Watch(ctx, probeOrGiveUp, addrs, func(p tcpprobe.Path) {
			addDeviceState(d, was, p)
			if was = p.State; was != tcpprobe.Unknown {
				isKnown()
			}
		})
		if err := context.Cause(ctx); errors.Is(err, errors.ErrUnsupported) {
			d.Answered, d.Error = false, "this process cannot probe it ("+err.Error()+"); run check as root"
		}
	}()

	return func() *whatif.DevicePath {
		select {
		case <-known:
		case <-time.After(deviceWait):
		}
		cancel(nil)
		<-ended

		return d
	}
}

// addDeviceState adds a new state of the path to the QDevice to its figures.
func addDeviceState(d *whatif.DevicePath, was tcpprobe.State, p tcpprobe.Path) {
	switch {
	case p.State == tcpprobe.Open:
		d.Answered, d.Error = true, ""
		d.RTT = cmp.Or(format.Seconds(p.RTT), d.RTT)
		d.Loss, d.Lossy = max(d.Loss, p.Loss), d.Lossy || p.Lossy
	case was == tcpprobe.Open:
		d.Outages++
	case d.Answered:
	case p.State == tcpprobe.Closed:
		d.Error = "the host or a firewall refuses the connection"
	case p.State == tcpprobe.Silent:
		d.Error = "nothing answers"
	}
}
