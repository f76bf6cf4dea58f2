package present

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync"
)

func startFromDaemon(in *whatif.Input, status *corosync.Status, cautious bool) error {
	p := in.Cluster.PresentOf(*status)
	if p == nil {
		return ErrUnknown
	}
	if cautious {
		keepOnlySeen(p, &in.Cluster, status)
	}

	if conf := in.Cluster.Conf; status.Runtime.Values["totem.config_version"] == conf.Values["totem.config_version"] {
		in.Cluster.Unapplied.Differs = in.Cluster.Unapplied.Differs || len(corosync.Drift(conf, status.Runtime.Values)) > 0
	}

	in.Cluster.Present = p
	in.Observer = "this node's Corosync, which knows only its own links"

	return nil
}

// keepOnlySeen takes back what a state assumes to work although the daemon does not show it.
func keepOnlySeen(p *whatif.Present, c *whatif.Cluster, status *corosync.Status) {
	// The members and the votes come from two tools, so a node that is leaving may be in only one of the lists.
	var members, absent []uint32
	for _, n := range c.Nodes {
		votes := slices.ContainsFunc(status.Quorum.Votes, func(v corosync.MemberVotes) bool { return v.ID == n.ID })
		if votes && !slices.Contains(p.Absent, n.ID) {
			members = append(members, n.ID)
		} else {
			absent = append(absent, n.ID)
		}
	}
	p.Absent = absent
	p.Apart = absent // Nothing shows whether they are off.

	p.Down = nil
	for _, link := range c.Links {
		for i, node := range members {
			for _, peer := range members[i+1:] {
				addLink(p, status, whatif.Pairs{Link: link.Number, Node: node, Peers: []uint32{peer}})
			}
		}
	}
}

// addLink adds the link between two members, unless the local knet has it up.
func addLink(p *whatif.Present, status *corosync.Status, pair whatif.Pairs) {
	ends := []uint32{pair.Node, pair.Peers[0]}
	own := slices.IndexFunc(status.Links, func(l corosync.LinkStatus) bool {
		return l.Link == pair.Link && l.Node != status.LocalID && slices.Contains(ends, l.Node)
	})

	switch {
	case own < 0 || !slices.Contains(ends, status.LocalID):
		p.Unobserved = append(p.Unobserved, pair)
	case !status.Links[own].Connected:
		p.Down = append(p.Down, pair)
	}
}
