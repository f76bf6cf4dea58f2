package migrate

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Link says what a link of Corosync has in common with the migration.
type Link struct {
	Number    int         `json:"number"`
	Interface string      `json:"interface,omitempty"` // at the node that answers; "": unknown
	Shares    Sharing     `json:"shares"`
	Healthy   checker.Tri `json:"healthy"` // between the source and the target
	Text      string      `json:"text"`
}

// Sharing is what a link shares with the migration. A higher value is the more definite finding.
type Sharing = format.Enum[sharingWords]

// The kinds of sharing.
const (
	SharesNothing Sharing = iota // It has its own ports, and no line between sites is on the way.
	MayShareLine                 // It has its own ports; what lies behind them cannot be seen.
	MayShareAny                  // Its ports cannot be seen either.
	SharesLine                   // An earlier migration, or a rehearsal, delayed it.
	SharesNetwork
	SharesPort
	SharesBond
)

type sharingWords struct{}

func (sharingWords) Words() []string {
	return []string{"nothing", "unknown-line", "unknown", "line", "network", "port", "bond"}
}

// Shared reports whether the link is known to compete with the migration.
func (l Link) Shared() bool { return l.Shares >= SharesLine }

// links judges each link of the cluster.
func (c *Case) links() []Link {
	var links []Link
	paths := Paths(c.report)

	for i, configured := range c.report.Cluster.Links {
		l := Link{Number: configured.Number, Healthy: c.healthy(paths, configured.Number)}
		l.Shares, l.Interface = c.sharedPorts(l.Number)

		if c.sharesNetwork(i) {
			l.Shares = max(l.Shares, SharesNetwork)
		}
		if c.delayedBefore(l.Number) {
			l.Shares = max(l.Shares, SharesLine)
		}

		if l.Text = l.words(); !l.Shared() && c.rehearsed() != nil && c.filledPorts() {
			l.Text = l.health() + "; the load did not delay it"
		}
		links = append(links, l)
	}

	return links
}

// sharedPorts compares the interfaces of a link and of migrations at this node, towards each node at the other end.
func (c *Case) sharedPorts(link int) (worst Sharing, name string) {
	far := c.farEnd()
	if len(far) == 0 {
		return MayShareAny, ""
	}

	for _, n := range far {
		way := c.facts.Ways[n.Name]
		if sharing := compare(way.Migration, way.Links[link]); sharing > worst {
			worst, name = sharing, way.Links[link].Name
		}
	}
	if worst == MayShareLine && c.withinSite() {
		return SharesNothing, name
	}

	return worst, name
}

// AllLinksShare reports whether every link on the way is known to share a port with a carrier.
func (w Way) AllLinksShare(c Carrier) bool {
	for _, link := range w.Links {
		if compare(c, link) < SharesPort {
			return false
		}
	}

	return len(w.Links) > 0
}

// compare returns what two interfaces of one node share.
func compare(a, b Carrier) Sharing {
	switch {
	case a.Name == "" || b.Name == "":
		return MayShareAny
	case overlap(a.Bonds, b.Bonds):
		return SharesBond
	case overlap(append([]string{a.Name}, a.Below...), append([]string{b.Name}, b.Below...)):
		return SharesPort
	case len(a.Ports) == 0 || len(b.Ports) == 0:
		return MayShareAny
	}

	return MayShareLine
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(name string) bool { return slices.Contains(b, name) })
}

// sharesNetwork reports whether a node at either end migrates from or to its address on a link. index is the link's
// place among the links.
func (c *Case) sharesNetwork(index int) bool {
	if c.facts.Settings.Origin == Unread {
		return false
	}
	network := c.facts.Settings.Network

	return slices.ContainsFunc(slices.Concat(c.from, c.to), func(n checker.Node) bool {
		if index >= len(n.Addresses) {
			return false
		}

		ring, err := netip.ParseAddr(n.Addresses[index])
		if network.IsValid() {
			return network.Contains(ring)
		}

		return err == nil && ring == c.facts.Hosts[n.Name]
	})
}

