package handshake

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// socket is a TCP socket that cannot complete a handshake. Its filter drops the server's SYN-ACK before TCP sees it, so the
// kernel has nothing to acknowledge, whatever this process does or fails to do.
type socket struct {
	fd int
	to netip.AddrPort
}

// The flags are at this offset in the TCP header, with which a packet begins for the filter of a TCP socket.
const (
	flagsOffset = 13
	flagSYN     = 0x02
)

// dropSYN is the filter. It passes a reset, which tells that the port is closed.
var dropSYN = []unix.SockFilter{
	{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_ABS, K: flagsOffset},
	{Code: unix.BPF_JMP | unix.BPF_JSET | unix.BPF_K, K: flagSYN, Jt: 0, Jf: 1},
	{Code: unix.BPF_RET | unix.BPF_K, K: 0},
	{Code: unix.BPF_RET | unix.BPF_K, K: 0xffff},
}

// giveUpAfter is when the kernel stops repeating the SYN of a process that does not run.
const giveUpAfter = 5 * time.Second

// newSocket returns a socket for a server. It fails unless the filter is in place.
func newSocket(to netip.AddrPort) (*socket, error) {
	to = netip.AddrPortFrom(to.Addr().Unmap(), to.Port())
	family := unix.AF_INET6
	if to.Addr().Is4() {
		family = unix.AF_INET
	}

	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, unix.IPPROTO_TCP)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	s := &socket{fd: fd, to: to}

	filter := &unix.SockFprog{Len: uint16(len(dropSYN)), Filter: &dropSYN[0]}
	if err := unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, filter); err != nil {
		s.close()
		if errors.Is(err, unix.EPERM) {
			return nil, fmt.Errorf("%w: this kernel filters a TCP socket only with CAP_NET_ADMIN", errors.ErrUnsupported)
		}
		return nil, os.NewSyscallError("setsockopt", err)
	}

	// Without these options a probe is still safe. The second lets withdraw take over the port.
	_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(giveUpAfter.Milliseconds()))
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1)
	return s, nil
}

// close closes the socket. It may be called again.
func (s *socket) close() {
	if s.fd >= 0 {
		_ = unix.Close(s.fd) // Nothing was written that could be lost.
		s.fd = -1
	}
}

// connect sends the SYN.
func (s *socket) connect() error {
	address, err := socketAddress(s.to)
	if err != nil {
		return err
	}

	if err := unix.Connect(s.fd, address); !errors.Is(err, unix.EINPROGRESS) {
		return os.NewSyscallError("connect", err)
	}
	return nil
}

func socketAddress(a netip.AddrPort) (unix.Sockaddr, error) {
	if a.Addr().Is4() {
		return &unix.SockaddrInet4{Addr: a.Addr().As4(), Port: int(a.Port())}, nil
	}

	address := &unix.SockaddrInet6{Addr: a.Addr().As16(), Port: int(a.Port())}
	if zone := a.Addr().Zone(); zone != "" {
		link, err := net.InterfaceByName(zone)
		if err != nil {
			return nil, err
		}
		address.ZoneId = uint32(link.Index)
	}
	return address, nil
}

// answered reports whether the filter has dropped a SYN-ACK. It returns the error of a server that refuses, or that the
// network cannot reach.
func (s *socket) answered() (bool, error) {
	drops, err := s.drops()
	if err != nil {
		return false, err
	}

	// The error is read last, because a kernel may count the reset that caused it as a drop.
	number, err := unix.GetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_ERROR)
	if err != nil {
		return false, os.NewSyscallError("getsockopt", err)
	}

	failure := unix.Errno(number)
	if failure == 0 || failure == unix.ETIMEDOUT && drops > 0 {
		return drops > 0, nil
	}
	return false, os.NewSyscallError("connect", failure)
}

// drops returns how many packets for the socket the kernel has dropped.
func (s *socket) drops() (uint32, error) {
	var info [unix.SK_MEMINFO_VARS]uint32
	size := uint32(unsafe.Sizeof(info))

	_, _, errno := unix.Syscall6(unix.SYS_GETSOCKOPT, uintptr(s.fd), unix.SOL_SOCKET, unix.SO_MEMINFO,
		uintptr(unsafe.Pointer(&info)), uintptr(unsafe.Pointer(&size)), 0)
	if errno != 0 {
		return 0, os.NewSyscallError("getsockopt", errno)
	}
	return info[unix.SK_MEMINFO_DROPS], nil
}

// repeated returns how often the kernel has repeated the SYN, or 0 if it does not tell.
func (s *socket) repeated() int {
	info, err := unix.GetsockoptTCPInfo(s.fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return 0
	}
	return int(info.Total_retrans)
}

// answerEvery is how often Linux answers a further SYN for a half-open connection (tcp_invalid_ratelimit).
const answerEvery = 500 * time.Millisecond

// withdraw closes the socket, and makes the server's kernel forget its half of the handshake. Closing sends nothing, so
// that half would stay for a second, and corosync-qnetd listens with room for only ten.
//
// A SYN from the same port with another sequence number ends it: the server either resets it, or sends an ACK that this
// kernel answers with a reset. If that fails, the server repeats its SYN-ACK, and gets the reset then.
func (s *socket) withdraw() {
	defer s.close()

	local, err := unix.Getsockname(s.fd)
	if err != nil {
		return
	}
	again, err := newSocket(s.to)
	if err != nil {
		return
	}

	// The port is never free in between. Otherwise another client could get it, and the reset.
	if unix.Bind(again.fd, local) != nil {
		again.close()
		return
	}
	send := func() {
		_ = again.connect()
		again.close()
	}

	// After a repeated SYN the server ignores ours for a moment. It would also ignore a new probe from this port.
	repeated := s.repeated() > 0
	s.close()
	if repeated {
		time.AfterFunc(answerEvery, send)
	} else {
		send()
	}
}
