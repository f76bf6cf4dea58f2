package topology

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// votes compares votequorum's numbers with the file's.
func (m *merger) votes() {
	q := m.in.Status.Quorum
	if !m.current || !q.Known || m.in.Config == nil || len(m.c.Quorum.NodeVotes) == 0 {
		return
	}
	want := m.c.Quorum.Expected()
	lowersItself := (m.c.Quorum.LastManStanding || m.c.Quorum.AllowDownscale) && q.Expected < want
	if withoutDevice := want - m.c.Quorum.DeviceVotes(); !lowersItself && q.Expected != 0 && q.Expected != want && q.Expected != withoutDevice {
		m.report(ExpectedVotes, "quorum", "votequorum has expected_votes %d, but the file implies %d (did somebody run `pvecm expected` or `corosync-quorumtool -e`?)",
			q.Expected, want)
	}
	for _, v := range q.Votes {
		if configured, ok := m.c.Quorum.NodeVotes[v.ID]; ok && v.ID != 0 && configured != v.Votes {
			m.report(NodeVotes, m.nodeName(v.ID), "%s has %s in the running cluster, but %d in the file", m.nodeName(v.ID), format.Count(v.Votes, "vote"), configured)
		}
	}
}

// versions compares config_version between the file, the daemons and the peers' files.
func (m *merger) versions() {
	mine := m.c.ConfigVersion
	running, files := map[uint32]uint64{}, map[uint32]uint64{m.c.Local: mine}
	reloaded := false
	for _, s := range m.in.Status.Members {
		if m.current && s.Joined {
			running[s.ID], reloaded = s.ConfigVersion, reloaded || s.ConfigVersion == mine
		}
	}
	for _, v := range m.in.Views {
		files[v.Node] = v.ConfigVersion
	}

	for _, n := range m.c.Nodes {
		runs, has := running[n.ID], cmp.Or(files[n.ID], running[n.ID])
		if n.ID == m.c.Local {
			has = runs
		}

		switch {
		case mine == 0:
		case reloaded && runs != 0 && runs < mine && files[n.ID] == mine: // Its daemon read the file just before that was replaced.
			m.report(RuntimeDrift, n.Name, "%s has missed the reload: its Corosync runs config_version %d, and its file has %d", n.Name, runs, mine)
		case has != 0 && has != mine:
			m.report(ConfigVersion, n.Name, "%s has config_version %d, but the file on this node has %d", n.Name, has, mine)
		}
	}
}

// restarts names the nodes on which a new netmtu is not in force yet.
func (m *merger) restarts() {
	if m.current && slices.ContainsFunc(m.in.Status.Runtime.Drift, func(p corosync.Problem) bool { return p.Key == corosync.KeyNetMTU }) {
		m.c.NeedRestart = append(m.c.NeedRestart, m.c.Local)
	}
	for _, v := range m.in.Views {
		if v.NeedsRestart {
			m.c.NeedRestart = append(m.c.NeedRestart, v.Node)
		}
	}

	slices.Sort(m.c.NeedRestart)
	for _, id := range m.c.NeedRestart {
		m.report(RuntimeDrift, m.nodeName(id)+"/netmtu", "%s runs with a different netmtu than corosync.conf has, until its Corosync restarts: `quorumwatch advise` prints the steps", m.nodeName(id))
	}
}

// tokens compares the effective token timeouts of the nodes. If they differ, the node with the shortest one loses the token first.
func (m *merger) tokens() {
	for _, v := range slices.SortedFunc(slices.Values(m.in.Views), func(a, b mesh.PeerStatus) int { return cmp.Compare(a.Node, b.Node) }) {
		alike := m.c.TimeoutsFrom == fromRuntime && v.Corosync && v.Relieved == m.c.Relief.Active()
		if alike && v.Token != 0 && v.Token != m.c.Timeouts.Token {
			m.report(TokenDiffers, m.nodeName(v.Node), "%s runs with a token timeout of %v, but this node runs with %v", m.nodeName(v.Node), v.Token, m.c.Timeouts.Token)
		}
	}
}

func (m *merger) nodeName(id uint32) string {
	if n, ok := m.c.Node(id); ok {
		return n.Name
	}
	return fmt.Sprintf("node %d", id)
}

