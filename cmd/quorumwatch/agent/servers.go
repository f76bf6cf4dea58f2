package agent

import (
	"context"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// serversEvery is how often the list of the servers is checked. Their addresses are renewed after hostEvery.
const serversEvery = 2 * time.Second

// servers follows the addresses of the servers of the shared storages and of the QDevice. It sends them nothing. That is a
// task of its own, because a name server may not answer.
type servers struct {
	plans      func() *plan
	pve        func() proxmox.Snapshot
	resolver   corosync.Resolver
	neighbours func(of []netip.Addr) []string // It may be nil.

	newest atomic.Pointer[map[string]placement.Sighting]
}

func (s *servers) run(ctx context.Context, liveness *liveness) error {
	var (
		last []string
		at   time.Time
	)
	for {
		if names := s.names(); !slices.Equal(names, last) || time.Since(at) >= hostEvery {
			last, at = names, time.Now()
			s.newest.Store(new(s.sight(ctx, names)))
		}

		if !liveness.pause(ctx, serversEvery) {
			return nil
		}
	}
}

// names returns the addresses or host names of the servers, each once.
func (s *servers) names() (names []string) {
	if name := deviceServer(s.plans()); name != "" {
		names = append(names, name)
	}
	if c := s.pve().Placement; c != nil {
		for i := range c.Storages {
			names = append(names, c.Storages[i].Servers...)
		}
	}
	slices.Sort(names)

	return slices.Compact(names)
}

// deviceServer returns the address or host name of the QDevice's server, or "". p may be nil.
func deviceServer(p *plan) string {
	if p == nil || p.config == nil || p.config.Quorum.Device == nil {
		return ""
	}

	return p.config.Quorum.Device.Host
}

// sight looks some servers up. What cannot be found now stays as it was.
func (s *servers) sight(ctx context.Context, names []string) map[string]placement.Sighting {
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()

	all, earlier := map[string]placement.Sighting{}, valueOf(&s.newest)
	for _, name := range names {
		seen := earlier[name]
		if addrs := s.resolve(ctx, name); len(addrs) > 0 && !slices.Equal(addrs, seen.Addresses) {
			seen = placement.Sighting{Addresses: addrs}
		}
		if s.neighbours != nil {
			if macs := s.neighbours(seen.Addresses); len(macs) > 0 {
				seen.MACs = macs
			}
		}
		all[name] = seen
	}

	return all
}

// resolve returns the addresses of a server in ascending order; none if its name cannot be resolved.
func (s *servers) resolve(ctx context.Context, name string) []netip.Addr {
	if addr, err := netip.ParseAddr(name); err == nil {
		return []netip.Addr{addr.Unmap().WithZone("")}
	}

	found, _ := s.resolver.LookupNetIP(ctx, "ip", name) // The answers say that the place of this server is unknown.

	addrs := make([]netip.Addr, len(found))
	for i, addr := range found {
		addrs[i] = addr.Unmap()
	}
	slices.SortFunc(addrs, netip.Addr.Compare)

	return addrs
}
