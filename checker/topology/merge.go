package topology

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Input holds the sources of a Cluster. Everything is optional.
type Input struct {
	Config    *corosync.Config   // the last good corosync.conf
	Digest    string             // SHA-1 of its text in hexadecimal; "": unknown
	Addresses []corosync.Address // its ring addresses, resolved
	Status    corosync.Status
	Node      uint32            // nodeid that the operator has given this host; 0: none. The running daemon knows better
	Hostname  string            // of this host, short or fully qualified
	Local     []netip.Addr      // addresses of this host's interfaces; nil: unknown
	Sites     map[string]string // configured site by node name or nodeid
	Found     []Site            // derived from round-trip times; used if no sites are configured
	Views     []mesh.PeerStatus // newest bulletins of the peers
	Proxmox   proxmox.Snapshot  // state of Proxmox VE; the zero value: unknown
}

// Merge returns the cluster, and what its sources disagree on.
func Merge(in Input) (Cluster, []finding.Finding) {
	m := merger{in: in, current: in.Status.Daemon == corosync.DaemonRunning && !in.Status.Stale}
	if in.Config != nil {
		m.fromConfig()
	}
	m.fromStatus()
	m.local()
	m.timeouts()
	m.sites()
	m.votes()
	m.versions()
	m.tokens()
	m.restarts()
	m.proxmoxVersion()
	m.proxmox()
	return m.c, m.found
}

type merger struct {
	in      Input
	current bool // the daemon runs, and its status is current
	c       Cluster
	found   []finding.Finding
}

// report adds a serious disagreement.
func (m *merger) report(code, subject, format string, args ...any) {
	m.add(code, true, subject, fmt.Sprintf(format, args...)) // format.Textf would round the timeouts that differ
}

// add adds a disagreement. It is serious if the cluster may not behave as its file describes.
func (m *merger) add(code string, serious bool, subject, title string) {
	m.found = append(m.found, finding.Finding{Code: code, Severity: finding.Grade(serious), Subject: subject, Title: format.TextOf(title)})
}

// fromConfig adds nodes, links and votes of the file, and the nodes' addresses.
func (m *merger) fromConfig() {
	cfg := m.in.Config
	m.c.Name, m.c.ConfigVersion, m.c.KnetMTU = cfg.ClusterName, cfg.Version, cfg.NetMTU
	for _, n := range cfg.Nodes {
		name := cmp.Or(n.Name, n.Addrs[0], fmt.Sprintf("node %d", n.ID))
		m.c.Nodes = append(m.c.Nodes, Node{ID: n.ID, Name: name, Votes: n.Votes, Addrs: map[int]netip.Addr{}})
	}
	for _, l := range cfg.Links {
		m.c.Links = append(m.c.Links, Link{Number: l.Number, Port: l.Port, Priority: l.Priority})
	}
	quorum, notes, err := cfg.Quorum.Effective()
	m.c.Quorum = quorum
	for _, n := range notes {
		m.report(QuorumOptions, "quorum", "%s", n)
	}
	if err != nil {
		m.report(QuorumOptions, "quorum", "Corosync would not start with these options: %v", err)
	}

	owner := map[netip.Addr]string{}
	for _, a := range m.in.Addresses {
		n, known := m.c.Node(a.Node)
		if !known || !a.Addr.IsValid() {
			continue
		}
		addr, this := a.Addr.Unmap(), fmt.Sprintf("%s link %d", n.Name, a.Link)
		n.Addrs[a.Link] = addr
		if other, taken := owner[addr]; taken {
			m.report(AddressDuplicate, n.Name, "%s and %s both have address %s", other, this, addr)
			continue
		}
		owner[addr] = this
	}
	for _, n := range cfg.Nodes {
		node, _ := m.c.Node(n.ID)
		for _, link := range slices.Sorted(maps.Keys(n.Addrs)) {
			if !node.Addrs[link].IsValid() {
				m.report(AddressUnresolved, node.Name, "ring%d_addr %q of %s does not resolve", link, n.Addrs[link], node.Name)
			}
		}
	}
}

// fromStatus adds members that are in the daemon's status only.
func (m *merger) fromStatus() {
	for _, s := range m.in.Status.Members {
		if _, known := m.c.Node(s.ID); known || !m.current || !s.Joined {
			continue
		}
		n := Node{ID: s.ID, Name: fmt.Sprintf("node %d", s.ID), Votes: 1}
		for _, v := range m.in.Status.Quorum.Votes {
			if v.ID == s.ID {
				n.Votes, n.Name = v.Votes, cmp.Or(v.Name, n.Name)
			}
		}
		m.c.Nodes = append(m.c.Nodes, n)
		if m.in.Config != nil {
			m.report(MemberUnknown, n.Name, "Corosync has member %d, which is not in the nodelist of %s", s.ID, m.in.Config.File)
		}
	}
	slices.SortFunc(m.c.Nodes, func(a, b Node) int { return cmp.Compare(a.ID, b.ID) })
	if m.in.Config == nil && len(m.c.Nodes) > 0 { // the best available estimate of the votes
		m.c.Quorum = votequorum.Config{Provider: m.in.Status.Quorum.Provider, NodeVotes: map[uint32]int{}}
		for _, n := range m.c.Nodes {
			m.c.Quorum.NodeVotes[n.ID] = n.Votes
		}
	}
}

