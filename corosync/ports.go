package corosync

import (
	"math"
	"net/netip"
	"slices"
)

// This file chooses the UDP ports of probes so that they are never those of Corosync.
//
// Corosync does not start if another program has bound the port of a link, and it logs every probe that reaches it. The
// choice depends on corosync.conf and the configured port alone, so all nodes make the same one. Only the addresses of the
// conflicting link change their port: the other links keep their firewall rules, and their contact with older agents.

// FirewallBlock is the number of consecutive ports from which an agent probes. It equals probe.Flows.
const FirewallBlock = 8

// PortTable holds the ports that Corosync binds. It is immutable. The zero Table has none.
type PortTable struct {
	bound []netip.AddrPort // An invalid address stands for every address.
}

// PortsOf returns the ports of a corosync.conf, which may be nil.
func PortsOf(c *Config) PortTable {
	if c == nil {
		return PortTable{}
	}

	// A name may resolve to the address of any link, and differently on each node.
	literal := !slices.ContainsFunc(c.Nodes, hasHostName)

	var t PortTable
	for _, link := range c.Links {
		addrs := addresses(c, link.Number)
		if !literal || len(addrs) == 0 || c.Transport != "knet" {
			addrs = []netip.Addr{{}}
		}

		for _, addr := range addrs {
			t.bound = append(t.bound, netip.AddrPortFrom(addr, link.Port))
			if c.Transport == "udp" { // It sends multicast from the port below (exec/totemudp.c).
				t.bound = append(t.bound, netip.AddrPortFrom(addr, link.Port-1))
			}
		}
	}
	return t
}

func hasHostName(n Node) bool {
	for _, text := range n.Addrs {
		if _, err := netip.ParseAddr(text); err != nil {
			return true
		}
	}
	return false
}

// addresses returns the literal addresses of all nodes on a link.
func addresses(c *Config, link int) (out []netip.Addr) {
	for _, n := range c.Nodes {
		if addr, err := netip.ParseAddr(n.Addrs[link]); err == nil {
			out = append(out, plain(addr))
		}
	}
	return out
}

func plain(addr netip.Addr) netip.Addr { return addr.Unmap().WithZone("") }

// With returns a Table in which Corosync also binds a port of one address.
func (t PortTable) With(at netip.AddrPort) PortTable {
	return PortTable{bound: append(slices.Clip(t.bound), netip.AddrPortFrom(plain(at.Addr()), at.Port()))}
}

// Equal reports whether two tables list the same ports in the same order.
func (t PortTable) Equal(other PortTable) bool { return slices.Equal(t.bound, other.bound) }

// Has reports whether Corosync binds a port on any address.
func (t PortTable) Has(port uint16) bool {
	return slices.ContainsFunc(t.bound, func(b netip.AddrPort) bool { return b.Port() == port })
}

// Lists reports whether corosync.conf has an address literally, as that of a link.
func (t PortTable) Lists(addr netip.Addr) bool {
	return slices.ContainsFunc(t.bound, func(b netip.AddrPort) bool { return b.Addr() == plain(addr) })
}

// At returns the ports that Corosync binds on an address.
func (t PortTable) At(addr netip.Addr) (out []uint16) {
	for _, b := range t.bound {
		if !b.Addr().IsValid() || b.Addr() == plain(addr) {
			out = append(out, b.Port())
		}
	}
	return out
}

// Between returns the port for probes between two ring addresses. That is the configured one, unless Corosync binds it at
// either end; then it is the first port of the next block where it does not.
func (t PortTable) Between(a, b netip.Addr, configured uint16) uint16 {
	taken := slices.Concat(t.At(a), t.At(b))

	port := configured
	for slices.Contains(taken, port) {
		port = nextBlock(port)
	}
	return port
}

// nextBlock returns the first port after a block. After the highest ports it continues above Corosync's default ones.
func nextBlock(port uint16) uint16 {
	if port > math.MaxUint16-FirewallBlock {
		return LastDefaultPort + FirewallBlock
	}
	return port + FirewallBlock
}

// Skipped returns the ports of a block that must not be used as further source ports: bit i stands for first+i.
func (t PortTable) Skipped(first uint16) (mask uint8) {
	for i := uint16(1); i < FirewallBlock; i++ {
		if t.Has(first + i) {
			mask |= 1 << i
		}
	}
	return mask
}

// Spare returns the given port, or the next one below it that Corosync does not bind anywhere.
func (t PortTable) Spare(port uint16) uint16 {
	for port == 0 || t.Has(port) {
		port--
	}
	return port
}

// Management returns the port on which the agents exchange bulletins over the management network. It is not that of the
// probes, so that `reflect` and a new Corosync link can use the management address.
func (t PortTable) Management(configured uint16) uint16 {
	traceFrom, _ := t.Trace(configured)
	return t.Spare(traceFrom - 1)
}

// Trace returns the ports of a traceroute. They lie just below that of probes, where no agent listens, because a firewall
// that lets probes pass usually opens 5405 to 5412.
func (t PortTable) Trace(configured uint16) (from, to uint16) {
	to = t.Spare(configured - 1)
	return t.Spare(to - 1), to
}
