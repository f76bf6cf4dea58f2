package agent

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// weakPoints runs package lint on the live cluster. It belongs to the judge's goroutine.
type weakPoints struct {
	proxmox   bool
	probePort uint16

	// The last check had this input.
	at     time.Time
	plan   *plan
	routes *routeTable
	facts  *machineFacts

	found []checker.Finding
	ports []whatif.Port // These ports of this node carry several links.
}

// lintEvery is how often weak points are checked while corosync.conf stays the same.
const lintEvery = 5 * time.Second

// check finds the weak points again from time to time, and after each change of corosync.conf, a route or a port.
func (w *weakPoints) check(now time.Time, m *merged, pve proxmox.Snapshot, facts *machineFacts, routes *routeTable) {
	p := m.plan
	recent := w.plan == p && w.routes == routes && w.facts == facts && now.Sub(w.at) < lintEvery
	if p == nil || recent {
		return
	}
	w.at = now
	w.plan = p
	w.routes = routes
	w.facts = facts

	in := lint.Input{
		Config:    p.config,
		Addresses: p.addresses,
		Status:    m.status,
		Local:     p.local,
		Sites:     siteNames(m.cluster),
		Proxmox:   w.proxmox,
		Migration: migration(pve),
		Armed:     pve.HA.State == proxmox.HAArmed,
		ProbePort: w.probePort,
	}
	if facts != nil {
		in.Interfaces = facts.interfaces
		in.Routes = routes.forLint(p)
		in.Unsynced = facts.unsynced
		in.Key = facts.key
		in.Package = facts.corosync
		in.ClusterPackage, in.HAPackage = facts.pveCluster, pve.HAVersion
	}

	w.found = withoutStockWarnings(lint.Check(in))
	w.ports = sharedPorts(in)
}

// sharedPorts returns the ports of this node that carry several links.
func sharedPorts(in lint.Input) (ports []whatif.Port) {
	links := lint.SharedPorts(in.Interfaces)
	for _, name := range slices.Sorted(maps.Keys(links)) {
		ports = append(ports, whatif.Port{Name: name, Node: in.Local, Links: links[name]})
	}
	return ports
}

// migration returns the network for migrations: the configured one, or the address of this node's host name.
func migration(s proxmox.Snapshot) netip.Prefix {
	if !s.Migration.Known || s.Migration.Network.IsValid() {
		return s.Migration.Network
	}
	if n, ok := s.Node(s.Origins[proxmox.PartWatchdog].View); ok && n.IP.IsValid() {
		return netip.PrefixFrom(n.IP, n.IP.BitLen())
	}
	return netip.Prefix{}
}

// siteNames returns the sites by node name.
func siteNames(c topology.Cluster) map[string]string {
	out := map[string]string{}
	for _, n := range c.Nodes {
		if n.Site != "" {
			out[n.Name] = n.Site
		}
	}
	return out
}

// withoutStockWarnings makes a hint of the warning about a single link, which is what pvecm sets up. A warning that every
// new cluster has for good would hide real ones; `quorumwatch lint` still calls it serious.
func withoutStockWarnings(found []checker.Finding) []checker.Finding {
	for i := range found {
		if found[i].Code == lint.CodeSingleLink {
			found[i].Severity = min(found[i].Severity, checker.Info)
		}
	}
	return found
}