// proxmoxVersion compares the two corosync.conf. pmxcfs copies its file over Corosync's when that changes, unless its version is lower
// (pmxcfs dcdb.c), so they differ for a moment only. If the contents differ but not the versions, somebody has edited Corosync's own
// file: the change does not reach the other nodes, and pmxcfs will overwrite it.
func (m *merger) proxmoxVersion() {
	theirs, mine := m.in.Proxmox.Conf, m.c.ConfigVersion
	switch {
	case !m.in.Proxmox.Known(proxmox.PartConf) || theirs.Version == 0 || mine == 0:
	case theirs.Version != mine:
		m.report(ProxmoxConfig, "corosync.conf", "/etc/pve/corosync.conf has config_version %d, but the file that Corosync reads on this node has %d", theirs.Version, mine)
	case theirs.Digest != "" && m.in.Digest != "" && theirs.Digest != m.in.Digest:
		m.report(ProxmoxConfig, "corosync.conf",
			"/etc/pve/corosync.conf and the file that Corosync reads here have different contents but the same config_version, %d, so one of them was edited", mine)
	}
}

// proxmox compares the state of Proxmox VE with the file and the daemon. Membership and quorum are compared only if both are from this
// node.
func (m *merger) proxmox() {
	p, q := &m.in.Proxmox, m.in.Status.Quorum
	if !p.Known(proxmox.PartMembers) || p.Standalone != proxmox.No {
		return
	}
	if m.in.Config != nil {
		m.proxmoxNodes()
	}
	if local, ok := m.c.Node(m.c.Local); !ok || p.View != local.Name || !m.current {
		return
	}
	for _, s := range m.in.Status.Members {
		if n, ok := p.Node(m.nodeName(s.ID)); ok && s.Joined && n.Online == proxmox.No {
			m.report(ProxmoxMembers, n.Name, "Corosync has %s in its ring, but pmxcfs cannot reach it: is pve-cluster running there?", n.Name)
		}
	}
	if !p.Known(proxmox.PartQuorum) || !q.Known || p.Quorate == proxmox.Unknown {
		return
	}
	word := map[bool]string{true: "quorum", false: "no quorum"}
	if p.Quorate != proxmox.TriOf(q.Quorate) {
		m.report(ProxmoxQuorum, "quorum", "votequorum reports %s, pmxcfs reports %s, which decides whether /etc/pve can be written",
			word[q.Quorate], word[!q.Quorate])
	}

	// The API may be that of a node on the other side of a split.
	truth := p.Quorate
	for _, v := range p.Views {
		if v.Source == proxmox.FromAPI && v.Node != p.View {
			truth = v.Quorate
		}
	}
	if p.StatusQuorate != proxmox.Unknown && truth != proxmox.Unknown && p.StatusQuorate != truth {
		m.add(ProxmoxStatus, false, "quorum",
			"GET /cluster/status reports "+word[p.StatusQuorate == proxmox.Yes]+", which is wrong, and so are tools that use it")
	}
}

// proxmoxNodes compares the nodes of Proxmox VE with the nodelist.
func (m *merger) proxmoxNodes() {
	for _, n := range m.in.Proxmox.Nodes {
		i := slices.IndexFunc(m.c.Nodes, func(c Node) bool { return n.ID != 0 && c.ID == n.ID })
		if i < 0 && !slices.ContainsFunc(m.c.Nodes, func(c Node) bool { return c.Name == n.Name }) {
			m.report(ProxmoxNodes, n.Name, "Proxmox VE has a node %s, which is not in the nodelist of %s", n.Name, m.in.Config.File)
		}
		if i >= 0 && m.c.Nodes[i].Name != n.Name {
			m.report(ProxmoxNodes, n.Name, "node %d is %s in Proxmox VE and %s in the nodelist", n.ID, n.Name, m.c.Nodes[i].Name)
		}
	}
	for _, c := range m.c.Nodes {
		if slices.ContainsFunc(m.in.Config.Nodes, func(n corosync.Node) bool { return n.ID == c.ID }) && // else it is known from the daemon only
			!slices.ContainsFunc(m.in.Proxmox.Nodes, func(n proxmox.Node) bool { return n.Name == c.Name || n.ID == c.ID }) {
			m.report(ProxmoxNodes, c.Name, "the nodelist has %s, which is not in Proxmox VE", c.Name)
		}
	}
}
