package lint

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// networkRules are about addresses, routes and MTUs.
var networkRules = []Rule{
	{
		Code:   "networks-overlap",
		threat: DependentLinks,
		Finds:  "the networks of two links' interfaces overlap on this node",
		Why:    "The kernel selects the interface by the destination of a packet, not by its source address. With overlapping networks, packets of both links leave through one interface, and either interface answers ARP requests: two links are configured, but only one is used.",
		Fix:    "give each link its own network",
		edits:  true,
		check: func(c *check) {
			for i, x := range c.Interfaces {
				for _, y := range c.Interfaces[:i] {
					if x.Link == y.Link || x.Name == y.Name || !hasNetwork(x) || !hasNetwork(y) || !x.Network.Overlaps(y.Network) {
						continue
					}
					a, b := x, y
					if a.Link > b.Link {
						a, b = b, a
					}
					c.add(true, fmt.Sprintf("links %d and %d", a.Link, b.Link),
						evidence{finding.LinkSubject(a.Link): a.Network.String(), finding.LinkSubject(b.Link): b.Network.String()},
						"%s of link %d on %s and %s of link %d on %s overlap", a.Network, a.Link, a.Name, b.Network, b.Link, b.Name)
				}
			}
		},
	},
	{
		Code:   CodeRouteElsewhere,
		threat: DependentLinks,
		Finds:  "packets to other nodes do not leave through the interface of this node's ring address",
		Why:    "A VPN client or a policy rule has changed the route to the other nodes. Replies take another path or get lost, tunnels carry smaller packets, and knet keeps the link down although the nodes answer pings.",
		Fix:    "restore the route: `ip route get PEER from ADDRESS` and `ip rule` show what changed it; Tailscale accepts no routes with --accept-routes=false",
		check: func(c *check) {
			for _, i := range c.Interfaces {
				nodes := map[string][]uint32{} // by interface
				for _, r := range c.Routes {
					hasAddress := r.Interface == i.Name || slices.Contains(i.Also, r.Interface)
					if r.Link != i.Link || hasAddress || i.Network.IsSingleIP() {
						continue
					}
					name := r.Interface
					if r.Tunnel != "" {
						name += " (tunnel: " + r.Tunnel + ")"
					}
					nodes[name] = append(nodes[name], r.Node)
				}
				for _, name := range slices.Sorted(maps.Keys(nodes)) {
					c.add(true, finding.LinkSubject(i.Link), evidence{"interface": name, "address": i.Address.String()},
						"packets to %s on link %d leave through %s, not through %s", c.nodeList(nodes[name]), i.Link, name, i.Name)
				}
			}
		},
	},
	{
		Code:  "link-routed",
		Finds: "packets to other nodes of a link pass through a router, because their addresses are outside the network of this node's interface",
		Why:   "Routers between nodes may be changed and restarted by people who are unaware of the cluster, and each router can fail. Corosync's developers do not recommend paths that a provider routes.",
		Fix:   "put the link's addresses into one network if you can; otherwise find out who runs the routers and when they are maintained; use another path for the second link",
		check: func(c *check) {
			for _, i := range c.Interfaces {
				var far []uint32
				for _, a := range c.Addresses {
					if a.Link == i.Link && a.Node != c.Local && c.Local != 0 && a.Addr.Is4() == i.Address.Is4() && !i.Network.Contains(a.Addr) {
						far = append(far, a.Node)
					}
				}
				if hasNetwork(i) && len(far) > 0 {
					c.add(false, finding.LinkSubject(i.Link), evidence{"network": i.Network.String(), "nodes": c.names(far)},
						"link %d reaches %s through a router: %s has %s", i.Link, c.nodeList(far), i.Name, i.Network)
				}
			}
		},
	},
	{
		Code:  "address-leased",
		Finds: "a ring address comes from DHCP or a router advertisement",
		Why:   "If the address is not renewed in time, it expires and the link fails. If it is assigned only after Corosync has started, the link is missing at boot. If the address changes, the node can no longer join.",
		Fix:   "configure ring addresses statically in /etc/network/interfaces",
		check: func(c *check) {
			for _, i := range c.Interfaces {
				if i.Leased {
					c.add(false, finding.LinkSubject(i.Link), nil, "address %s of link %d on %s is not static", i.Address, i.Link, i.Name)
				}
			}
		},
	},
	{
		Code:  "mtu-port",
		Finds: "an interface has a larger MTU than the port below it",
		Why:   "The port silently drops frames above its MTU: knet's pings pass, but its data does not.",
		Fix:   "give the port the MTU of the interface above it, or reduce the MTU of the interface",
		check: func(c *check) {
			for _, i := range c.Interfaces {
				for _, p := range i.Ports {
					if p.MTU > 0 && i.MTU > p.MTU {
						c.add(true, i.Name, nil, "%s has an MTU of %d but its port %s has only %d", i.Name, i.MTU, p.Name, p.MTU)
					}
				}
			}
		},
	},
	{
		Code:  "mtu-differs",
		Finds: "on one link, knet found different MTUs to the nodes of one site",
		Why:   "A node, or a switch in front of it, has a different MTU from the rest. knet uses the smallest MTU that it found for all nodes, but needs minutes to find it after a change, and large packets are lost meanwhile. Migrations and storage on the same network keep losing them.",
		Fix:   "compare the output of `ip link` on the nodes, and the switch ports; use the same MTU everywhere",
		check: func(c *check) {
			for _, r := range c.siteMTUs() {
				if r.least < r.most {
					small := slices.DeleteFunc(r.nodes, func(id uint32) bool { return r.mtu[id] == r.most })
					c.add(true, r.subject(), evidence{"nodes": c.names(small)},
						"on link %d knet's MTU to %s is only %d bytes, but %d bytes to other nodes", r.link, c.nodeList(small), r.least, r.most)
				}
			}
		},
	},
	{
		Code:  "mtu-path",
		Finds: "the path MTU that knet found to all nodes of a site is smaller than the MTU of this node's interface",
		Why:   "Part of the path has a smaller MTU than the interface: a switch without jumbo frames, a tunnel or a provider's network. Large packets are lost while pings pass, until knet has found the path MTU, and again after each change of the path.",
		Fix:   "set the MTU of the interface to that of the path, or, while every node is a member, set knet_mtu (Corosync 3.1.7 and later)",
		check: func(c *check) {
			for _, r := range c.siteMTUs() {
				i := slices.IndexFunc(c.Interfaces, func(i nic.Interface) bool { return i.Link == r.link })
				if i >= 0 && r.most < c.Interfaces[i].MTU-c.overhead(c.Interfaces[i]) {
					c.add(false, r.subject(), nil, "on link %d knet's MTU to %s is %d bytes, but %s has an MTU of %d",
						r.link, c.nodeList(r.nodes), r.most, c.Interfaces[i].Name, c.Interfaces[i].MTU)
				}
			}
		},
	},
}

