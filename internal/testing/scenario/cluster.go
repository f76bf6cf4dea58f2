package scenario

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Cluster is the layout of a cluster. Its sites are called a, b and c, and their nodes a1, a2 and so on. Node ids count
// from 1 through all sites.
type Cluster struct {
	Sites  []int // number of nodes in each
	Links  int
	Device *Device // nil: none

	LastManStanding bool

	// Unnamed says that the agents are not told the sites. In the laboratory they never are.
	Unnamed bool

	// Heuristics says that the nodes run heuristics for the device.
	Heuristics bool

	// Tuning changes the settings that pvecm writes.
	Tuning Tuning
}

// Tuning is a change of the section totem. The zero value leaves the defaults.
type Tuning struct {
	LinkMode string

	// TotemKeys and LinkKeys are further lines of that section, and of each interface in it. Each ends with a newline.
	TotemKeys, LinkKeys string
}

// Device is a quorum device at a place of its own.
type Device struct {
	Algorithm  string // ffsplit or lms
	TieBreaker string // lowest or highest
}

// Node is one node of a Cluster.
type Node struct {
	ID         uint32
	Name, Site string
}

// ManagementAddr returns the address that Proxmox VE has for a node. Corosync does not use it.
func ManagementAddr(node uint32) netip.Addr { return netip.AddrFrom4([4]byte{10, 40, 0, byte(node)}) }

// Nodes returns the nodes, ascending by id.
func (c Cluster) Nodes() []Node {
	var nodes []Node
	for s, count := range c.Sites {
		site := SiteName(s)
		for n := range count {
			nodes = append(nodes, Node{ID: uint32(len(nodes) + 1), Name: fmt.Sprint(site, n+1), Site: site})
		}
	}
	return nodes
}

// SiteName returns the name of the site with that index.
func SiteName(index int) string { return string(rune('a' + index)) }

// SitesByNode returns what the agents are told about the sites.
func (c Cluster) SitesByNode() map[string]string {
	sites := map[string]string{}
	if !c.Unnamed {
		for _, n := range c.Nodes() {
			sites[n.Name] = n.Site
		}
	}
	return sites
}

// all returns the ids of all nodes.
func (c Cluster) all() []uint32 {
	var ids []uint32
	for _, n := range c.Nodes() {
		ids = append(ids, n.ID)
	}
	return ids
}

// site returns the ids of the nodes of a site.
func (c Cluster) site(name string) []uint32 {
	nodes := c.Nodes()
	return slices.DeleteFunc(c.all(), func(id uint32) bool { return nodes[id-1].Site != name })
}

// without returns the ids of all nodes but these.
func (c Cluster) without(ids []uint32) []uint32 {
	return slices.DeleteFunc(c.all(), func(id uint32) bool { return slices.Contains(ids, id) })
}

// Names returns the names of nodes.
func (c Cluster) Names(ids []uint32) []string {
	nodes := c.Nodes()
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = nodes[id-1].Name
	}
	return names
}

// String describes the cluster, such as "2+2 nodes, links: 1, ffsplit to the lowest".
func (c Cluster) String() string {
	sizes := strings.ReplaceAll(strings.Trim(fmt.Sprint(c.Sites), "[]"), " ", "+")
	text := fmt.Sprintf("%s nodes, links: %d", sizes, c.Links)
	if c.Device != nil {
		text += fmt.Sprintf(", %s to the %s", c.Device.Algorithm, c.Device.TieBreaker)
	}
	if c.LastManStanding {
		text += ", last_man_standing"
	}
	if c.Unnamed {
		text += ", sites unknown"
	}
	return text
}

// Conf returns the cluster's corosync.conf, as pvecm would write it.
func (c Cluster) Conf() string {
	var b strings.Builder
	fmt.Fprintf(&b, "totem {\n  version: 2\n  cluster_name: scenario\n  config_version: 7\n  link_mode: %s\n", cmp.Or(c.Tuning.LinkMode, "passive"))
	fmt.Fprintf(&b, "  token_coefficient: %d\n%s", proxmox.TokenCoefficient.Milliseconds(), c.Tuning.TotemKeys)
	for link := range c.Links {
		fmt.Fprintf(&b, "  interface {\n    linknumber: %d\n%s  }\n", link, c.Tuning.LinkKeys)
	}

	b.WriteString("}\nnodelist {\n")
	for _, n := range c.Nodes() {
		fmt.Fprintf(&b, "  node {\n    name: %s\n    nodeid: %d\n    quorum_votes: 1\n", n.Name, n.ID)
		for link := range c.Links {
			fmt.Fprintf(&b, "    ring%d_addr: 10.%d.%d.%d\n", link, 50+link, n.Site[0]-'a'+1, n.ID)
		}
		b.WriteString("  }\n")
	}

	b.WriteString("}\nquorum {\n  provider: corosync_votequorum\n")
	if c.LastManStanding {
		b.WriteString("  last_man_standing: 1\n")
	}
	if d := c.Device; d != nil {
		b.WriteString("  device {\n    model: net\n")
		if d.Algorithm == "ffsplit" {
			b.WriteString("    votes: 1\n")
		}
		fmt.Fprintf(&b, "    net {\n      algorithm: %s\n      tie_breaker: %s\n      host: 10.99.0.1\n    }\n  }\n", d.Algorithm, d.TieBreaker)
	}
	b.WriteString("}\n")
	return b.String()
}