// local determines which node this host is: from the daemon, else as the operator says, else by Corosync's rules, else by
// an address on any link.
func (m *merger) local() {
	own := func(a netip.Addr) bool {
		return slices.ContainsFunc(m.in.Local, func(l netip.Addr) bool { return l.Unmap().WithZone("") == a.WithZone("") })
	}
	if m.current {
		m.c.Local = m.in.Status.LocalID
	}
	m.c.Local = cmp.Or(m.c.Local, m.in.Node)
	if m.c.Local == 0 && m.in.Config != nil {
		n, _ := corosync.LocalNode(m.in.Config, m.in.Hostname, m.in.Local, m.in.Addresses)
		m.c.Local = n.ID
	}
	for _, n := range m.c.Nodes {
		if m.c.Local == 0 && slices.ContainsFunc(slices.Collect(maps.Values(n.Addrs)), own) {
			m.c.Local = n.ID
		}
	}
	n, known := m.c.Node(m.c.Local)
	if !known && len(m.c.Nodes) > 0 {
		m.report(LocalUnknown, "cluster", "this host (%s) is not in the nodelist: neither its name nor one of its addresses", cmp.Or(m.in.Hostname, "no name"))
	}
	for _, link := range slices.Sorted(maps.Keys(n.Addrs)) {
		if a := n.Addrs[link]; m.in.Local != nil && !own(a) {
			m.report(AddressNotLocal, finding.LinkSubject(link), "address %s of link %d is not on any interface of this host", a, link)
		}
	}
}

// timeouts sets the daemon's effective timers, or else those of the file.
func (m *merger) timeouts() {
	run := m.in.Status.Runtime
	switch {
	case m.current && run.Known && run.Timeouts.Token > 0:
		m.c.Timeouts, m.c.TimeoutsFrom = run.Timeouts, fromRuntime
	case m.in.Config != nil:
		m.c.Timeouts, m.c.TimeoutsFrom = m.in.Config.Timeouts(), "corosync.conf"
	}
	if m.in.Status.Daemon != corosync.DaemonStopped { // A daemon that waits for its ring may answer late, and keeps its timers.
		m.c.Relief = run.Relief
	}
	for i, l := range m.c.Links {
		if t, ok := run.Links[l.Number]; ok && m.c.TimeoutsFrom == fromRuntime && t.PingTimeout > 0 {
			m.c.Links[i].Timers = t
			continue
		}
		written, _ := m.in.Config.Link(l.Number)
		m.c.Links[i].Timers = written.Params.Timeouts(m.c.Timeouts.Token)
	}
	for _, p := range run.Drift {
		if m.current && p.Key != corosync.KeyNetMTU { // these timers decide when a link or the token is lost
			serious := strings.HasSuffix(p.Key, ".token") || strings.HasSuffix(p.Key, ".consensus") ||
				strings.Contains(p.Key, "knet_ping_") || strings.Contains(p.Key, "knet_pong_")
			m.add(RuntimeDrift, serious, p.Key, driftName(p.Key)+": "+p.Reason)
		}
	}
}

// driftName returns a key as corosync.conf has it, with the unit of a time.
func driftName(key string) string {
	name := strings.TrimPrefix(key, "runtime.config.")
	for _, time := range []string{".token", ".consensus", ".join", ".hold", ".token_retransmit", "_coefficient", ".knet_ping_interval", "_timeout"} {
		if strings.HasSuffix(name, time) {
			return name + " (ms)"
		}
	}
	return name
}

// sites assigns the nodes to the configured sites, or else to those that were derived.
func (m *merger) sites() {
	if len(m.in.Sites) == 0 {
		m.c.Sites = m.in.Found
	}
	for i, n := range m.c.Nodes {
		if len(m.in.Sites) == 0 {
			if k := slices.IndexFunc(m.c.Sites, func(s Site) bool { return slices.Contains(s.Nodes, n.ID) }); k >= 0 {
				m.c.Nodes[i].Site = m.c.Sites[k].Name
			}
			continue
		}
		name := cmp.Or(m.in.Sites[n.Name], m.in.Sites[fmt.Sprint(n.ID)])
		m.c.Nodes[i].Site = name
		if k := slices.IndexFunc(m.c.Sites, func(s Site) bool { return s.Name == name }); k >= 0 {
			m.c.Sites[k].Nodes = append(m.c.Sites[k].Nodes, n.ID)
		} else if name != "" {
			m.c.Sites = append(m.c.Sites, Site{Name: name, Nodes: []uint32{n.ID}})
		}
	}
}
