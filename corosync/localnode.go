package corosync

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// LocalNode finds this machine in the nodelist by Corosync's rules (exec/totemconfig.c find_local_node). It compares,
// in this order:
//
//  1. the host name with each node's name and ring0_addr;
//  2. the same with the host name's domain removed label by label;
//  3. the host name with names truncated at their first dot;
//  4. the IPv4 addresses of this machine as text;
//  5. the resolved ring0_addr with all addresses of this machine.
//
// hostname is that of uname, addrs are the addresses of all interfaces, and resolved is the result of Resolve. The
// error is a Problem with a hint. If the node is returned too, Corosync recognizes it but does not start on it.
// Corosync also tries the DNS names of its own addresses and the addresses of a node's name; LocalNode does not.
func LocalNode(c *Config, hostname string, addrs []netip.Addr, resolved []Address) (Node, error) {
	nodes := slices.SortedStableFunc(slices.Values(c.Nodes), func(a, b Node) int { // positions as text, as cmap's keys are: 0, 1, 10, 2
		return cmp.Compare(strconv.Itoa(a.Position)+".", strconv.Itoa(b.Position)+".")
	})
	for _, match := range nameTests(hostname, addrs) {
		for _, n := range nodes {
			if n.Name != "" && match(n.Name) || n.Addrs[0] != "" && match(n.Addrs[0]) {
				return n, canStart(c, n)
			}
		}
	}
	for _, n := range nodes {
		if ownsLink0(n, addrs, resolved) {
			return n, canStart(c, n)
		}
	}
	return Node{}, notInNodelist(c, hostname, addrs)
}

// nameTests are the steps of find_local_node that compare text, in order.
func nameTests(hostname string, addrs []netip.Addr) []func(name string) bool {
	var tries []func(name string) bool
	equal := func(want string) { tries = append(tries, func(name string) bool { return name == want }) }
	equal(hostname)
	short := hostname
	for i := strings.LastIndexByte(short, '.'); i >= 0; i = strings.LastIndexByte(short, '.') {
		short = short[:i]
		equal(short)
	}
	tries = append(tries, func(name string) bool {
		label, _, _ := strings.Cut(name, ".")
		return label == short
	})
	for _, a := range addrs {
		if a = a.Unmap(); a.Is4() { // IPv6 never matches here, because Corosync passes too short a length
			equal(a.String())
		}
	}
	return tries
}

// canStart returns an error if Corosync would not start on a node: no nodeid, or no address on a link
// (totem_config_read, configure_link_params, totem_config_validate).
func canStart(c *Config, n Node) error {
	p := Problem{File: c.File, Line: c.Lines[n.key("name")], Key: fmt.Sprintf("nodelist.node.%d", n.Position)}
	ignored := nodelistIgnored(c.Values)
	if literal, ok := literalOf(n.Addrs[0], c.IPVersion); n.ID == 0 && !ignored && (c.Transport == "knet" || n.Addrs[0] == "" || ok && literal.Is6()) {
		p.Reason = fmt.Sprintf("this machine, node %s, has no nodeid: Corosync does not start here", nodeName(n))
		p.Hint = "add `nodeid: N` with a unique number"
		return p
	}
	for _, l := range c.Links {
		if _, ok := n.Addrs[l.Number]; ok || setsPort(c.Values, l.Number) || ignored && len(n.Addrs) > 0 {
			continue
		}
		p.Reason = fmt.Sprintf("this machine, node %s, has no address on link %d: Corosync does not start here", nodeName(n), l.Number)
		p.Hint = "give every node an address on every link"
		return p
	}
	return nil
}

// setsPort reports whether an interface{} section sets the port of its link. Any key does, even if the node has no
// address there, unless the port is 0.
func setsPort(values Map, link int) bool {
	if v, ok := values[fmt.Sprintf("totem.interface.%d.mcastport", link)]; ok {
		return v.Text != "0"
	}
	for key := range values {
		if n, _, ok := interfaceKey(key); ok && n == link {
			return true
		}
	}
	return false
}

func ownsLink0(n Node, addrs []netip.Addr, resolved []Address) bool {
	has := func(a netip.Addr) bool {
		return slices.ContainsFunc(addrs, func(own netip.Addr) bool { return own.Unmap().WithZone("") == a.Unmap() })
	}
	if a, ok := parseLiteral(n.Name); ok && has(a) {
		return true
	}
	return slices.ContainsFunc(resolved, func(a Address) bool { return a.Link == 0 && a.Node == n.ID && has(a.Addr) })
}

func notInNodelist(c *Config, hostname string, addrs []netip.Addr) Problem {
	var names, own []string
	for _, n := range c.Nodes {
		names = append(names, nodeName(n))
	}
	for _, a := range addrs {
		if !a.IsLoopback() && !a.IsLinkLocalUnicast() {
			own = append(own, a.String())
		}
	}
	return Problem{
		File: c.File,
		Line: c.Lines["nodelist.node.0.name"],
		Key:  "nodelist",
		Reason: fmt.Sprintf("this machine is not in the nodelist: its host name is %q and its addresses are %s; the nodes are %s",
			hostname, orNone(own), orNone(names)),
		Hint: "a node's name must be the machine's host name, or its ring0_addr one of the machine's addresses",
	}
}

func orNone(words []string) string {
	const maxShown = 12
	switch {
	case len(words) == 0:
		return "none"
	case len(words) > maxShown:
		return fmt.Sprintf("%s and %d more", strings.Join(words[:maxShown], ", "), len(words)-maxShown)
	}
	return strings.Join(words, ", ")
}
