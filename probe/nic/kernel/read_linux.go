package kernel

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"

	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/nic/netdev"
	"github.com/quorumwatch/quorumwatch/probe/route"
)

const sysNet = "/sys/class/net"

// Read returns the interfaces of this host's ring addresses, sorted by link. ring maps each address to its link. Addresses that no interface has are left out.
func Read(ring map[netip.Addr]int) ([]nic.Interface, error) {
	var ends []netdev.End
	for addr, link := range ring {
		ends = append(ends, netdev.End{Link: link, Addr: addr})
	}

	return netdev.Read(ends)
}

// Route returns the route of packets from an address of this host to another host. The kernel's policy rules for the source address apply.
func Route(from, to netip.Addr) (route.Route, error) {
	routes, err := netlink.RouteGetWithOptions(to.AsSlice(), &netlink.RouteGetOptions{SrcAddr: from.AsSlice()})
	if err != nil || len(routes) == 0 {
		return route.Route{}, fmt.Errorf("nic: route from %s to %s: %w", from, to, err)
	}
	l, err := netlink.LinkByIndex(routes[0].LinkIndex)
	if err != nil {
		return route.Route{}, fmt.Errorf("nic: interface of the route to %s: %w", to, err)
	}
	out := route.Route{Interface: l.Attrs().Name, Source: from, MTU: cmp.Or(routes[0].MTU, l.Attrs().MTU)}
	if netdev.IsTunnel(l.Type()) {
		out.Tunnel = l.Type()
	}
	out.Gateway, _ = netip.AddrFromSlice(routes[0].Gw) // invalid without a gateway
	out.Gateway = out.Gateway.Unmap()
	return out, nil
}

// Neighbours returns the hardware addresses that the kernel has learned for some hosts. It has none for a host behind a
// router.
func Neighbours(of []netip.Addr) (macs []string) {
	if len(of) == 0 {
		return nil
	}

	all, _ := netlink.NeighList(0, netlink.FAMILY_ALL) // After an error, what was read is still true.
	for _, n := range all {
		if addr, _ := netip.AddrFromSlice(n.IP); len(n.HardwareAddr) > 0 && slices.Contains(of, addr.Unmap()) {
			macs = append(macs, n.HardwareAddr.String())
		}
	}

	return macs
}
