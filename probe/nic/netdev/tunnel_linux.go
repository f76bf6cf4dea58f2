package netdev

import (
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// IsTunnel reports whether a kind of device wraps its packets.
func IsTunnel(kind string) bool {
	return slices.Contains([]string{
		"wireguard", "gre", "gretap", "ip6gre", "ip6gretap", "ipip", "ip6tnl", "sit", "vti", "vti6", "xfrm", "vxlan", "geneve", "tuntap",
	}, kind)
}

// tunnelReader finds the far ends of tunnels.
type tunnelReader struct {
	// forwarding has the far ends in the forwarding databases, by the index of their VXLAN. It is read once.
	forwarding map[int][]Remote
}

// read returns nil for a device that is no tunnel.
func (r *tunnelReader) read(l netlink.Link) *Tunnel {
	switch v := l.(type) {
	case *netlink.Wireguard:
		return readWireGuard(v.Index)
	case *netlink.Vxlan:
		return &Tunnel{Local: addrOf(v.SrcAddr), Remotes: r.vxlanRemotes(v.Index)}
	case *netlink.Geneve:
		return between(nil, v.Remote)
	case *netlink.Gretap:
		return between(v.Local, v.Remote)
	case *netlink.Gretun:
		return between(v.Local, v.Remote)
	case *netlink.Iptun:
		return between(v.Local, v.Remote)
	case *netlink.Ip6tnl:
		return between(v.Local, v.Remote)
	case *netlink.Sittun:
		return between(v.Local, v.Remote)
	case *netlink.Vti:
		return between(v.Local, v.Remote)
	}

	if IsTunnel(l.Type()) {
		return &Tunnel{}
	}

	return nil
}

func between(local, remote net.IP) *Tunnel {
	return &Tunnel{Local: addrOf(local), Remotes: []Remote{{Addr: addrOf(remote)}}}
}

// vxlanRemotes returns the far ends of a VXLAN. Its default one is in its forwarding database, too.
func (r *tunnelReader) vxlanRemotes(index int) []Remote {
	if r.forwarding != nil {
		return r.forwarding[index]
	}

	r.forwarding = map[int][]Remote{}
	entries, _ := netlink.NeighList(0, unix.AF_BRIDGE) // Without them the ports are unknown.
	for _, e := range entries {
		addr := addrOf(e.IP)
		if addr.IsValid() && !slices.ContainsFunc(r.forwarding[e.LinkIndex], func(r Remote) bool { return r.Addr == addr }) {
			r.forwarding[e.LinkIndex] = append(r.forwarding[e.LinkIndex], Remote{Addr: addr})
		}
	}

	return r.forwarding[index]
}

// readWireGuard needs CAP_NET_ADMIN, and finds no far ends without it. It ignores the keys in the answer.
func readWireGuard(index int) *Tunnel {
	t := &Tunnel{}

	family, err := netlink.GenlFamilyGet(unix.WG_GENL_NAME)
	if err != nil {
		return t
	}

	request := nl.NewNetlinkRequest(int(family.ID), unix.NLM_F_DUMP)
	request.AddData(&nl.Genlmsg{Command: unix.WG_CMD_GET_DEVICE, Version: unix.WG_GENL_VERSION})
	request.AddData(nl.NewRtAttr(unix.WGDEVICE_A_IFINDEX, nl.Uint32Attr(uint32(index))))
	replies, _ := request.Execute(unix.NETLINK_GENERIC, 0)

	for _, reply := range replies {
		device := attributes(reply[min(len(reply), nl.SizeofGenlmsg):])
		if mark := device[unix.WGDEVICE_A_FWMARK]; len(mark) == 4 {
			t.Mark = nl.NativeEndian().Uint32(mark)
		}
		for _, peer := range list(device[unix.WGDEVICE_A_PEERS]) {
			t.Remotes = append(t.Remotes, wireGuardPeer(peer))
		}
	}

	return t
}

func wireGuardPeer(peer map[uint16][]byte) (r Remote) {
	switch endpoint := peer[unix.WGPEER_A_ENDPOINT]; len(endpoint) {
	case unix.SizeofSockaddrInet4:
		r.Addr = addrOf(endpoint[4:8])
	case unix.SizeofSockaddrInet6:
		r.Addr = addrOf(endpoint[8:24])
	}

	for _, allowed := range list(peer[unix.WGPEER_A_ALLOWEDIPS]) {
		addr, ok := netip.AddrFromSlice(allowed[unix.WGALLOWEDIP_A_IPADDR])
		if bits := allowed[unix.WGALLOWEDIP_A_CIDR_MASK]; ok && len(bits) == 1 {
			r.Serves = append(r.Serves, netip.PrefixFrom(addr, int(bits[0])))
		}
	}

	return r
}

// attributes returns netlink attributes by their type.
func attributes(data []byte) map[uint16][]byte {
	parsed, _ := nl.ParseRouteAttr(data) // The kernel has written them.

	out := map[uint16][]byte{}
	for _, a := range parsed {
		out[a.Attr.Type&nl.NLA_TYPE_MASK] = a.Value
	}

	return out
}

// list returns the elements of a nested attribute.
func list(data []byte) (elements []map[uint16][]byte) {
	parsed, _ := nl.ParseRouteAttr(data)
	for _, a := range parsed {
		elements = append(elements, attributes(a.Value))
	}

	return elements
}
