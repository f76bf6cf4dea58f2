package facts

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// placeMonitors returns where the monitors in ceph.conf run; nil if there are none. name returns the name of a node.
func placeMonitors(s *proxmox.Snapshot, c *topology.Cluster, name func(id uint32) string) *whatif.Ceph {
	if len(s.CephMonitors) == 0 {
		return nil
	}

	var hosts []whatif.Host
	for _, n := range c.Nodes {
		host := whatif.Host{Name: name(n.ID), Rings: map[int]string{}}
		for link, addr := range n.Addrs {
			host.Rings[link] = addr.String()
		}
		if i := slices.IndexFunc(s.Nodes, func(m proxmox.Node) bool { return m.Name == host.Name }); i >= 0 {
			host.Other = s.Nodes[i].IP.String()
		}
		hosts = append(hosts, host)
	}

	device := ""
	if d := c.Quorum.Device; d != nil {
		device = d.Host
	}

	return whatif.PlaceMonitors(s.CephMonitors, hosts, device)
}
