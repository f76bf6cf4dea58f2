package agent

import (
	"bytes"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history/record"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/size"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// plan is what one version of corosync.conf means for this agent.
type plan struct {
	config    *corosync.Config
	text      []byte    // of the file
	sha1      string    // of the file, in hexadecimal: Proxmox VE identifies versions by it
	settings  *Settings // the plan was made with these
	addresses []corosync.Address
	problems  []corosync.Problem // addresses that do not resolve
	warnings  []corosync.Problem // relevant warnings about the file
	local     uint32             // nodeid of this node
	host      []netip.Addr       // addresses of this host's interfaces
	marks     *corosync.Config   // the traffic class of the running Corosync, as host.Marks returns it
	targets   []probe.Target
	owners    map[probe.Path]linkKey

	ofCluster bool // It is false for a list of hosts, whose config is made up.
	recorded  *record.Cluster
	redacted  string // It is the text without secrets, and empty for a list of hosts.
}

// linkKey identifies a link to a peer.
type linkKey struct {
	node uint32
	link int
}

// resolveTimeout limits the look-up of the host names in corosync.conf, so that a dead name server does not block the agent.
const resolveTimeout = 5 * time.Second

// unknownSites reports names in the setting 'sites' that no node has.
func (p *plan) unknownSites() []corosync.Problem {
	var out []corosync.Problem
	for _, name := range slices.Sorted(maps.Keys(p.settings.Sites)) {
		if !slices.ContainsFunc(p.config.Nodes, func(n corosync.Node) bool { return n.Name == name || fmt.Sprint(n.ID) == name }) {
			out = append(out, corosync.Problem{
				File: p.config.File, Key: "sites", Reason: fmt.Sprintf("quorumwatch's setting 'sites' names %q, which is not a node in %s", name, p.config.File),
				Hint: "correct the name there: " + nodeNames(p.config),
			})
		}
	}
	return out
}

// unusedMarks reports that the running Corosync has another traffic class than the file.
func (p *plan) unusedMarks() []corosync.Problem {
	// knet sets only the option of IPv4, also on a socket of IPv6 (transport_common.c).
	ipv6 := slices.IndexFunc(p.addresses, func(a corosync.Address) bool { return a.Node == p.local && a.Addr.Unmap().Is6() })
	if ipv6 >= 0 && p.config.TOS() != corosync.DefaultTOS {
		return []corosync.Problem{{
			File: p.config.File, Key: "totem.ip_dscp", Weight: corosync.Serious,
			Reason: fmt.Sprintf("link %d uses IPv6, where Corosync sends without a DSCP", p.addresses[ipv6].Link),
			Hint:   "the key works only with IPv4; prefer Corosync's UDP ports on the switches",
		}}
	}

	if p.marks == nil || p.marks.TOS() == p.config.TOS() {
		return nil
	}

	return []corosync.Problem{{
		File: p.config.File, Key: "totem.ip_dscp", Weight: corosync.Serious,
		Reason: fmt.Sprintf("Corosync sends with DSCP %d, and not with %d as the file says; the probes do the same", p.marks.TOS()>>2, p.config.TOS()>>2),
		Hint:   "the key needs Corosync 3.1.10 (Proxmox VE: 3.1.10-pve3), and takes effect at its next start; until then, prefer Corosync's UDP ports on the switches",
	}}
}

// sameMarks reports whether two results of host.Marks are equal.
func sameMarks(a, b *corosync.Config) bool { return (a == nil) == (b == nil) && a.TOS() == b.TOS() }

// equal reports whether everything that p depends on is as it was for old.
func (p *plan) equal(old *plan) bool {
	return bytes.Equal(p.text, old.text) && p.settings == old.settings && p.local == old.local && slices.Equal(p.addresses, old.addresses) &&
		slices.Equal(p.problems, old.problems) && slices.Equal(p.ownAddresses(p.host), old.ownAddresses(old.host)) &&
		sameMarks(p.marks, old.marks)
}

// ownAddresses returns the host's addresses that are in corosync.conf.
func (p *plan) ownAddresses(host []netip.Addr) []netip.Addr {
	var out []netip.Addr
	for _, a := range p.addresses {
		if slices.Contains(host, a.Addr) {
			out = append(out, a.Addr)
		}
	}
	return out
}

func nodeNames(c *corosync.Config) string {
	var names []string
	for _, n := range c.Nodes {
		names = append(names, n.Name)
	}
	return fmt.Sprintf("%q", names)
}

// addTargets adds a target for every address of the other nodes on links that this node has as well. With a Route, this host may have several addresses on
// a link.
func (p *plan) addTargets(c Probe) {
	s, own := p.settings, map[int]netip.Addr{}
	for _, a := range p.addresses {
		if a.Node == p.local {
			own[a.Link] = a.Addr
		}
	}
	for _, a := range p.addresses {
		local, ok := own[a.Link]
		if c.Route != nil && a.Node != p.local {
			routed, err := c.Route(a.Addr)
			local, ok = routed, err == nil
		}
		if a.Node == p.local || !ok || local.Is4() != a.Addr.Is4() {
			continue
		}
		path := probe.Path{Local: local, Remote: a.Addr}
		if _, taken := p.owners[path]; taken || path.Local == path.Remote {
			continue // duplicate address: package topology reports it
		}
		p.owners[path] = linkKey{node: a.Node, link: a.Link}
		p.targets = append(p.targets, probe.Target{
			Path: path, Port: c.Port, From: c.From,
			Interval: s.Interval, FullSize: size.Payload(s.FullSize, local), FullInterval: s.FullSizeInterval,
			TOS: p.marks.TOS(), Priority: p.marks.Priority(),
		})
	}
	slices.SortFunc(p.targets, func(x, y probe.Target) int { return x.Remote.Compare(y.Remote) })
}

// forRecord returns what the recorder needs of the plan.
func (p *plan) forRecord() *record.Cluster {
	incoming := make(map[probe.Path]trace.Path, len(p.owners))
	for path, peer := range p.owners {
		incoming[path] = trace.Path{From: peer.node, To: p.local, Link: peer.link}
	}

	return &record.Cluster{Config: p.config, Text: p.text, Local: p.local, Sites: p.settings.Sites, Incoming: incoming}
}
