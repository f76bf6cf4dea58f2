package agent

import (
	"cmp"
	"context"
	"net/netip"
	"os"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/counters"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/nic/kernel"
	"github.com/quorumwatch/quorumwatch/probe/nic/netdev"
	"github.com/quorumwatch/quorumwatch/probe/route"
	"github.com/quorumwatch/quorumwatch/probe/udp"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Host provides facts about this host: the interfaces of its addresses and their counters, and whether its clock is synchronized.
type Host struct {
	Interfaces          func(ends []netdev.End) ([]nic.Interface, error)
	PortsChanged        func() bool // since the last call of Interfaces; may be nil
	Route               func(from, to netip.Addr) (route.Route, error)
	Trace               func(ctx context.Context, from, to netip.AddrPort, bytes int) (route.Trace, error)
	ClockUnsynchronized func() (bool, error)
	Counters            func(interfaces map[string]uint8) []counters.Counter // as kernel.Meter.Read
	Sent                func(name string) (uint64, bool)                     // as kernel.Sent; may be nil
	Source              func(to netip.Addr) (netip.Addr, error)              // of packets to another host; may be nil
	Neighbours          func(of []netip.Addr) []string                       // as kernel.Neighbours; may be nil
	SocketTOS           func(at netip.AddrPort) (uint8, bool)                // as host.SocketTOS; may be nil

	// These concern the disk below pmxcfs, and may be nil.
	Space func() (host.Space, error)
	Touch func(stateDir string, flush bool) // as host.Touch
}

// Machine returns the real host.
func Machine() *Host {
	watcher := &netdev.Watcher{}

	return &Host{
		Interfaces:          watcher.Read,
		PortsChanged:        watcher.Changed,
		Route:               kernel.Route,
		Trace:               udp.Trace,
		ClockUnsynchronized: kernel.ClockUnsynchronized,
		Counters:            new(kernel.Meter).Read,
		Sent:                kernel.Sent,
		Source:              host.Route,
		Neighbours:          kernel.Neighbours,
		SocketTOS:           host.SocketTOS,
		Space:               func() (host.Space, error) { return host.SpaceOf(host.SystemDisk) },
		Touch:               func(stateDir string, flush bool) { host.Touch(host.SystemDisk, stateDir, flush) },
	}
}

const (
	hostEvery = 30 * time.Second // Everything is read this often.

	// glanceEvery is how often the state of the ports is checked. Other nodes learn of a change within two seconds.
	glanceEvery = 500 * time.Millisecond
)

// hostFacts follows what seldom changes on this host. That is a separate task because the kernel can block a request while
// a port is configured.
type hostFacts struct {
	host     *Host
	planner  *planner
	resolver corosync.Resolver
	log      zerolog.Logger
	changed  signal // It is raised after each reading.
	newest   atomic.Pointer[machineFacts]

	speeds  speeds
	storage storageWatch

	// clockUnknown is set while the kernel does not tell the state of its clock.
	clockUnknown bool
}

// machineFacts is one reading of hostFacts.
type machineFacts struct {
	interfaces []nic.Interface
	cabling    *checker.Cabling
	unsynced   bool
	key        lint.KeyFile
	corosync   string // It is the version of the package.
	pveCluster string // It is the version of the package.
}

// Latest returns the last reading, or nil before the first.
func (h *hostFacts) Latest() *machineFacts { return h.newest.Load() }

func (h *hostFacts) run(ctx context.Context, liveness *liveness) error {
	h.planner.await(ctx)
	h.speeds = speeds{}
	installed := proxmox.InstalledPackage{Name: "corosync"} // Only that shows which fixes Proxmox has added.
	pveCluster := proxmox.InstalledPackage{Name: "pve-cluster"}

	var (
		facts machineFacts
		ends  []netdev.End
		at    time.Time
		last  *plan
	)
	for {
		p := h.planner.Latest()
		due := h.storage.changed() || p != last || time.Since(at) >= hostEvery

		if p != nil && due {
			at, last = time.Now(), p
			ends = append(linkEnds(p), h.deviceEnds(h.deviceServers(ctx, p))...)
			ends = append(ends, h.storageEnds(ctx, h.storage.use)...)
			facts.unsynced = h.clockUnsynchronized()
			facts.key = host.LintKey(cmp.Or(p.settings.KeyFile, p.config.KeyFile))
			facts.corosync = installed.Version(os.DirFS("/"))
			facts.pveCluster = pveCluster.Version(os.DirFS("/"))
		}
		if p != nil && (due || h.host.PortsChanged != nil && h.host.PortsChanged()) {
			facts.interfaces, facts.cabling = h.readCabling(p, ends)
			h.newest.Store(new(facts))
			h.changed.raise()
		}

		if !liveness.pause(ctx, glanceEvery) {
			return nil
		}
	}
}

// clockUnsynchronized reports whether the clock is known to be unsynchronized. It warns once if the kernel does not tell,
// because a missing finding would pass for a good clock.
func (h *hostFacts) clockUnsynchronized() bool {
	unsynchronized, err := h.host.ClockUnsynchronized()
	if err != nil && !h.clockUnknown {
		h.log.Warn().Err(err).Msg("it is unknown whether the clock is synchronized; let the agent's unit allow the system call adjtimex")
	}

	h.clockUnknown = err != nil
	return unsynchronized
}

// interfaceMTU returns the MTU of the interface with a local address, or 0 if it is unknown. f may be nil.
func (f *machineFacts) interfaceMTU(local netip.Addr) int {
	if f == nil {
		return 0
	}

	for i := range f.interfaces {
		if f.interfaces[i].Address == local {
			return f.interfaces[i].MTU
		}
	}
	return 0
}

// portName returns the name of the port through which packets from an address leave, or "" if that is unknown. Several
// ports have the name of their bond.
func (f *machineFacts) portName(local netip.Addr) string {
	if f == nil {
		return ""
	}

	for i := range f.interfaces {
		switch x := &f.interfaces[i]; {
		case x.Address != local:
		case len(x.Ports) == 1:
			return x.Ports[0].Name
		case len(x.Bonds) == 1:
			return x.Bonds[0].Name
		default:
			return x.Name
		}
	}
	return ""
}
