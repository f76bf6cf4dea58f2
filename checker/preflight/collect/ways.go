package collect

import (
	"net"
	"net/netip"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/probe/nic/kernel"
	"github.com/quorumwatch/quorumwatch/probe/nic/netdev"
)

// ways asks the kernel through which interfaces migrations and links leave for each other node.
func ways(host *netdev.Snapshot, r *checker.Report, f *migrate.Facts) map[string]migrate.Way {
	all := map[string]migrate.Way{}

	for _, n := range r.Cluster.Nodes {
		if n.ID == r.Node.ID {
			continue
		}

		way := migrate.Way{Links: map[int]migrate.Carrier{}}
		if f.Settings.Origin != migrate.Unread {
			way.Migration = toward(host, netip.Addr{}, destination(n, f.Hosts[n.Name], f.Settings.Network))
		}
		if f.Settings.ReplicationApart {
			way.Replication = toward(host, netip.Addr{}, destination(n, f.Hosts[n.Name], f.Settings.ReplicationNetwork))
		}

		for i := range r.Paths {
			if p := &r.Paths[i]; p.Peer.ID == n.ID {
				way.Links[p.Link] = toward(host, p.Local, p.Remote)
			}
		}

		all[n.Name] = way
	}

	return all
}

// destination returns an address with the same route as a node's address in a network, or an invalid one. host is that of its
// name, which counts without a network.
func destination(n checker.Node, host netip.Addr, network netip.Prefix) netip.Addr {
	if !network.IsValid() || network.Contains(host) {
		return host
	}

	for _, text := range n.Addresses {
		if ring, err := netip.ParseAddr(text); err == nil && network.Contains(ring) {
			return ring
		}
	}

	// Only the node itself knows its address. Any other will do if the whole network is on one of our interfaces.
	own, _ := net.InterfaceAddrs() // Without them the way is unknown.
	for _, subnet := range prefixes(own) {
		if network.Contains(subnet.Addr()) && subnet.Bits() <= network.Bits() {
			return neighbour(subnet.Addr(), network)
		}
	}

	return netip.Addr{}
}

// neighbour returns another address in the same network.
func neighbour(own netip.Addr, network netip.Prefix) netip.Addr {
	if first := network.Addr().Next(); first != own {
		return first
	}

	return own.Next()
}

func prefixes(addresses []net.Addr) (all []netip.Prefix) {
	for _, a := range addresses {
		if p, err := netip.ParsePrefix(a.String()); err == nil {
			all = append(all, p)
		}
	}

	return all
}

// toward returns the interface of the route between two addresses, or one without a name. from may be invalid.
func toward(host *netdev.Snapshot, from, to netip.Addr) migrate.Carrier {
	if !to.IsValid() {
		return migrate.Carrier{}
	}

	route, err := kernel.Route(from, to)
	if err != nil {
		return migrate.Carrier{}
	}

	i := host.Below(route.Interface, to)

	c := migrate.Carrier{Name: i.Name, Below: i.Below, Ports: i.Ports}
	for _, b := range i.Bonds {
		c.Bonds = append(c.Bonds, b.Name)
	}

	return c
}
