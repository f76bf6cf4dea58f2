package placement

import (
	"net/netip"
	"slices"
	"strings"
)

// This file finds out whether a server is a node, or a guest of one.

// Server is a server that is a node, or a guest of it.
type Server struct {
	Node string `json:"node"`

	// Guest is the id of that guest. It is empty for the node itself.
	Guest string `json:"guest,omitempty"`
}

// Whereabouts says what a shared storage fails with. The zero value is that of a storage at an unknown site.
type Whereabouts struct {
	// Hosts has those of its servers that are nodes or guests. Beyond says that it has other servers, too.
	Hosts  []Server `json:"hosts,omitempty"`
	Beyond bool     `json:"beyond,omitempty"`

	// Site is where the settings put the servers that are not in Hosts.
	Site string `json:"site,omitempty"`

	// Ceph says that it is in the cluster's own Ceph.
	Ceph bool `json:"ceph,omitempty"`

	// Unsure says that a server which is not in Hosts may be a node or a guest all the same. With Ceph, it says that the
	// places of the copies are unknown.
	Unsure bool `json:"unsure,omitempty"`
}

// Sighting is what a node knows of a server.
type Sighting struct {
	Addresses []netip.Addr

	// MACs has its hardware addresses. It is empty if a router lies before it.
	MACs []string
}

// Evidence is what shows where the servers are.
type Evidence struct {
	// Servers has a Sighting by address or host name.
	Servers map[string]Sighting

	// Addresses has those of each node, as far as they are known. Told has the nodes whose agents have told all of theirs.
	Addresses map[string][]netip.Addr
	Told      []string

	// Sites has the sites of the settings, by the name of the storage.
	Sites map[string]string

	// CephMonitors has the addresses of the monitors of the cluster's own Ceph. CephKnown says that its data is examined.
	CephMonitors []string
	CephKnown    bool
}

// sighting returns what is known of a server. An address needs no look-up.
func (e *Evidence) sighting(server string) Sighting {
	s := e.Servers[server]
	if addr, err := netip.ParseAddr(server); err == nil {
		s.Addresses = []netip.Addr{addr.Unmap().WithZone("")}
	}

	return s
}

// HostOf returns the node or guest that is the server with an address or host name. It returns false if none is known to be.
func (c *Cluster) HostOf(server string, e *Evidence) (Server, bool) {
	seen := e.sighting(server)
	isServer := func(a netip.Addr) bool { return !a.IsLoopback() && slices.Contains(seen.Addresses, a) }

	for _, n := range c.Nodes {
		if strings.EqualFold(n.Name, server) || slices.ContainsFunc(e.Addresses[n.Name], isServer) {
			return Server{Node: n.Name}, true
		}
	}

	for i := range c.Demands {
		d := &c.Demands[i]
		if !slices.ContainsFunc(seen.MACs, func(mac string) bool { return slices.Contains(d.MACs, mac) }) {
			continue
		}
		if id, node := c.Find(d.ID); id != "" {
			return Server{Node: node, Guest: id}, true
		}
	}

	return Server{}, false
}

// Locate returns the shared storages with their Whereabouts.
func (c *Cluster) Locate(e *Evidence) []SharedStorage {
	all := slices.Clone(c.Storages)
	complete := c.knowsAllHosts(e)

	for i := range all {
		s := &all[i]
		s.Whereabouts = c.whereabouts(s.Servers, e.Sites[s.Name], complete, e)

		if s.inOwnCeph(e) {
			s.Whereabouts = Whereabouts{Ceph: true, Unsure: !e.CephKnown}
		}
	}

	return all
}

// LocateDevice returns the Whereabouts of the QDevice's server. site is where the settings put it, or "".
func (c *Cluster) LocateDevice(server, site string, e *Evidence) Whereabouts {
	return c.whereabouts([]string{server}, site, c.knowsAllHosts(e), e)
}

// whereabouts returns what some servers fail with. complete is the result of knowsAllHosts.
func (c *Cluster) whereabouts(servers []string, site string, complete bool, e *Evidence) Whereabouts {
	w := Whereabouts{Site: site, Unsure: len(servers) == 0}

	for _, server := range servers {
		if host, found := c.HostOf(server, e); found {
			w.Hosts = append(w.Hosts, host)
		} else {
			w.Beyond, w.Unsure = true, w.Unsure || !complete || len(e.Servers[server].MACs) == 0
		}
	}

	return w
}

// inOwnCeph reports whether a storage is in the Ceph of /etc/pve/ceph.conf, which Proxmox VE uses unless monhost is set.
func (s *SharedStorage) inOwnCeph(e *Evidence) bool {
	ownMonitor := func(server string) bool { return slices.Contains(e.CephMonitors, strings.ToLower(server)) }

	return (s.Kind == "rbd" || s.Kind == "cephfs") && (len(s.Servers) == 0 || slices.ContainsFunc(s.Servers, ownMonitor))
}

// knowsAllHosts reports whether the addresses of all running nodes, and the hardware addresses of all their guests, are known.
func (c *Cluster) knowsAllHosts(e *Evidence) bool {
	read := make(map[string]bool, len(c.Demands))
	for i := range c.Demands {
		read[c.Demands[i].ID] = true
	}

	silent := func(n Node) bool { return !n.Away && !slices.Contains(e.Told, n.Name) }
	unread := func(g Group) bool {
		return g.State != Down && slices.ContainsFunc(g.IDs, func(id string) bool { return !read[id] })
	}

	return !slices.ContainsFunc(c.Nodes, silent) && !slices.ContainsFunc(c.Guests, unread)
}

// DeviceHost returns the node that is the QDevice's server, or runs it as a guest; "" if none is known to.
func (c *Cluster) DeviceHost() string {
	if c.DeviceGuest == "" {
		return c.DeviceNode
	}

	_, node := c.Find(c.DeviceGuest)

	return node
}
