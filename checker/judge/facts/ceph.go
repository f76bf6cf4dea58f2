package facts

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// placeCeph returns where the monitors run, which are down, and where the pools have their copies. It returns nil if ceph.conf
// names no monitor.
func placeCeph(f *Facts) *whatif.Ceph {
	s, c := &f.In.Proxmox, &f.In.Cluster
	if len(s.CephMonitors) == 0 {
		return nil
	}

	var hosts []whatif.Host
	for _, n := range c.Nodes {
		host := whatif.Host{Name: f.NodeName(n.ID), Rings: map[int]string{}}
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

	ceph := whatif.PlaceMonitors(s.CephMonitors, hosts, device)
	if data := f.In.Ceph; data != nil {
		if data.Quorum != nil {
			ceph = whatif.PlaceQuorum(data.Quorum, hosts, device)
		}
		ceph.PlaceData(*data, hosts)
	}

	return ceph
}
