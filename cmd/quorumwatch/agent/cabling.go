package agent

import (
	"context"
	"net/netip"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/nic/netdev"
)

// devicePath stands for the path to the QDevice where the number of a link is expected.
const devicePath = -1

// linkEnds returns this node's ends of the links.
func linkEnds(p *plan) (ends []netdev.End) {
	for _, own := range p.addresses {
		if own.Node != p.local {
			continue
		}

		end := netdev.End{Link: own.Link, Addr: own.Addr}
		for _, other := range p.addresses {
			if other.Link == own.Link && other.Node != own.Node {
				end.Peers = append(end.Peers, other.Addr)
			}
		}
		ends = append(ends, end)
	}

	return ends
}

// deviceServers returns the addresses of the quorum device's server.
func (h *hostFacts) deviceServers(ctx context.Context, p *plan) (addrs []netip.Addr) {
	servers, _ := (&device{resolver: h.resolver}).serverAddrs(ctx, p.config) // The task of the device reports a bad name.
	for _, server := range servers {
		addrs = append(addrs, server.Addr())
	}

	return addrs
}

// deviceEnds returns this node's ends of the path to the QDevice; none if that is unknown.
func (h *hostFacts) deviceEnds(servers []netip.Addr) (ends []netdev.End) {
	if h.host.Source == nil {
		return nil
	}

	for _, server := range servers {
		if source, err := h.host.Source(server); err == nil {
			ends = netdev.AddPath(ends, devicePath, source, server)
		}
	}

	return ends
}

// readCabling returns the interfaces of the links, and what else depends on their ports.
func (h *hostFacts) readCabling(p *plan, ends []netdev.End) ([]nic.Interface, *checker.Cabling) {
	all, err := h.host.Interfaces(ends)
	if err != nil {
		h.log.Debug().Err(err).Msg("interfaces cannot be read")
	}

	var ring, towards, storage []nic.Interface
	for _, i := range all {
		switch i.Link {
		case devicePath:
			towards = append(towards, i)
		case storagePath:
			storage = append(storage, i)
		default:
			ring = append(ring, i)
		}
	}
	if len(ring) == 0 {
		return nil, nil
	}

	cabling := &checker.Cabling{UnknownLinks: lint.LinksWithoutPort(p.config, ring)}
	cabling.DeviceKnown = len(towards) > 0 && !slices.ContainsFunc(towards, func(i nic.Interface) bool { return len(i.Ports) == 0 })

	for _, links := range lint.SharedPorts(slices.Concat(towards, ring)) {
		if links[0] == devicePath {
			cabling.DeviceLinks = append(cabling.DeviceLinks, links[1:]...)
		}
	}
	slices.Sort(cabling.DeviceLinks)
	cabling.DeviceLinks = slices.Compact(cabling.DeviceLinks)

	cabling.Switches = uplinks(ring, p.config.Nodes)
	cabling.Faults = h.speeds.faults(ring)
	cabling.Users = linkUsers(ring, storage, ends)
	cabling.LinkPorts = linkPorts(ring)

	return ring, cabling
}

// linkPorts names the only physical port of each link, or else its interface. A link with several interfaces has no name.
func linkPorts(ring []nic.Interface) map[int]string {
	names := map[int]string{}
	for _, i := range ring {
		switch {
		case len(i.Also) > 0:
		case len(i.Ports) == 1:
			names[i.Link] = i.Ports[0].Name
		default:
			names[i.Link] = i.Name
		}
	}

	return names
}
