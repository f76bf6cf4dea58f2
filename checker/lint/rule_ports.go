package lint

import (
	"cmp"
	"net/netip"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// portRules are about ports that Corosync and the agents both want.
var portRules = []Rule{
	{
		Code:  "probe-port",
		Finds: "a link uses one of the agents' UDP ports: probe.port and the seven after it, by default 5412 to 5419. Link 7 uses 5412 unless it has an mcastport",
		Why:   "The agents then use another port, so their probes may need an additional firewall rule.",
		Fix:   "set probe.port on all nodes so that the ports do not overlap; otherwise allow the named port in the firewall",
		check: checkProbePort,
	},
}

func checkProbePort(c *check) {
	if len(c.Config.Nodes) == 0 {
		return
	}
	configured := cmp.Or(c.ProbePort, corosync.LastDefaultPort)
	table := corosync.PortsOf(c.Config)

	agents := "the agents"
	if c.ProbePort == 0 {
		agents = "agents with the default probe.port"
	}

	for _, link := range c.Config.Links {
		addr, _ := netip.ParseAddr(c.Config.Nodes[0].Addrs[link.Number]) // With host names the address does not matter.
		used := table.Between(addr, addr, configured)
		subject := finding.LinkSubject(link.Number)
		e := evidence{"port": link.Port, "probe_port": used}

		switch {
		case used != configured:
			c.add(false, subject, e, "Corosync uses UDP port %d, so %s probe link %d on port %d", configured, agents, link.Number, used)
		case link.Port > configured && link.Port-configured < corosync.FirewallBlock:
			c.add(false, subject, e, "link %d uses UDP port %d, so %s send no probes from it", link.Number, link.Port, agents)
		}
	}
}
