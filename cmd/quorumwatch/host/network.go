package host

import (
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
)

// Addrs returns the addresses of this host's interfaces, without zones.
func Addrs() ([]netip.Addr, error) {
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return nil, err
	}

	var out []netip.Addr
	for _, a := range addrs {
		if p, err := netip.ParsePrefix(a.String()); err == nil {
			out = append(out, p.Addr().Unmap())
		}
	}
	return out, nil
}

// Route returns the address of this host from which the kernel would send to another address. It sends nothing.
func Route(to netip.Addr) (netip.Addr, error) {
	conn, err := net.Dial("udp", netip.AddrPortFrom(to, 9).String())
	if err != nil {
		return netip.Addr{}, err
	}
	defer func() { _ = conn.Close() }() // Nothing was sent.

	if a, ok := conn.LocalAddr().(*net.UDPAddr); ok {
		return a.AddrPort().Addr().Unmap(), nil
	}
	return netip.Addr{}, errors.New("no route to this address")
}

// FreePort returns a random port in IANA's range of dynamic ports. It does not check that the port is unused.
func FreePort() uint16 { return 49152 + uint16(rand.UintN(16000)) }
