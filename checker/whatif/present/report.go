package present

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Describes reports whether a report is about the cluster of a corosync.conf.
func Describes(r *checker.Report, conf *corosync.Config) bool {
	known := func(n corosync.Node) bool {
		return slices.ContainsFunc(r.Cluster.Nodes, func(m checker.Node) bool { return m.ID == n.ID && (m.Name == n.Name || n.Name == "") })
	}
	stranger := slices.ContainsFunc(conf.Nodes, func(n corosync.Node) bool { return !known(n) })

	return r.Clustered() && r.Cluster.Name == conf.ClusterName && len(r.Cluster.Nodes) == len(conf.Nodes) && !stranger
}

// Members returns the nodes as the Corosync of an agent has them, or nil if the agent does not know that.
func Members(r *checker.Report) (members []corosync.Member) {
	if r.Standing == nil || r.Standing.Present == nil {
		return nil
	}

	for _, n := range r.Cluster.Nodes {
		members = append(members, corosync.Member{ID: n.ID, Joined: !slices.Contains(r.Standing.Present.Absent, n.ID)})
	}

	return members
}

// Unapplied returns what the daemons of an agent's cluster do not run of a corosync.conf. Another version of the file is a
// what-if question, to which that does not matter.
func Unapplied(r *checker.Report, conf *corosync.Config) (u whatif.Unapplied) {
	if conf == nil || r.Cluster.ConfigVersion != conf.Version {
		return u
	}

	for _, n := range r.Cluster.Nodes {
		if n.NeedsRestart {
			u.Restart = append(u.Restart, n.Name)
		}
	}
	u.Differs = len(u.Restart) > 0 || slices.ContainsFunc(r.Findings, func(f checker.Finding) bool { return checker.RunsOtherSettings(f.Code) })

	return u
}

// RoundTrips returns the median round trip of each line that an agent has measured, in the form of --rtt. It returns nil
// for a question whose changes may remove a measured link or site.
func RoundTrips(c *whatif.Cluster, r *checker.Report, changes whatif.Changes) (texts []string) {
	if changes.Links != 0 || len(changes.Remove) > 0 {
		return nil
	}

	lines := map[string][]time.Duration{}
	add := func(from, to uint32, link int, state checker.PathState, rtt checker.Seconds) {
		if c.Index(from) < 0 || c.Index(to) < 0 || c.LinkIndex(link) < 0 || state != checker.PathUp && state != checker.PathDegraded {
			return
		}

		a, b := c.Nodes[c.Index(from)].Site, c.Nodes[c.Index(to)].Site
		expressible := !strings.ContainsAny(a+b, " ,=/") && rtt.Duration() < time.Second
		if a != b && expressible {
			line := fmt.Sprintf("%s-%s/%d", min(a, b), max(a, b), link)
			lines[line] = append(lines[line], rtt.Duration())
		}
	}

	for i := range r.Paths {
		p := &r.Paths[i]
		add(r.Node.ID, p.Peer.ID, p.Link, p.State, p.RTT.Smoothed)
	}
	for i := range r.Mesh {
		row := &r.Mesh[i]
		add(row.From.ID, row.To.ID, row.Link, row.State, row.RTT)
	}

	for _, line := range slices.Sorted(maps.Keys(lines)) {
		trips := slices.Sorted(slices.Values(lines[line]))
		median := format.Time(trips[len(trips)/2])
		texts = append(texts, line+"="+strings.ReplaceAll(median, " ", ""))
	}

	return texts
}

// Sites returns the sites in a Report by node id, or nil unless every node has one.
func Sites(r *checker.Report) map[string]string {
	if slices.ContainsFunc(r.Cluster.Nodes, func(n checker.Node) bool { return n.Site == "" }) {
		return nil
	}

	sites := map[string]string{}
	for _, n := range r.Cluster.Nodes {
		sites[fmt.Sprint(n.ID)] = n.Site
	}

	return sites
}

// Unknown returns what an agent lacks for the costs of failures, in sentences.
func Unknown(r *checker.Report) (out []string) {
	if r.Standing != nil && len(r.Cluster.Links) > 1 {
		switch unknown := r.Standing.UnknownLinks(); {
		case r.Standing.Cabling == nil:
			out = append(out, "the agent does not see the ports of "+r.Node.Name+", so the links may share one")
		case len(unknown) > 0:
			out = append(out, lint.PortsUnknown(unknown))
		}
	}

	if r.Proxmox != nil {
		for _, m := range r.Proxmox.Missing {
			if m.Topic != proxmox.TopicPlacement && !slices.Contains(out, m.Text) {
				out = append(out, m.Text)
			}
		}
	}

	return out
}

// armedOf returns the nodes that reset, or may reset, when they lose quorum. It returns nil if HA is unknown.
func armedOf(r *checker.Report, conf *corosync.Config) []string {
	if view.NoWatchdog(r) {
		return []string{}
	}
	if r.HA == nil || !r.HA.Known {
		return nil
	}

	armed := []string{}
	for _, n := range r.Cluster.Nodes {
		disarmed := func(h checker.HANode) bool { return h.Name == n.Name && h.Armed == checker.No }
		if !slices.ContainsFunc(r.HA.Nodes, disarmed) {
			armed = append(armed, n.Name)
		}
	}

	if conf == nil || len(armed) == 0 {
		return armed
	}

	// A node that has yet to join will be fenced like the others.
	for _, n := range conf.Nodes {
		joined := slices.ContainsFunc(r.Cluster.Nodes, func(m checker.Node) bool { return m.ID == n.ID })
		if !joined {
			armed = append(armed, n.Name)
		}
	}

	return armed
}

// Stakes returns what each node of a report has to lose, by its id.
func Stakes(r *checker.Report) map[uint32]whatif.Stake {
	stakes := map[uint32]whatif.Stake{}
	if view.NoWatchdog(r) {
		for _, n := range r.Cluster.Nodes {
			stakes[n.ID] = whatif.Stake{Armed: checker.No}
		}
	}
	if r.HA == nil {
		return stakes
	}

	for _, n := range r.Cluster.Nodes {
		if i := slices.IndexFunc(r.HA.Nodes, func(h checker.HANode) bool { return h.Name == n.Name }); i >= 0 {
			h := &r.HA.Nodes[i]
			stakes[n.ID] = whatif.Stake{Armed: h.Armed, Guests: h.Guests, Managed: managedOn(r, h)}
		}
	}

	return stakes
}

// managedOn returns how many guests of a node HA manages.
func managedOn(r *checker.Report, node *checker.HANode) (count int) {
	for _, group := range r.HA.GuestGroups {
		if group.Node == node.Name && group.Managed {
			count += group.Count
		}
	}
	if r.HA.GuestGroups != nil || r.Standing == nil {
		return count
	}

	// An agent that reads only the API has no groups. The cost of the node's failure has the number, unless other guests
	// go down with it.
	for _, f := range r.Standing.Next {
		isNode := f.Kind == whatif.ElementNode && len(f.Nodes) == 1 && f.Nodes[0].Name == node.Name
		if isNode && f.Now.Guests == node.Guests {
			return f.Now.Managed
		}
	}

	return 0
}