// hasNetwork reports whether an interface has a network that is known. A single address (/32, /128) has none: it belongs to a routed
// fabric, whose packets may leave through any port.
func hasNetwork(i nic.Interface) bool { return i.Network.IsValid() && !i.Network.IsSingleIP() }

// siteMTU holds the MTUs that knet found to the nodes of one site on a link.
type siteMTU struct {
	link        int
	site        string
	nodes       []uint32
	mtu         map[uint32]int
	most, least int
}

func (r *siteMTU) subject() string {
	if r.site == "" {
		return finding.LinkSubject(r.link)
	}
	return finding.LinkSubject(r.link) + " to site " + r.site
}

// siteMTUs groups the MTUs that knet found by link and site. It returns nothing if knet_mtu sets the MTU.
func (c *check) siteMTUs() (out []siteMTU) {
	const least = 600 // until its discovery is finished, knet reports 469
	site := map[uint32]string{}
	for _, n := range c.Config.Nodes {
		site[n.ID] = c.siteOf(n)
	}
	for _, l := range c.Status.Links {
		if !l.Connected || l.MTU < least || l.Node == c.Local || c.Config.NetMTU != 0 {
			continue
		}
		i := slices.IndexFunc(out, func(r siteMTU) bool { return r.link == l.Link && r.site == site[l.Node] })
		if i < 0 {
			i = len(out)
			out = append(out, siteMTU{link: l.Link, site: site[l.Node], mtu: map[uint32]int{}, least: l.MTU})
		}
		r := &out[i]
		r.nodes, r.mtu[l.Node] = append(r.nodes, l.Node), l.MTU
		r.most, r.least = max(r.most, l.MTU), min(r.least, l.MTU)
	}
	return out
}

// overhead returns the maximum number of bytes that headers, encryption and padding add. With libknet 1.25 it was 103 bytes of 1500 and 115 of 9000
// over IPv4 with aes256 and sha256. IPv6 takes 32 more, a longer hash up to 32.
func (c *check) overhead(i nic.Interface) int {
	n := 120
	if i.Address.Is6() {
		n += 32
	}
	if hash := c.Config.Values["totem.crypto_hash"].Text; hash == "sha384" || hash == "sha512" {
		n += 32
	}
	return n
}
