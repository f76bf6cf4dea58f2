package measure

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// SilenceHint says what to do if targets do not answer on a port, or on the agents' port if it is 0. It ends with the
// rules for the firewall of Proxmox VE, each on a line of its own.
func (h *Host) SilenceHint(port uint16, targets []Target) string {
	inRing := func(t Target) bool {
		return slices.ContainsFunc(h.ring, func(a corosync.Address) bool { return a.Addr == t.Remote })
	}

	// A host outside the ring does not avoid Corosync's ports.
	taken, addresses := corosync.PortsOf(h.Conf), h.ring
	if !slices.ContainsFunc(targets, inRing) {
		taken, addresses = corosync.PortTable{}, nil
		for _, t := range targets {
			addresses = append(addresses, corosync.Address{Addr: t.Local}, corosync.Address{Addr: t.Remote})
		}
	}
	rules := taken.Firewall(cmp.Or(port, h.Config.Probe.Port), addresses)

	return strings.Join(slices.Concat(
		[]string{
			"the other end must run quorumwatch with the same key, and firewalls must let the probes pass.",
			"On Proxmox VE, add to [RULES] in " + corosync.FirewallFile + ":",
		},
		rules.In,
		[]string{"and, if the policy for output is not ACCEPT:"},
		rules.Out,
	), "\n  ")
}
