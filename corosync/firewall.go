package corosync

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// FirewallFile has the rules of Proxmox VE's firewall for all nodes.
const FirewallFile = "/etc/pve/firewall/cluster.fw"

// maxAddressList is the length in bytes that Proxmox VE allows for the addresses of one rule.
const maxAddressList = 512

// FirewallRules are lines for the section [RULES] of FirewallFile. Both firewalls of Proxmox VE read them. Replies need no rule,
// because both track connections.
type FirewallRules struct {
	In  []string // These let probes and traceroutes reach a node.
	Out []string // These are also needed if the policy for output is DROP or REJECT.
}

// Firewall returns the rules for probes between the addresses of each link, from any source port.
func (t PortTable) Firewall(configured uint16, addresses []Address) FirewallRules {
	_, trace := t.Trace(configured)

	groups := ruleGroups{}
	for _, from := range addresses {
		ports := []int{int(trace)}
		for _, to := range addresses {
			if to.Link == from.Link {
				ports = append(ports, int(t.Between(from.Addr, to.Addr, configured)))
			}
		}
		groups.add(from.Addr, ports...)
	}
	return groups.rules()
}

// ManagementFirewall returns the rules for bulletins between some management addresses.
func (t PortTable) ManagementFirewall(configured uint16, addresses []netip.Addr) FirewallRules {
	groups := ruleGroups{}
	for _, addr := range addresses {
		groups.add(addr, int(t.Management(configured)))
	}
	return groups.rules()
}

// ruleGroups has the addresses that can share a rule. One rule has one list of ports, and addresses of one family.
type ruleGroups map[string][]string

func (groups ruleGroups) add(addr netip.Addr, ports ...int) {
	addr = plain(addr)
	if key := family(addr) + portList(ports); !slices.Contains(groups[key], addr.String()) {
		groups[key] = append(groups[key], addr.String())
	}
}

func (groups ruleGroups) rules() (rules FirewallRules) {
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		ports := key[1:]
		for _, list := range addressLists(groups[key]) {
			rules.In = append(rules.In, fmt.Sprintf("IN ACCEPT -source %s -p udp -dport %s", list, ports))
			rules.Out = append(rules.Out, fmt.Sprintf("OUT ACCEPT -dest %s -p udp -dport %s", list, ports))
		}
	}
	return rules
}

// LinkFirewall returns the rules for Corosync's port on one link, and for ping. Proxmox VE generates rules only for the
// ports 5404 and 5405 (enable_host_firewall in PVE::Firewall), and link N uses 5405 + N by default.
func LinkFirewall(link Link, addrs []string) (in []string) {
	for _, list := range addressLists(addrs) {
		in = append(in, fmt.Sprintf("IN ACCEPT -source %s -p udp -dport %d", list, link.Port), "IN Ping(ACCEPT) -source "+list)
	}

	return in
}

// family returns one character for the version of IP.
func family(addr netip.Addr) string {
	if addr.Is4() {
		return "4"
	}
	return "6"
}

func portList(ports []int) string {
	slices.Sort(ports)

	var texts []string
	for _, port := range slices.Compact(ports) {
		texts = append(texts, strconv.Itoa(port))
	}
	return strings.Join(texts, ",")
}

// addressLists joins addresses into as few lists as maxAddressList allows.
func addressLists(addrs []string) (lists []string) {
	for _, addr := range addrs {
		last := len(lists) - 1
		if last >= 0 && len(lists[last])+len(",")+len(addr) <= maxAddressList {
			lists[last] += "," + addr
		} else {
			lists = append(lists, addr)
		}
	}
	return lists
}