// healthy reports whether a link is up on all paths between the members at both ends.
func (c *Case) healthy(paths []checker.MeshRow, link int) checker.Tri {
	var members []checker.Node
	for _, n := range slices.Concat(c.from, c.to) {
		if n.Member == checker.Yes {
			members = append(members, n)
		}
	}

	// One direction is enough, since a probe makes a round trip.
	up := map[[2]uint32]bool{}
	for _, p := range paths {
		crosses := has(c.from, p.From.ID) && has(c.to, p.To.ID) || has(c.to, p.From.ID) && has(c.from, p.To.ID)
		current := c.report.At.Sub(p.At) <= oldestBulletin
		if p.Link != link || !crosses || !current || !has(members, p.From.ID) || !has(members, p.To.ID) {
			continue
		}

		if p.KnetDown || p.State == checker.PathDown || p.State == checker.PathDegraded {
			return checker.No
		}
		if p.State == checker.PathUp {
			up[[2]uint32{p.From.ID, p.To.ID}] = true
			up[[2]uint32{p.To.ID, p.From.ID}] = true
		}
	}

	for _, a := range c.from {
		for _, b := range c.to {
			if has(members, a.ID) && has(members, b.ID) && !up[[2]uint32{a.ID, b.ID}] {
				return checker.Unknown
			}
		}
	}
	if len(up) == 0 {
		return checker.Unknown
	}

	return checker.Yes
}

// words describes the link for a table.
func (l Link) words() string {
	sharing := map[Sharing]string{
		SharesNothing: "has its own port",
		MayShareLine:  "has its own port, but may share an uplink",
		MayShareAny:   "may share a port or an uplink",
		SharesLine:    "was delayed by the load, so it shares an uplink",
		SharesNetwork: "shares the network",
		SharesPort:    "shares the port",
		SharesBond:    "shares the bond",
	}

	return l.health() + "; " + sharing[l.Shares]
}

func (l Link) health() string {
	return map[checker.Tri]string{checker.Yes: "up", checker.No: "faulty", checker.Unknown: "not measured"}[l.Healthy]
}

// sharedLinks words which links compete with the migration, and whether another one could take over. It returns "" if
// none is known to.
func sharedLinks(links []Link) string {
	var shared []string
	var worst Sharing
	for _, l := range links {
		if l.Shared() {
			shared = append(shared, fmt.Sprint(l.Number))
			worst = max(worst, l.Shares)
		}
	}

	switch len(shared) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("Link %s shares the migration's %s. %s", shared[0], sharedPart(worst), fallback(links))
	}

	return fmt.Sprintf("Links %s compete with the migration. %s", format.List(shared), fallback(links))
}

// sharedPart names what a link shares with a load. The JSON value for an uplink is "line".
func sharedPart(s Sharing) string {
	if s == SharesLine {
		return "uplink"
	}

	return s.String()
}

// fallback words whether a link that is independent of the migration is healthy.
func fallback(links []Link) string {
	others := slices.DeleteFunc(slices.Clone(links), Link.Shared)
	if len(others) == 0 {
		return "Corosync has no other link."
	}

	healthy := slices.DeleteFunc(others, func(l Link) bool { return l.Healthy != checker.Yes })
	if len(healthy) == 0 {
		return "No other link is known to be healthy."
	}

	best := slices.MinFunc(healthy, func(a, b Link) int { return int(a.Shares - b.Shares) })
	if best.Shares == SharesNothing {
		return fmt.Sprintf("Link %d is independent and up.", best.Number)
	}

	return fmt.Sprintf("Link %d is up, but may share an uplink with the migration.", best.Number)
}

// oldestBulletin is the age from which the figures of a peer say nothing about the present.
const oldestBulletin = 10 * time.Second
