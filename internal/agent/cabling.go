package agent

import (
	"context"
	"net/netip"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// devicePath stands for the path to the quorum device where the number of a link is expected.
const devicePath = -1

// cabling finds the links whose ports are unknown, and those whose ports also carry the path to the quorum device. ring has
// the interfaces of the links.
func (h *hostFacts) cabling(ctx context.Context, p *plan, ring []nic.Interface) *checker.Cabling {
	if len(ring) == 0 {
		return nil
	}

	cabling := &checker.Cabling{UnknownLinks: lint.LinksWithoutPort(p.config, ring)}
	towards := h.deviceInterfaces(ctx, p)
	cabling.DeviceKnown = len(towards) > 0 && !slices.ContainsFunc(towards, func(i nic.Interface) bool { return len(i.Ports) == 0 })

	for _, links := range lint.SharedPorts(slices.Concat(ring, towards)) {
		if links[0] == devicePath {
			cabling.DeviceLinks = append(cabling.DeviceLinks, links[1:]...)
		}
	}
	slices.Sort(cabling.DeviceLinks)
	cabling.DeviceLinks = slices.Compact(cabling.DeviceLinks)

	return cabling
}

// deviceInterfaces returns the interfaces from which the quorum device's server is reached; none if that is unknown.
func (h *hostFacts) deviceInterfaces(ctx context.Context, p *plan) []nic.Interface {
	if h.host.Source == nil {
		return nil
	}

	servers, _ := (&device{resolver: h.resolver}).serverAddrs(ctx, p.config) // The task of the device reports a bad name.
	sources := map[netip.Addr]int{}
	for _, server := range servers {
		if source, err := h.host.Source(server.Addr()); err == nil {
			sources[source] = devicePath
		}
	}
	if len(sources) == 0 {
		return nil
	}

	found, _ := h.host.Interfaces(sources) // The same call for the ring addresses has logged the error.

	return found
}
