package lint

import (
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// CodeWithdrawn is the code of the finding about the settings that release 0.8 recommended.
const CodeWithdrawn = "withdrawn-settings"

// withdrawnRules are about settings that help against packet loss in one situation, and do harm in another.
var withdrawnRules = []Rule{
	{
		Code:  CodeWithdrawn,
		Finds: "corosync.conf has timers or a netmtu that quorumwatch 0.8 recommended, or other ping timers with which knet keeps a lossy link up",
		Why: "With such timers, knet stays on a link that loses packets even if another link is healthy. Large messages then hardly ever arrive, and HA cannot renew its watchdogs. " +
			"With a small netmtu, sending the database to a new node can take longer than the watchdog allows.",
		Fix:   "return to the default settings: `quorumwatch advise` prints the steps",
		edits: true,

		plainWhy: "With such timers, knet stays on a link that loses packets even if another link is healthy, and large messages then hardly ever arrive. " +
			"With a small netmtu, large transfers take many times as long.",

		check: func(c *check) {
			if w := c.Config.Withdrawn(); len(w.Keys) > 0 {
				c.add(true, "totem", evidence{"keys": format.List(w.Keys)}, "%s", WithdrawnText(w, c.Proxmox))
			}
		},
	},
	{
		Code:  "netmtu-small",
		Finds: "netmtu limits the packets of a Proxmox VE cluster to one Ethernet frame or less",
		Why:   "Totem sends a fixed number of packets in each token rotation. With small ones, sending the database to a new node can take longer than the watchdog allows, above all between sites.",
		Fix:   "disarm HA before you add a node. If netmtu was set because a path drops large packets, use knet_mtu instead",
		check: func(c *check) {
			if c.Proxmox && c.Config.Transport == "knet" && c.Config.SmallPackets() && !c.Config.Withdrawn().NetMTU {
				c.add(false, corosync.KeyNetMTU, nil, "with netmtu %s, adding a node can get nodes fenced", c.Config.Values[corosync.KeyNetMTU].Text)
			}
		},
	},
}

// WithdrawnText says in a clause what the withdrawn settings of a file can cause.
func WithdrawnText(w corosync.Withdrawn, fences bool) string {
	harm := "stall the cluster"
	if fences {
		harm = "get nodes fenced"
	}

	switch {
	case w.KeepsLossyLinks && w.NetMTU:
		return "with the ping timers and the netmtu in corosync.conf, one lossy link or a new node can " + harm
	case w.KeepsLossyLinks:
		return "with the ping timers in corosync.conf, one lossy link can " + harm
	case w.NetMTU:
		return "with the netmtu in corosync.conf, adding a node can " + harm
	}

	return "corosync.conf still has some of the timers that quorumwatch 0.8 recommended, and that recommendation is withdrawn"
}
