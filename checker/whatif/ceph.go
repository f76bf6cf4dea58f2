package whatif

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Ceph is a cluster's own Ceph. Its monitors have a quorum of their own: more than half of all of them.
type Ceph struct {
	Monitors []Monitor `json:"monitors"`

	// Unplaced has monitors of which it is unknown where they run. If there are any, Ceph's quorum is not examined.
	Unplaced []string `json:"unplaced,omitempty"`

	// Link is the link of Corosync whose addresses the monitors use. If it is nil, they have a network of their own,
	// which fails only with all paths between two sites.
	Link *int `json:"link,omitempty"`

	TieBreaker string `json:"tie_breaker,omitempty"` // the monitor that decides in stretch mode; "": none, or unknown

	Data *proxmox.CephData `json:"data,omitempty"` // its hosts have the names of the nodes; nil: Ceph was not asked
}

// Monitor is one of Ceph's monitors.
type Monitor struct {
	Name       string `json:"name"`
	Node       string `json:"node,omitempty"`        // the name of its node; "": it runs outside of all sites
	WithDevice bool   `json:"with_device,omitempty"` // it runs on the server of the quorum device
	Down       bool   `json:"down,omitempty"`        // it is outside of Ceph's quorum now
}

// CephQuorum says what a failure does to Ceph, for the nodes that keep Corosync's quorum. It is empty if there are no
// such nodes, or if Ceph is not examined.
type CephQuorum string

// The results for Ceph, the best first.
const (
	CephKept      CephQuorum = "kept"      // each of these nodes reaches a majority of the monitors
	CephUndecided CephQuorum = "undecided" // another majority is possible, or one needs a monitor that may fail too
	CephBlocked   CephQuorum = "blocked"   // they may reach a majority, but too few copies of some data, or copies in too few sites
	CephLost      CephQuorum = "lost"      // some of these nodes reach no majority
)

// AtStake reports whether Ceph stops, or may stop.
func (q CephQuorum) AtStake() bool { return q.harm() > 0 }

// Stops reports whether Ceph certainly stops, as a whole or for a pool.
func (q CephQuorum) Stops() bool { return q == CephLost || q == CephBlocked }

func (q CephQuorum) harm() int {
	switch q {
	case "", CephKept:
		return 0
	case CephBlocked, CephLost:
		return 2
	}
	return 1 // It is undecided, or the word comes from a later version.
}

// Host is a node, with the addresses by which a monitor can be found on it.
type Host struct {
	Name  string
	Rings map[int]string // by link
	Other string         // any other address; may be empty
}

// Hosts returns the nodes with their ring addresses.
func (c *Cluster) Hosts() (hosts []Host) {
	for _, n := range c.Conf.Nodes {
		hosts = append(hosts, Host{Name: n.Name, Rings: n.Addrs})
	}

	return hosts
}

// DeviceHost returns the host of the quorum device's server; "" if there is no device.
func (c *Cluster) DeviceHost() string {
	if c.Quorum.Device == nil {
		return ""
	}

	return c.Quorum.Device.Host
}

// runs reports whether a monitor has the name or an address of a host.
func (h Host) runs(m proxmox.CephMonitor) bool {
	sameName := func(name string) bool { return name != "" && strings.EqualFold(shortName(name), shortName(h.Name)) }
	addresses := append(slices.Collect(maps.Values(h.Rings)), h.Other)

	return sameName(m.Name) || sameName(m.Address) || (m.Address != "" && slices.Contains(addresses, m.Address))
}

// shortName returns a host's name without its domain. It leaves an IPv4 address whole.
func shortName(host string) string {
	if strings.Trim(host, "0123456789.") == "" {
		return host
	}

	name, _, _ := strings.Cut(host, ".")

	return name
}

// PlaceMonitors finds the node of each monitor. device is the host of the quorum device's server, or "". A single
// monitor that is found nowhere is taken for a tie breaker outside of all sites. It returns nil without monitors.
func PlaceMonitors(monitors []proxmox.CephMonitor, hosts []Host, device string) *Ceph {
	if len(monitors) == 0 {
		return nil
	}

	ceph := &Ceph{}
	onNodes := 0
	onLink := map[int]int{}

	for _, m := range monitors {
		placed := Monitor{Name: cmp.Or(m.Name, m.Address)}

		switch i := slices.IndexFunc(hosts, func(h Host) bool { return h.runs(m) }); {
		case i >= 0:
			placed.Node = hosts[i].Name
			onNodes++
			for link, address := range hosts[i].Rings {
				if address == m.Address {
					onLink[link]++
				}
			}
		case device != "" && (Host{Name: device, Other: device}).runs(m):
			placed.WithDevice = true
		default:
			ceph.Unplaced = append(ceph.Unplaced, placed.Name)
		}

		ceph.Monitors = append(ceph.Monitors, placed)
	}

	if len(ceph.Unplaced) == 1 && onNodes > 1 {
		ceph.Unplaced = nil
	}
	for _, link := range slices.Sorted(maps.Keys(onLink)) {
		if onLink[link] == onNodes && ceph.Link == nil {
			ceph.Link = &link
		}
	}

	return ceph
}

// PlaceQuorum is PlaceMonitors for the monitors that Ceph has named, with their present state.
func PlaceQuorum(quorum *proxmox.CephQuorum, hosts []Host, device string) *Ceph {
	placed := PlaceMonitors(quorum.Monitors, hosts, device)
	if placed == nil {
		return nil
	}

	placed.TieBreaker = quorum.TieBreaker
	for i, m := range placed.Monitors {
		placed.Monitors[i].Down = !slices.Contains(quorum.Members, m.Name)
	}

	return placed
}

// examined reports whether the quorum of this Ceph, which may be nil, can be computed.
func (c *Ceph) examined() bool { return c != nil && len(c.Unplaced) == 0 }

// hasOutside reports whether this Ceph, which may be nil, has a monitor that is on no node.
func (c *Ceph) hasOutside() bool {
	return c.examined() && slices.ContainsFunc(c.Monitors, func(m Monitor) bool { return m.Node == "" })
}

// healthy returns this Ceph, which may be nil, with all its monitors and copies.
func (c *Ceph) healthy() *Ceph {
	if c == nil {
		return nil
	}

	healthy := *c
	healthy.Data = c.healthyData()
	healthy.Monitors = slices.Clone(c.Monitors)
	for i := range healthy.Monitors {
		healthy.Monitors[i].Down = false
	}

	return &healthy
}

// down returns the monitors that are outside of the quorum.
func (c *Ceph) down() []Monitor {
	if !c.examined() {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(c.Monitors), func(m Monitor) bool { return !m.Down })
}

// String says where the monitors are, and what is assumed about them.
func (c *Ceph) String() string {
	if !c.examined() {
		return "Ceph's quorum was not checked, because no node is known for " + format.Plural(len(c.Unplaced), "monitor ", "monitors ") + format.List(c.Unplaced)
	}

	var places []string
	for _, m := range c.Monitors {
		switch {
		case m.Node != "":
			places = append(places, m.Node)
		case m.WithDevice:
			places = append(places, "the QDevice's server")
		default:
			places = append(places, m.Name+" (assumed to be at a separate site)")
		}
	}

	text := "monitors on " + format.List(places)
	if c.Link != nil {
		text += fmt.Sprintf(", in the network of link %d", *c.Link)
	}
	if c.TieBreaker != "" {
		text += "; stretch mode with the tie breaker " + c.TieBreaker
	}

	return text
}
