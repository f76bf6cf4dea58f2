package lint

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// CodeSingleLink is the code of the rule about a cluster with one link.
const CodeSingleLink = "single-link"

// linkRules are about the links and transport in corosync.conf.
var linkRules = []Rule{
	{
		Code:  CodeSingleLink,
		Finds: "the cluster has only one link; serious if HA is armed",
		Why:   "Corosync needs a second link for redundancy. With a single link and knet's default timers, an outage of 15 % of the token timeout can cause a token timeout, and one of 40 % always does, because knet keeps the link down for longer than the outage lasts.",
		Fix:   "add a second link on separate hardware: use another switch, not only another network card; " + corosync.AddLinkHint,
		edits: true,
		check: func(c *check) {
			if len(c.Config.Links) != 1 || len(c.Config.Nodes) < 2 {
				return
			}
			const unit = 10 * time.Millisecond
			link, t := c.Config.Links[0], c.Config.Timeouts()
			if safe := t.SafeGap(link.Params.Timeouts(t.Token), 0); safe > t.SafeDowntime() {
				c.add(c.Armed, finding.LinkSubject(link.Number), nil, "link %d is the only link: an outage of %s may cause a token timeout", link.Number, safe.Round(unit))
			} else {
				c.add(c.Armed, finding.LinkSubject(link.Number), nil, "link %d is the only link: an outage of %s may cause a token timeout, and one of %s will",
					link.Number, t.SafeDowntime().Round(unit), t.FatalDowntime().Round(unit))
			}
			if c.Armed {
				c.detail("HA is armed: nodes without quorum will be fenced")
			}
		},
	},
	{
		Code:  CodeLinksOneNetwork,
		Finds: "the addresses of two links are in the same network on every node (/24 or /64 is assumed if this node's own networks are unknown)",
		Why:   "Links whose addresses are in the same network usually share switches, so a single fault affects both. The kernel may also send both over one interface.",
		Fix:   "give each link its own network on its own hardware",
		edits: true,
		check: func(c *check) {
			known := func(link int) bool { // networks-overlap uses the real networks
				return slices.ContainsFunc(c.Interfaces, func(i nic.Interface) bool { return i.Link == link && i.Network.IsValid() })
			}
			for i, y := range c.Config.Links {
				for _, x := range c.Config.Links[:i] {
					a, b := x.Number, y.Number
					if network := sameNetwork(c.Config, a, b); network != "" && !(known(a) && known(b)) {
						c.add(false, fmt.Sprintf("links %d and %d", a, b), evidence{"network": network},
							"the addresses of links %d and %d are in the same network on every node, %s", a, b, network)
					}
				}
			}
		},
	},
	{
		Code:  "no-link-0",
		Finds: "no node has an address on link 0",
		Why:   "token_coefficient counts the nodes on link 0. Without a link 0 the token timeout does not grow with the cluster (totemconfig.c, totem_volatile_config_read).",
		Fix:   "number the links from 0",
		edits: true,
		check: func(c *check) {
			if n := len(c.Config.Nodes); n > 2 && len(c.Config.Links) > 0 && !c.Config.Totem.HasLink0 {
				c.add(true, "totem.token", nil, "there is no link 0, so the token timeout stays at %s for %d nodes", c.Config.Timeouts().Token, n)
			}
		},
	},
	{
		Code:  "link-mode-rr",
		Finds: "packets alternate between the links (round robin), or Corosync still uses several links although the file has link_mode: passive",
		Why:   "Links with different latencies reorder the ring's packets, and a link that loses packets affects every message.",
		Fix:   "set link_mode to passive. " + RestartFor("link_mode", true),
		edits: true,

		plainFix: "set link_mode to passive. " + RestartFor("link_mode", false),
		check: func(c *check) {
			switch {
			case c.Config.LinkMode == "rr" && len(c.Config.Links) > 1:
				c.add(true, "totem.link_mode", nil, "packets alternate between the links (link_mode: rr)")
			case c.Config.LinkMode == "passive" && c.Status.Parallel:
				c.add(true, "totem.link_mode", nil, "Corosync still sends over several links, although the file has link_mode: passive")
				c.found[len(c.found)-1].Advice = corosync.EditAdvice(corosync.AbsentNodes(c.Config, c.Status.Members), RestartFor("link_mode", c.Proxmox))
			}
		},
	},
	{
		Code:  "ring-overlay",
		Finds: "ring addresses are in a range that overlay VPNs such as Tailscale give out: 100.64.0.0/10 or fd7a:115c:a1e0::/48",
		Why:   "An overlay VPN adds latency, carries smaller packets (1280 bytes with Tailscale), and changes to a relay without notice if the direct path fails. Other networks may use the first range, too.",
		Fix:   "use addresses outside the VPN if there is such a path; otherwise measure it with 'quorumwatch check' before HA is armed",
		check: func(c *check) {
			for _, link := range c.Config.Links {
				known := slices.ContainsFunc(c.Interfaces, func(i nic.Interface) bool { return i.Link == link.Number }) // link-tunnel uses the real interface
				if network := overlayOf(c.Config, link.Number); network.IsValid() && !known {
					c.add(false, finding.LinkSubject(link.Number), evidence{"network": network.String()},
						"link %d probably runs through a VPN, which can add latency, reduce the MTU and use relays: it has addresses in %s", link.Number, network)
				}
			}
		},
	},
	{
		Code:  "ring-host-name",
		Finds: "ring addresses are host names",
		Why:   "Corosync resolves names only at start and at reload, and nodes whose resolvers return different addresses cannot reach each other.",
		Fix:   "use IP addresses for ringN_addr",
		edits: true,
		check: func(c *check) {
			names, example := 0, ""
			for _, n := range c.Config.Nodes {
				for _, link := range slices.Sorted(maps.Keys(n.Addrs)) {
					if _, err := netip.ParseAddr(n.Addrs[link]); err != nil {
						names, example = names+1, n.Addrs[link]
					}
				}
			}
			if names > 0 {
				c.add(false, "nodelist", nil, "%d %s %s", names, format.Plural(names, "ring address is a host name:", "ring addresses are host names, for example"), example)
			}
		},
	},
}

// sameNetwork returns the network, of the usual size, in which the addresses of two links are on every node; "" if there is none.
func sameNetwork(c *corosync.Config, a, b int) (network string) {
	for _, n := range c.Nodes {
		x, errX := netip.ParseAddr(n.Addrs[a])
		y, errY := netip.ParseAddr(n.Addrs[b])
		if errX != nil || errY != nil || !usualNetwork(x).Contains(y) {
			return ""
		}
		network = usualNetwork(x).String()
	}
	return network
}

// overlayRanges are the ranges of Tailscale (net/tsaddr). The first is the shared address space of RFC 6598.
var overlayRanges = []netip.Prefix{netip.MustParsePrefix("100.64.0.0/10"), netip.MustParsePrefix("fd7a:115c:a1e0::/48")}

// overlayOf returns the range of an overlay VPN that has an address of a link, or the zero value.
func overlayOf(c *corosync.Config, link int) netip.Prefix {
	for _, n := range c.Nodes {
		address, _ := netip.ParseAddr(n.Addrs[link]) // No range contains what is no address.
		for _, network := range overlayRanges {
			if network.Contains(address) {
				return network
			}
		}
	}
	return netip.Prefix{}
}

// RestartFor says how a changed key takes effect that needs a restart of Corosync.
func RestartFor(name string, onProxmox bool) string {
	restart := proxmox.Restart{Order: corosync.RestartOrderOf("totem." + name), WithoutProxmox: !onProxmox}

	return "A change of " + name + " needs a restart: " + restart.String()
}
