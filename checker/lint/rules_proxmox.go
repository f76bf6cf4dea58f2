package lint

import (
	"strings"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// proxmoxRules are about the packages of Proxmox VE.
var proxmoxRules = []Rule{{
	Code:  CodeProxmoxVersion,
	Finds: "on Proxmox VE 9, pve-cluster or pve-ha-manager is missing a fix for an error that can get a node fenced",
	Why:   "Later versions fix errors that block /etc/pve, or that leave the watchdog armed.",
	Fix:   "update Proxmox VE on all nodes, one after the other",
	check: func(c *check) {
		// The fixes are from the changelogs of these packages.
		for _, p := range []struct{ name, installed, fixed, fault string }{
			{"pve-cluster", c.ClusterPackage, "9.1.10", "a write to /etc/pve can hang indefinitely after network trouble"},
			{"pve-ha-manager", c.HAPackage, "5.2.7", "in maintenance mode, an error of pmxcfs can end the LRM with its watchdog armed"},
		} {
			// Proxmox VE 8 has other series of these packages, and no update with these fixes.
			series, _, _ := strings.Cut(p.fixed, ".")
			if version := proxmox.UpstreamVersion(p.installed); strings.HasPrefix(version, series+".") && older(version, p.fixed) {
				c.add(false, p.name, nil, "%s %s: %s", p.name, p.installed, p.fault)
				c.detail("%s has the fix", p.fixed)
			}
		}
	},
}}
