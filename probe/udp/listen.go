//go:build linux

package udp

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/quorumwatch/quorumwatch/probe"
)

// Network opens real UDP sockets.
type Network struct{}

var _ probe.Network = Network{}

// bufferBytes is the size of the send and the receive buffer, the same as knet's (8 MiB): a second of packets of a
// large mesh.
const bufferBytes = 8 << 20

// stampFlags request the kernel's software timestamps of received and sent datagrams. Those of sent datagrams arrive
// with a number instead of a copy of the datagram (stampByID). SOF_TIMESTAMPING_OPT_CMSG would add the interface, which
// is not needed.
const (
	stampFlags = unix.SOF_TIMESTAMPING_SOFTWARE | unix.SOF_TIMESTAMPING_RX_SOFTWARE |
		unix.SOF_TIMESTAMPING_TX_SOFTWARE | unix.SOF_TIMESTAMPING_OPT_TSONLY
	stampByID = stampFlags | unix.SOF_TIMESTAMPING_OPT_ID
)

// Listen opens a socket on c.Addr, which must be an address of this host. Port 0 selects any free port. The result is a
// *Conn. Priorities above 6 need CAP_NET_ADMIN.
func (Network) Listen(_ context.Context, c probe.ListenConfig) (probe.Conn, error) {
	conn, err := listen(c)
	if err != nil {
		return nil, listenError(c.Addr, err)
	}
	return conn, nil
}

var errWildcard = errors.New("an address of this host is required: replies must leave from the address that was probed")

func listen(c probe.ListenConfig) (*Conn, error) {
	addr := c.Addr.Addr().Unmap()
	if !addr.IsValid() || addr.IsUnspecified() {
		return nil, errWildcard
	}
	z, err := newZone(addr)
	if err != nil {
		return nil, err
	}
	domain := unix.AF_INET
	if addr.Is6() {
		domain = unix.AF_INET6
	}
	fd, err := unix.Socket(domain, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, unix.IPPROTO_UDP)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	stamps, err := setOptions(fd, c, addr)
	if err == nil {
		err = bind(fd, netip.AddrPortFrom(addr, c.Addr.Port()), z)
	}
	if err != nil {
		unix.Close(fd)
		return nil, err
	}
	return newConn(fd, z, stamps, c.Polled && stamps)
}

// bind binds fd to an address, which must exist on this host.
func bind(fd int, ap netip.AddrPort, z zone) error {
	if err := unix.Bind(fd, sockaddr(ap, z)); err != nil {
		return os.NewSyscallError("bind", err)
	}
	if a := ap.Addr(); nonlocalBind(a) && !a.IsLoopback() && !listed(a) {
		return unix.EADDRNOTAVAIL
	}
	return nil
}

func sockaddr(ap netip.AddrPort, z zone) unix.Sockaddr {
	if ap.Addr().Is4() {
		return &unix.SockaddrInet4{Port: int(ap.Port()), Addr: ap.Addr().As4()}
	}
	return &unix.SockaddrInet6{Port: int(ap.Port()), Addr: ap.Addr().As16(), ZoneId: z.index}
}

type option struct {
	level, name, value int
	what               string
}

// setOptions sets all options of the socket. It reports whether transmit timestamps are available; a failure of any
// other option is an error.
func setOptions(fd int, c probe.ListenConfig, addr netip.Addr) (stamps bool, err error) {
	opts := []option{
		{unix.IPPROTO_IP, unix.IP_TOS, int(c.TOS), "tos"},
		{unix.IPPROTO_IP, unix.IP_MTU_DISCOVER, unix.IP_PMTUDISC_PROBE, "path MTU discovery"}, // set DF on all datagrams and ignore the kernel's path MTU
		{unix.IPPROTO_IP, unix.IP_RECVTTL, 1, "receive ttl"},
		{unix.IPPROTO_IP, unix.IP_RECVTOS, 1, "receive tos"},
		{unix.IPPROTO_IP, unix.IP_RECVERR, 1, "receive errors"},
	}
	if addr.Is6() {
		opts = []option{
			{unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, 1, "v6only"},
			{unix.IPPROTO_IPV6, unix.IPV6_TCLASS, int(c.TOS), "traffic class"},
			{unix.IPPROTO_IPV6, unix.IPV6_MTU_DISCOVER, unix.IPV6_PMTUDISC_PROBE, "path MTU discovery"},
			{unix.IPPROTO_IPV6, unix.IPV6_DONTFRAG, 1, "don't fragment"}, // not even on this host
			{unix.IPPROTO_IPV6, unix.IPV6_RECVHOPLIMIT, 1, "receive hop limit"},
			{unix.IPPROTO_IPV6, unix.IPV6_RECVTCLASS, 1, "receive traffic class"},
			{unix.IPPROTO_IPV6, unix.IPV6_RECVERR, 1, "receive errors"},
		}
	}
	// SO_PRIORITY comes after the traffic class, which also sets a priority.
	opts = append(opts, option{unix.SOL_SOCKET, unix.SO_PRIORITY, c.Priority, "priority"})
	for _, o := range opts {
		if err := unix.SetsockoptInt(fd, o.level, o.name, o.value); err != nil {
			return false, os.NewSyscallError("setsockopt "+o.what, err)
		}
	}
	for _, o := range [][2]int{{unix.SO_RCVBUFFORCE, unix.SO_RCVBUF}, {unix.SO_SNDBUFFORCE, unix.SO_SNDBUF}} {
		if unix.SetsockoptInt(fd, unix.SOL_SOCKET, o[0], bufferBytes) != nil { // needs CAP_NET_ADMIN
			_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, o[1], bufferBytes) // limited by net.core.[rw]mem_max
		}
	}
	// Some sandboxes have no kernel timestamps. They are then taken in this process.
	return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TIMESTAMPING, stampByID) == nil, nil
}

// zone is the IPv6 zone of a socket's own address, by name (as configured) and by index. Received addresses of the same
// zone get the same name, so that they compare equal to configured ones.
type zone struct {
	name  string
	index uint32
}

// newZone looks up the zone of a.
func newZone(a netip.Addr) (zone, error) {
	name := a.Zone()
	if name == "" {
		return zone{}, nil
	}
	if n, err := strconv.ParseUint(name, 10, 32); err == nil {
		return zone{name, uint32(n)}, nil
	}
	i, err := net.InterfaceByName(name)
	if err != nil {
		return zone{}, err
	}
	return zone{name, uint32(i.Index)}, nil
}

// id returns the interface index of a's zone.
func (z zone) id(a netip.Addr) (uint32, error) {
	switch a.Zone() {
	case "":
		return 0, nil
	case z.name:
		return z.index, nil
	}
	other, err := newZone(a)
	return other.index, err
}

// of returns the name of an interface index.
func (z zone) of(index uint32) string {
	if index == z.index {
		return z.name
	}
	return strconv.FormatUint(uint64(index), 10)
}
