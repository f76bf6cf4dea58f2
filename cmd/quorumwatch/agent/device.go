package agent

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/tcpprobe"
)

// deviceCheckEvery is how often the agent looks whether corosync.conf has changed the quorum device.
const deviceCheckEvery = time.Second

// device probes the path to the server of the quorum device, for as long as corosync.conf has one.
type device struct {
	planner  *planner
	knock    tcpprobe.Func
	resolver corosync.Resolver
	changed  signal // It is raised when the state of the path changes.
	log      zerolog.Logger
	path     atomic.Pointer[tcpprobe.Path]
}

// Latest returns what is known about the path.
func (d *device) Latest() tcpprobe.Path { return valueOf(&d.path) }

func (d *device) run(ctx context.Context, liveness *liveness) error {
	liveness.idle()
	select {
	case <-ctx.Done():
		return nil
	case <-d.planner.loaded:
	}

	var watched []netip.AddrPort
	stop := func() {}
	defer func() { stop() }()

	var planned *plan
	var resolved time.Time

	for {
		if p := d.planner.Latest(); p != nil && (p != planned || time.Since(resolved) >= recheck) {
			// The old addresses stay while the name does not resolve: the name server may be behind the same cut.
			addrs, err := d.serverAddrs(ctx, p.config)
			if (err == nil || p != planned) && !slices.Equal(addrs, watched) {
				stop()
				stop = d.knockAt(ctx, addrs)
				watched = addrs
			}

			planned = p
			resolved = time.Now()
		}

		if !liveness.tick(ctx, deviceCheckEvery) {
			return nil
		}
	}
}

// serverAddrs returns the addresses of the device's server, sorted; none if there is no device.
func (d *device) serverAddrs(ctx context.Context, c *corosync.Config) ([]netip.AddrPort, error) {
	device := c.Quorum.Device
	if device == nil || device.Host == "" {
		return nil, nil
	}
	if ip, err := netip.ParseAddr(device.Host); err == nil {
		return []netip.AddrPort{netip.AddrPortFrom(ip, c.DevicePort())}, nil
	}

	network := "ip"
	if version := c.Values["quorum.device.net.force_ip_version"].Text; version == "4" || version == "6" {
		network += version
	}

	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	ips, err := d.resolver.LookupNetIP(ctx, network, device.Host)

	var addrs []netip.AddrPort
	for _, ip := range ips {
		addrs = append(addrs, netip.AddrPortFrom(ip.Unmap(), c.DevicePort()))
	}
	slices.SortFunc(addrs, netip.AddrPort.Compare)

	return addrs, err
}

// startProbes starts the probes of a server, and returns the function that ends them.
func (d *device) knockAt(ctx context.Context, addrs []netip.AddrPort) (stop func()) {
	if len(addrs) == 0 {
		return func() {}
	}

	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})

	// A probe that cannot be sent says nothing about the path, which stays unknown.
	probeOrGiveUp := func(limited context.Context, to netip.AddrPort) (time.Duration, int, error) {
		rtt, repeated, err := d.knock(limited, to)
		if errors.Is(err, errors.ErrUnsupported) {
			d.log.Warn().Err(err).Msg("the server of the QDevice is not probed; only corosync-qdevice tells whether it answers")
			cancel()
		}
		return rtt, repeated, err
	}

	go func() {
		defer close(ended)
		tcpprobe.Watch(ctx, probeOrGiveUp, addrs, func(path tcpprobe.Path) {
			if old := d.path.Swap(&path); old == nil || old.State != path.State {
				d.changed.raise()
			}
		})
	}()

	return func() {
		cancel()
		<-ended
		d.path.Store(nil)
	}
}
