package lint

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// quorumRules are about votes, sites and the quorum device.
var quorumRules = []Rule{
	{
		Code:  CodeEvenSplit,
		Finds: "four nodes or more have an even number of votes, and nothing breaks a tie",
		Why:   "If an even number of votes splits into halves, neither has a majority, and all nodes lose quorum at once.",
		Fix:   "remove a node from the nodelist if it is permanently gone; otherwise add a QDevice at a third site (pvecm qdevice setup), or another node",
		edits: true,
		check: func(c *check) {
			if q := c.quorum; len(q.NodeVotes) >= 4 && q.Device == nil && !q.AutoTieBreaker && !q.TwoNode && q.Expected()%2 == 0 {
				c.add(false, "quorum", nil, "the cluster has %d votes and no QDevice: if it splits into two halves of %d votes, both will lose quorum", q.Expected(), q.Expected()/2)
			}
		},
	},
	{
		Code:  CodeSiteDecides,
		Finds: "the failure of one site leaves all other sites without quorum; sites are configured, or detected from their latency",
		Why:   "If this site fails, all other sites lose quorum too and cannot take over its guests.",
		Fix:   "distribute the votes so that no site has half of them or more; place a QDevice at a third site",
		edits: true,
		check: func(c *check) {
			sites := c.sites()
			for _, site := range slices.Sorted(maps.Keys(sites)) {
				rest := slices.DeleteFunc(c.quorum.Nodes(), func(n uint32) bool { return slices.Contains(sites[site], n) })
				if len(sites) < 2 || len(rest) == 0 {
					continue
				}
				if r := c.quorum.Split(votequorum.History{}, [][]uint32{rest})[0]; !r.Quorate {
					c.add(true, "site "+site, evidence{"nodes": c.names(sites[site])},
						"if site %s fails, only %d of %d votes will remain, and quorum needs %d", site, r.Votes, r.Expected, r.Needed)
				}
			}
		},
	},
	{
		Code:   "start-apart",
		threat: SplitBrain,
		Finds:  "several nodes become quorate when they start without contact with each other",
		Why:    "If the switch is down after a power cut, each node that is quorate alone starts the same guests. wait_for_all prevents that, unless expected_votes is too low or wait_for_all is switched off.",
		Fix:    "remove expected_votes and `wait_for_all: 0`, or two_node",
		edits:  true,
		check: func(c *check) {
			q := c.quorum
			alone := q.Alone()
			if len(alone) < 2 {
				return
			}
			who, why := c.nodeList(alone)+" each become quorate when they start alone", ""
			if len(alone) == len(q.NodeVotes) && len(alone) > 2 {
				who = "every node becomes quorate when it starts alone"
			}
			waits := q
			waits.ExpectedVotes = 0
			switch {
			case q.WaitForAll && len(waits.Alone()) < 2:
				why = fmt.Sprintf(": expected_votes %d defeats wait_for_all", q.ExpectedVotes)
			case q.TwoNode && !q.WaitForAll:
				why = ": two_node without wait_for_all"
			}
			c.add(true, "quorum", nil, "%s%s", who, why)
		},
	},
	{
		Code:   "two-node-cut",
		threat: SplitBrain,
		Finds:  "with two_node, both nodes of a Proxmox VE cluster keep quorum when they lose each other",
		Why:    "Proxmox VE fences only a node without quorum. After a network partition, both nodes keep running, and each may start the guests of the other.",
		Fix:    "remove two_node, and add a QDevice (pvecm qdevice setup)",
		edits:  true,
		check: func(c *check) {
			q, nodes := c.quorum, c.quorum.Nodes()
			if !c.Proxmox || !q.TwoNode || len(nodes) != 2 {
				return
			}
			if sides := q.Split(votequorum.History{}, [][]uint32{nodes[:1], nodes[1:]}); sides[0].Quorate && sides[1].Quorate {
				c.add(true, "quorum", nil, "with two_node, both nodes will keep quorum in a network partition, so guests may run twice")
			}
		},
	},
	{
		Code:   CodeTwoNodes,
		threat: QuorumLoss,
		Finds:  "the cluster has two nodes and no third vote",
		Why:    "If both nodes have one vote, each loses quorum when the other fails. If the votes differ, the cluster loses quorum when the node with more votes fails.",
		Fix:    "add a QDevice (pvecm qdevice setup); two_node is not an alternative if HA runs",
		edits:  true,

		plainFix: "add a QDevice, or set two_node: 1 if the nodes can fence each other",

		check: func(c *check) {
			q, nodes := c.quorum, c.quorum.Nodes()
			if len(nodes) != 2 || q.Device != nil || q.TwoNode || q.AutoTieBreaker {
				return
			}
			heavy, light := nodes[:1], nodes[1:]
			switch a, b := q.NodeVotes[nodes[0]], q.NodeVotes[nodes[1]]; {
			case a == b:
				c.add(true, "quorum", nil, "there are two nodes and no third vote: if either node fails, the other will lose quorum")
				return
			case a < b:
				heavy, light = light, heavy
			}
			c.add(false, "quorum", nil, "there are two nodes and no third vote: if %s fails, %s will lose quorum", c.names(heavy), c.names(light))
		},
	},
	{
		Code:  "votes-uneven",
		Finds: "nodes have different numbers of votes",
		Why:   "With different votes it is hard to predict which nodes stay quorate, and the loss of a node with several votes counts as the loss of several nodes.",
		Fix:   "give every node one vote, unless the weights are intended; an even number of nodes then needs a QDevice",
		edits: true,
		check: func(c *check) {
			if votes := slices.Sorted(maps.Values(c.quorum.NodeVotes)); len(votes) > 0 && votes[0] != votes[len(votes)-1] {
				c.add(false, "nodelist", nil, "nodes have between %d and %d votes", votes[0], votes[len(votes)-1])
			}
		},
	},
	{
		Code:  CodeDeviceOdd,
		Finds: "the cluster has a QDevice and an odd number of nodes",
		Why:   "With an odd number of nodes the device has one vote less than all nodes together. If it fails, the failure of a single node is enough to lose quorum.",
		Fix:   "remove the device, or add a node and set it up again",
		edits: true,
		check: func(c *check) {
			if q, nodes := c.quorum, c.quorum.Nodes(); len(nodes)%2 == 1 && q.DeviceVotes() > 1 {
				c.add(true, "quorum.device", nil, "the QDevice has %d votes in a cluster of %d nodes: if it fails, the cluster can lose %s without losing quorum",
					q.DeviceVotes(), len(nodes), format.Count(q.Spare(votequorum.History{}, nodes, false).Nodes, "node"))
			}
		},
	},
	{
		Code:  CodeDeviceInside,
		Finds: "the QDevice's server is a node of the cluster",
		Why:   "A QDevice is meant to be independent of the nodes. If it runs on a node of the cluster, its vote is lost together with that node.",
		Fix:   "run corosync-qnetd on a machine outside the cluster, at a site of its own",
		edits: true,
		check: func(c *check) {
			switch n := c.nodeWithDevice(); {
			case n == nil:
			case n.Name == c.quorum.Device.Host:
				c.add(true, "quorum.device", nil, "the QDevice's server runs on node %s", n.Name)
			default:
				c.add(true, "quorum.device", nil, "the QDevice's server, %s, is node %s", c.quorum.Device.Host, n.Name)
			}
		},
	},
	{
		Code:  CodeDeviceNear,
		Finds: "the QDevice's server is in the network of one of several sites (/24 or /64 is assumed)",
		Why:   "A QDevice decides between sites that cannot reach each other. If it is located in one of the sites, or is reached through that site's network, its vote is lost together with the site.",
		Fix:   "run corosync-qnetd at a third location that each site reaches independently",
		edits: true,
		check: func(c *check) {
			if c.quorum.Device == nil || c.nodeWithDevice() != nil {
				return
			}
			host, _ := netip.ParseAddr(c.quorum.Device.Host) // a host name does not belong to a network
			near := map[string]bool{}                        // sites
			for _, n := range c.Config.Nodes {
				for _, text := range n.Addrs {
					if a, _ := netip.ParseAddr(text); usualNetwork(a).Contains(host) && c.siteOf(n) != "" {
						near[c.siteOf(n)] = true
					}
				}
			}
			if len(c.sites()) > 1 && len(near) == 1 {
				c.add(true, "quorum.device", nil, "the QDevice's server, %s, is in the network of site %s", host, slices.Collect(maps.Keys(near))[0])
			}
		},
	},
	{
		Code:  CodeDeviceSync,
		Finds: "token + consensus + the QDevice's sync_timeout take more than " + format.Round(proxmox.SafeFreeze) + ", the time that Proxmox VE's HA guarantees before it fences nodes",
		Why:   "After each change of the membership, votequorum waits up to sync_timeout (" + format.Round(corosync.DefaultSyncTimeout) + ") for the answer of the QDevice, and the cluster stalls meanwhile. The answer usually arrives within one to three seconds. If the server is unreachable too, the wait may be long enough for armed nodes to be fenced.",
		Fix:   "reduce quorum.device.sync_timeout, for example to 10000 ms, or shorten the token timeout",
		edits: true,
		check: func(c *check) {
			freeze, d := c.Config.Timeouts().Membership(), c.quorum.Device
			if !c.Proxmox || d == nil || freeze > proxmox.SafeFreeze || freeze+d.SyncTimeout <= proxmox.SafeFreeze { // fence-budget reports the third case
				return
			}
			c.add(true, "quorum.device", nil, "a failure may stall the cluster for %s, including %s of waiting for the QDevice", freeze+d.SyncTimeout, d.SyncTimeout)
			c.detail("nodes may be fenced after %s", proxmox.SafeFreeze)
		},
	},
	{
		Code:  "qdevice-master-wins",
		Finds: "the key quorum.device.master_wins is set, but has no effect",
		Why:   "Neither votequorum nor corosync-qdevice reads the key (Corosync 3.1, corosync-qdevice 3.0), so it does not decide which side stays quorate.",
		Fix:   "remove the key; the option corosync-qdevice -S master_wins=on has the effect, but is seldom useful",
		edits: true,
		check: func(c *check) {
			const key = "quorum.device.master_wins"
			if v, ok := c.Config.Values[key]; ok {
				c.add(false, key, nil, "master_wins is %s, which has no effect", v.Text)
			}
		},
	},
}

// nodeWithDevice returns the node on which the quorum device's server runs, or nil.
func (c *check) nodeWithDevice() *corosync.Node {
	d := c.quorum.Device
	if d == nil || d.Host == "" {
		return nil
	}
	i := slices.IndexFunc(c.Config.Nodes, func(n corosync.Node) bool {
		return n.Name == d.Host || slices.Contains(slices.Collect(maps.Values(n.Addrs)), d.Host)
	})
	if i < 0 {
		return nil
	}
	return &c.Config.Nodes[i]
}
