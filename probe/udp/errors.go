//go:build linux

package udp

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// ErrNoRoom is the error of WriteBatch if the kernel's send queue is full because the interface does not send, or
// not fast enough. It matches ENOBUFS.
var ErrNoRoom error = noRoomError{}

type noRoomError struct{}

func (noRoomError) Error() string { return "udp: send queue is full; the interface is not sending" }
func (noRoomError) Unwrap() error { return unix.ENOBUFS }

// listenError adds a hint to an error of opening a socket.
func listenError(addr netip.AddrPort, err error) error {
	switch {
	case errors.Is(err, unix.EADDRNOTAVAIL):
		err = absent(addr.Addr(), err)
	case errors.Is(err, unix.EADDRINUSE):
		err = fmt.Errorf("the port is in use; find the process with: ss -ulnp 'sport = :%d': %w", addr.Port(), err)
	case errors.Is(err, unix.EACCES):
		err = fmt.Errorf("ports below 1024 need root or CAP_NET_BIND_SERVICE: %w", err)
	case errors.Is(err, unix.EAFNOSUPPORT):
		err = fmt.Errorf("this kernel has no support for its address family: %w", err)
	}
	return fmt.Errorf("udp: listen %s: %w", addr, err)
}

// absent returns the error for a missing local address.
func absent(addr netip.Addr, err error) error {
	return fmt.Errorf("%s is not on any interface of this host: %w", addr, err)
}

// sendError adds a hint to an error of sending.
func (c *Conn) sendError(to netip.AddrPort, err error) error {
	switch err {
	case unix.EAGAIN, unix.ENOBUFS:
		return ErrNoRoom
	case unix.EINVAL, unix.EADDRNOTAVAIL, unix.ENETUNREACH:
		if err != unix.ENETUNREACH && c.local.Addr().Is6() || c.gone() {
			err = absent(c.local.Addr(), unix.EADDRNOTAVAIL)
		}
	case unix.EPERM:
		err = fmt.Errorf("this host's own firewall refuses it: %w", err)
	}
	return fmt.Errorf("udp: send %s -> %s: %w", c.local, to, err)
}

// gone reports whether an IPv4 socket's own address is no longer on this host. The error of a send then depends on the
// routes.
func (c *Conn) gone() bool {
	there := true
	if c.local.Addr().Is4() {
		_ = c.rc.Control(func(fd uintptr) { there = hasIPv4(fd, c.local.Addr()) })
	}
	return !there && !c.local.Addr().IsLoopback()
}

// nonlocalBind reports whether the kernel is configured to bind absent addresses, as some high-availability software
// requires.
func nonlocalBind(a netip.Addr) bool {
	file := "/proc/sys/net/ipv4/ip_nonlocal_bind"
	if a.Is6() {
		file = "/proc/sys/net/ipv6/ip_nonlocal_bind"
	}
	b, err := os.ReadFile(file)
	return err == nil && strings.TrimSpace(string(b)) == "1"
}

// listed reports whether an interface has the address, and true if this cannot be determined.
func listed(a netip.Addr) bool {
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return true
	}
	for _, n := range addrs {
		if p, err := netip.ParsePrefix(n.String()); err == nil && p.Addr() == a.WithZone("") {
			return true
		}
	}
	return false
}

// hasIPv4 reports whether an interface has the address, and true if this cannot be determined. It queries a socket, and
// so the network namespace of that socket, whichever thread calls.
func hasIPv4(fd uintptr, a netip.Addr) bool {
	const room = 512 // addresses
	var reqs [room][unsafe.Sizeof(ifreq{})]byte
	conf := ifconf{bytes: int32(unsafe.Sizeof(reqs)), reqs: unsafe.Pointer(&reqs)}
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, fd, unix.SIOCGIFCONF, uintptr(unsafe.Pointer(&conf)))
	n := int(conf.bytes) / len(reqs[0])
	if errno != 0 || !a.Is4() || n >= room {
		return true
	}
	for i := range n {
		if parseName(reqs[i][unix.IFNAMSIZ:], zone{}).Addr() == a {
			return true
		}
	}
	return false
}

// ifreq and ifconf are struct ifreq and struct ifconf of netdevice(7).
type ifreq struct {
	_ [unix.IFNAMSIZ]byte
	_ struct { // a union; struct ifmap is its largest member
		_, _ uintptr
		_    [8]byte
	}
}

type ifconf struct {
	bytes int32
	reqs  unsafe.Pointer
}

// sourceControl returns the control message that sets an IPv6 source address. The kernel keeps sending from a bound
// address after it was removed, and the missing replies would then look like loss. It checks an address in a control
// message with each send.
func sourceControl(a netip.Addr, z zone) []byte {
	const size = unix.SizeofInet6Pktinfo
	b := make([]byte, unix.CmsgSpace(size))
	h := (*unix.Cmsghdr)(unsafe.Pointer(unsafe.SliceData(b)))
	h.Level, h.Type = unix.IPPROTO_IPV6, unix.IPV6_PKTINFO
	h.SetLen(unix.CmsgLen(size))
	info := (*unix.Inet6Pktinfo)(unsafe.Pointer(&b[unix.CmsgLen(0)]))
	info.Addr, info.Ifindex = a.As16(), z.index
	return b
}
