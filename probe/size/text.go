package size

import (
	"fmt"
	"net/netip"
)

// IPv6Extra is how many bytes longer the header of IPv6 is than that of IPv4.
const IPv6Extra = 20

// Headers returns the size of the IP and UDP headers of packets to an address.
func Headers(to netip.Addr) int {
	if to.Unmap().Is4() {
		return 20 + 8
	}
	return 20 + IPv6Extra + 8
}

// Payload returns the UDP payload that makes a packet to an address as large as an IPv4 packet with the given payload.
// Zero, which stands for no packet, stays zero.
func Payload(ipv4 int, to netip.Addr) int {
	if ipv4 == 0 || to.Unmap().Is4() {
		return ipv4
	}
	return ipv4 - IPv6Extra
}

// Packet returns the largest IP packet that passes both ways to an address.
func (r Result) Packet(to netip.Addr) int { return r.Both + Headers(to) }

// Text returns the result for a path to an address. Sizes include the headers.
func (r Result) Text(to netip.Addr) string {
	h := Headers(to)
	switch {
	case r.Both == 0:
		return "no packet was answered"
	case !r.Sharp() && r.Lost >= maxLost:
		return fmt.Sprintf("%.0f %% of large packets are lost, regardless of their size: a device drops or limits them, and the MTU is not the cause", 100*r.Lost)
	case !r.Limited():
		return fmt.Sprintf("IP packets of up to %d bytes pass; larger ones were not tried", r.Both+h)
	case r.Out == 0:
		return fmt.Sprintf("IP packets of up to %d bytes pass; larger ones are lost in one or both directions", r.Both+h)
	case r.Out == r.Both:
		return fmt.Sprintf("IP packets of up to %d bytes pass; larger ones are lost on the outbound path", r.Both+h)
	case r.Out == r.Most:
		return fmt.Sprintf("IP packets of up to %d bytes pass; larger ones are lost on the return path", r.Both+h)
	}
	return fmt.Sprintf("IP packets of up to %d bytes pass on the outbound path, and of up to %d bytes on the return path", r.Out+h, r.Both+h)
}

// causes lists the usual causes of a reduced MTU.
var causes = []struct {
	overhead int // in bytes
	text     string
}{
	{4, "a switch or card without room for a VLAN tag"},              // IEEE 802.1Q: the tag has 4 bytes
	{8, "PPPoE, as on DSL"},                                          // RFC 2516, 7
	{20, "an IPv4 tunnel (IPIP, 6in4)"},                              // RFC 2003, 3.1; RFC 4213, 3.2
	{24, "a GRE tunnel"},                                             // RFC 2784, 2: 20 + 4
	{28, "a GRE tunnel with a key, or IPIP over PPPoE"},              // RFC 2890, 2: 20 + 8
	{38, "Ethernet over GRE (gretap)"},                               // RFC 2784, 2: 20 + 4, and 14 for Ethernet
	{40, "DS-Lite or another tunnel over IPv6, and of Google Cloud"}, // RFC 6333, 5.3; cloud.google.com/vpc/docs/mtu
	{48, "DS-Lite over PPPoE"},                                       // the two above
	{50, "VXLAN, as in Proxmox VE's SDN"},                            // RFC 7348, 5: 20 + 8 + 8 + 14; Proxmox VE, SDN, VXLAN zones
	{58, "Geneve, as in OVN"},                                        // RFC 8926, 3: as VXLAN, and 8 for OVN's option
	{60, "WireGuard over IPv4"},                                      // wireguard.com/protocol: 20 + 8 + 32
	{70, "VXLAN over IPv6"},                                          // RFC 7348, 5: 40 + 8 + 8 + 14
	{80, "WireGuard as wg-quick sets it up"},                         // wg-quick(8): 40 + 8 + 32
	{88, "WireGuard over PPPoE"},                                     // the two above
	{220, "Tailscale, and of networks with the minimum MTU of IPv6"}, // tailscale: net/tstun/mtu.go; RFC 8200, 5
}

// Meaning returns what a limit of mtu bytes, including the IP header, usually means, or "" if the size is not typical.
// below is the MTU of the interface, or 0 if it is unknown.
func Meaning(mtu, below int) string {
	if mtu == 1500 && below > 1500 {
		return "jumbo frames are enabled here, but not at the other end or on a switch in between"
	}
	for _, base := range []int{1500, 9000} {
		for _, c := range causes {
			if base-c.overhead == mtu && (below == 0 || below > mtu) {
				return fmt.Sprintf("%d bytes less than %d is typical of %s", c.overhead, base, c.text)
			}
		}
	}
	if mtu < 1500 && mtu >= 1380 {
		return "IPsec and OpenVPN add between 50 and 120 bytes of overhead, depending on the cipher"
	}
	return ""
}
