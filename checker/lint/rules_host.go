package lint

import (
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// The codes of the rules about faults that the agent also reports as an incident.
const (
	CodeBondPortDown = "bond-port-down"
	CodePortSlow     = "port-slow"
)

// hostRules are about this host: bonds, ports, drivers, what else uses its links, clock and key.
var hostRules = []Rule{
	{
		Code:  "bond-mode",
		Finds: "a link runs over a bond in mode balance-rr, balance-xor, balance-tlb, balance-alb or broadcast, or in balance-slb of Open vSwitch without LACP",
		Why:   "Proxmox VE advises against these modes for Corosync: packets of one flow take different paths and arrive out of order, and a faulty member permanently loses a share of them.",
		Fix:   "use separate Corosync links instead of a bond, or mode 802.3ad with bond-lacp-rate fast",
		check: func(c *check) {
			for link, b := range c.bonds() {
				if strings.HasPrefix(b.Mode, "balance-") || b.Mode == "broadcast" {
					c.add(true, b.Name, nil, "link %d runs over bond %s in mode %s", link, b.Name, b.Mode)
				}
			}
		},
	},
	{
		Code:  CodeBondLACPSlow,
		Finds: "a link runs over an 802.3ad bond with the slow LACP rate",
		Why:   "With LACP frames every 30 s the bond detects a dead member after 90 s; Proxmox VE's HA fences nodes after about " + format.Round(proxmox.WatchdogTimeout) + ".",
		Fix:   "set bond-lacp-rate fast (Open vSwitch: other_config:lacp-time=fast) on this node and on the switch: the bond then detects a dead member after 3 s",
		check: func(c *check) {
			for link, b := range c.bonds() {
				if b.Mode == "802.3ad" && b.SlowLACP {
					c.add(true, b.Name, nil, "link %d runs over bond %s with the slow LACP rate", link, b.Name)
				}
			}
		},
	},
	{
		Code:  "bond-active-backup",
		Finds: "a link runs over an active-backup bond",
		Why:   "An active-backup bond fails over only when the carrier is lost. If a port has a carrier but passes no traffic, Corosync stays on that port.",
		Fix:   "give each port its own Corosync link instead",
		check: func(c *check) {
			for link, b := range c.bonds() {
				if b.Mode == "active-backup" {
					c.add(false, b.Name, nil, "link %d runs over the active-backup bond %s", link, b.Name)
				}
			}
		},
	},
	{
		Code:  "bond-alone",
		Finds: "an 802.3ad bond that carries a link has no partner: the switch does not use LACP",
		Why:   "Without a partner the bond uses one port and leaves the others idle. If that port fails, or the switch sends replies to another port, the link is dead although ports are up.",
		Fix:   "set up LACP on the switch's ports, in one group, or give each port its own Corosync link",
		check: func(c *check) {
			for link, b := range c.bonds() {
				if b.Alone && b.Ports > 1 {
					c.add(true, b.Name, nil, "bond %s of link %d has no LACP partner: it uses one of its %d ports", b.Name, link, b.Ports)
				}
			}
		},
	},
	{
		Code:  CodeBondPortDown,
		Finds: "a port of a bond that carries a link is down, or not in the same aggregate as the others",
		Why:   "The bond has lost its redundancy, and Corosync cannot see it: if the next port fails, the link fails.",
		Fix:   "check the port's cable, transceiver and switch port; cat /proc/net/bonding/BOND shows the state of the bond",
		check: func(c *check) {
			for link, b := range c.bonds() {
				if len(b.Down) > 0 {
					c.add(true, b.Name, evidence{"down": strings.Join(b.Down, " ")},
						"bond %s of link %d has lost %s: %d of %d ports work", b.Name, link, strings.Join(b.Down, ", "), b.Ports-len(b.Down), b.Ports)
				}
			}
		},
	},
	{
		Code:   CodeLinksOnePort,
		threat: DependentLinks,
		Finds:  "two links use the same physical port or interface of this node",
		Why:    "Links that use the same port fail together: they have no more redundancy than one link.",
		Fix:    "give one of the links its own port, on another switch",
		check: func(c *check) {
			for i, x := range c.Interfaces {
				for _, y := range c.Interfaces[:i] {
					if shared := shared(x, y); x.Link != y.Link && len(shared) > 0 {
						a, b := min(x.Link, y.Link), max(x.Link, y.Link)
						c.add(true, fmt.Sprintf("links %d and %d", a, b), evidence{finding.LinkSubject(x.Link): x.Name, finding.LinkSubject(y.Link): y.Name},
							"links %d and %d both use %s on this node", a, b, strings.Join(shared, ", "))
					}
				}
			}
		},
	},
	{
		Code:  CodeSharedWithGuests,
		Finds: "guests use the bridge or the ports that carry a link; serious if this applies to every link",
		Why:   "Guests share this link's bridge or ports. A backup, a migration or a busy guest delays the token. This is the most common reason why clusters lose quorum.",
		Fix:   "give Corosync its own port (1 Gbit/s is enough), and use this network for the second link",
		check: func(c *check) {
			free := slices.ContainsFunc(c.Interfaces, func(i nic.Interface) bool { return !i.Guests && !i.GuestsBeside })
			for _, i := range c.Interfaces {
				if i.Guests {
					c.add(!free, finding.LinkSubject(i.Link), nil, "link %d shares bridge %s with guests", i.Link, i.Name)
				}
				if i.GuestsBeside {
					c.add(!free, finding.LinkSubject(i.Link), nil, "link %d shares the ports below %s with guests", i.Link, i.Name)
				}
			}
		},
	},
	{
		Code:  CodeSharedWithMigration,
		Finds: "guests migrate over the network of a link; serious if this applies to every link",
		Why:   "A migration can saturate a port for minutes and delay the token on both nodes.",
		Fix:   "set another network for migrations (Datacenter, Options, Migration settings); a bandwidth limit only reduces the risk",
		check: func(c *check) {
			var shared []int // links
			free := false    // there is another link
			for _, a := range c.Addresses {
				switch {
				case a.Node != c.Local || c.Local == 0:
				case c.Migration.Contains(a.Addr):
					shared = append(shared, a.Link)
				default:
					free = true
				}
			}
			slices.Sort(shared)
			for _, link := range slices.Compact(shared) {
				c.add(!free, finding.LinkSubject(link), evidence{"network": c.Migration.String()}, "guests migrate over the network of link %d, %s", link, c.Migration)
			}
		},
	},
	{
		Code:  CodePortSlow,
		Finds: "a port runs below 1 Gbit/s, or at half duplex",
		Why:   "Proxmox VE recommends at least 1 Gbit/s. A port that negotiates less usually has a faulty cable or connector.",
		Fix:   "replace the cable, and check the switch port",
		check: func(c *check) {
			for link, p := range c.ports() {
				switch {
				case p.HalfDuplex:
					c.add(false, p.Name, nil, "port %s of link %d runs at half duplex", p.Name, link)
				case p.Speed > 0 && p.Speed < 1000:
					c.add(false, p.Name, nil, "port %s of link %d runs at %d Mbit/s", p.Name, link, p.Speed)
				}
			}
		},
	},
	{
		Code:  "nic-driver",
		Finds: "a port has a driver whose cards are known to hang (e1000e, r8169)",
		Why:   "Cards with this driver are known to stop passing traffic, some of them without losing the carrier. Only active probes detect that.",
		Fix:   "use a card with another driver; until then watch the kernel's log for hangs; for e1000e switch off the segmentation offloads (ethtool -K PORT tso off gso off), for r8169 try another kernel or driver",
		check: func(c *check) {
			for link, p := range c.ports() {
				if p.Driver == "e1000e" || p.Driver == "r8169" {
					c.add(false, p.Name, evidence{"driver": p.Driver}, "port %s of link %d uses the driver %s", p.Name, link, p.Driver)
				}
			}
		},
	},
	{
		Code:  "link-tunnel",
		Finds: "a link runs through a tunnel",
		Why:   "A tunnel hides its path: rekeying, new routes and throttling are invisible on this node. Its MTU is smaller, and it fails if the process behind it stalls.",
		Fix:   "use a path without a tunnel if there is one; otherwise use another path for the second link, and check the results of full-size probes before you rely on the tunnel",
		check: func(c *check) {
			for _, i := range c.Interfaces {
				if i.Tunnel != "" {
					c.add(false, finding.LinkSubject(i.Link), evidence{"mtu": strconv.Itoa(i.MTU)}, "link %d runs through a tunnel (%s, %s)", i.Link, i.Name, i.Tunnel)
				}
			}
		},
	},
	{
		Code:  "clock-unsynchronized",
		Finds: "this node's clock is not synchronized",
		Why:   "Corosync does not need synchronized clocks, but Proxmox VE's HA compares times between nodes, and logs of several nodes cannot be put in order.",
		Fix:   "install chrony and make sure that it reaches its servers",
		check: func(c *check) {
			if c.Unsynced {
				c.add(false, "clock", nil, "this node's clock is not synchronized")
			}
		},
	},
	{
		Code:  "key-exposed",
		Finds: "users other than root can read or replace the cluster's key",
		Why:   "Whoever has the key can read and forge all traffic between the nodes: Corosync's messages, and the probes that would detect it.",
		Fix:   "run chown root:root and chmod 0400 on the file; if others may have read it, create a new key with corosync-keygen and copy it to all nodes",
		check: func(c *check) {
			k := c.Key
			e := evidence{"mode": fmt.Sprintf("%04o", k.Mode), "owner": strconv.FormatUint(uint64(k.Owner), 10)}
			switch {
			case k.Name == "":
			case k.Owner != 0:
				c.add(true, k.Name, e, "%s belongs to user %d instead of root", k.Name, k.Owner)
			case c.Proxmox && k.Mode == 0o644: // as pve-cluster writes it (Setup.pm)
				c.add(false, k.Name, e, "%s can be read by all users of this node: Proxmox VE's join leaves it with mode %04o", k.Name, k.Mode)
			case k.Mode&0o077 != 0:
				c.add(true, k.Name, e, "%s is accessible to users other than root: its mode is %04o", k.Name, k.Mode)
			}
		},
	},
}

// bonds returns the bonds below the ring addresses, each with the first link that runs over it.
func (c *check) bonds() iter.Seq2[int, nic.Bond] {
	return below(c, func(i nic.Interface) []nic.Bond { return i.Bonds }, func(b nic.Bond) string { return b.Name })
}

// ports returns the ports below the ring addresses, each with the first link that runs over it.
func (c *check) ports() iter.Seq2[int, nic.Port] {
	return below(c, func(i nic.Interface) []nic.Port { return i.Ports }, func(p nic.Port) string { return p.Name })
}

func below[T any](c *check, parts func(nic.Interface) []T, name func(T) string) iter.Seq2[int, T] {
	return func(yield func(int, T) bool) {
		seen := map[string]bool{}
		for _, i := range c.Interfaces {
			for _, x := range parts(i) {
				if !seen[name(x)] && !yield(i.Link, x) {
					return
				}
				seen[name(x)] = true
			}
		}
	}
}

// shared returns the ports that two interfaces have in common, or their uppermost common interface if no port is known.
func shared(x, y nic.Interface) []string {
	var out []string
	for _, p := range x.Ports {
		if slices.ContainsFunc(y.Ports, func(q nic.Port) bool { return q.Name == p.Name }) {
			out = append(out, p.Name)
		}
	}

	switch {
	case len(out) == 0 && len(x.Ports) > 0 && len(y.Ports) > 0: // Addresses on lo can have different routes.
		return nil
	case x.Name == y.Name && x.Name != "lo":
		return []string{x.Name}
	case len(out) > 0:
		return out
	}

	others := append([]string{y.Name}, y.Below...)
	for _, name := range append([]string{x.Name}, x.Below...) {
		if slices.Contains(others, name) {
			return []string{name}
		}
	}
	return nil
}
