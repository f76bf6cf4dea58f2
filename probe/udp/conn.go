//go:build linux

package udp

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/quorumwatch/quorumwatch/probe"
)

// Conn is one UDP socket.
type Conn struct {
	handle
	local  netip.AddrPort
	zone   zone
	polled bool // not registered with the runtime's poller
	r      reader
	w      writer
}

var (
	_ probe.Conn        = (*Conn)(nil)
	_ probe.DropCounter = (*Conn)(nil)
	_ probe.Poller      = (*Conn)(nil)
)

// newConn takes over a bound, non-blocking socket. A polled one does not wake this process when a datagram arrives.
func newConn(fd int, z zone, stamps, polled bool) (*Conn, error) {
	sa, err := unix.Getsockname(fd)
	if err == nil && polled {
		err = unix.SetNonblock(fd, false) // the runtime's poller only accepts non-blocking sockets; all calls use MSG_DONTWAIT
	}
	if err != nil {
		unix.Close(fd)
		return nil, os.NewSyscallError("socket", err)
	}
	c := &Conn{local: addrPort(sa, z), zone: z, polled: polled}
	if err := c.open(fd, "udp"); err != nil {
		return nil, err
	}
	c.w.init(c, stamps)
	c.r.init(c)
	return c, nil
}

func addrPort(sa unix.Sockaddr, z zone) netip.AddrPort {
	switch sa := sa.(type) {
	case *unix.SockaddrInet4:
		return netip.AddrPortFrom(netip.AddrFrom4(sa.Addr), uint16(sa.Port))
	case *unix.SockaddrInet6:
		return netip.AddrPortFrom(netip.AddrFrom16(sa.Addr).WithZone(z.name), uint16(sa.Port))
	}
	return netip.AddrPort{}
}

// LocalAddr returns the address and port that the socket is bound to.
func (c *Conn) LocalAddr() netip.AddrPort { return c.local }

// handle is a descriptor with the runtime's error handling: the socket of a Conn or the timer of a Pacer.
type handle struct {
	f    *os.File
	rc   syscall.RawConn
	shut atomic.Bool
}

// open takes over a descriptor.
func (h *handle) open(fd int, name string) (err error) {
	h.f = os.NewFile(uintptr(fd), name)
	if h.rc, err = h.f.SyscallConn(); err != nil {
		h.f.Close()
	}
	return err
}

// Close closes the descriptor and ends a call in progress. A second Close returns net.ErrClosed.
func (h *handle) Close() error {
	h.shut.Store(true)
	return h.closed(h.f.Close())
}

// closed converts the runtime's unexported error after Close to net.ErrClosed.
func (h *handle) closed(err error) error {
	if err != nil && h.shut.Load() {
		return net.ErrClosed
	}
	return err
}

// Drops returns how many datagrams the kernel dropped because the receive buffer was full. It reads the socket's
// counter (SO_MEMINFO), which is current even if nothing arrives, unlike SO_RXQ_OVFL, which comes with datagrams only.
func (c *Conn) Drops() (uint64, error) {
	mem, err := c.memory()
	return uint64(mem[unix.SK_MEMINFO_DROPS]), err
}

// Backlog reports whether datagrams that were sent have not left this host yet.
func (c *Conn) Backlog() bool {
	mem, err := c.memory()
	return err == nil && mem[unix.SK_MEMINFO_WMEM_ALLOC] > 0
}

// memory returns the socket's SO_MEMINFO.
func (c *Conn) memory() (mem [unix.SK_MEMINFO_VARS]uint32, err error) {
	size := uint32(unsafe.Sizeof(mem))
	var errno unix.Errno
	err = c.rc.Control(func(fd uintptr) {
		_, _, errno = unix.RawSyscall6(unix.SYS_GETSOCKOPT, fd, unix.SOL_SOCKET, unix.SO_MEMINFO,
			uintptr(unsafe.Pointer(&mem[0])), uintptr(unsafe.Pointer(&size)), 0)
	})
	switch {
	case err != nil:
		return mem, c.closed(err)
	case errno != 0:
		return mem, fmt.Errorf("udp: %s: drop counter: %w", c.local, errno)
	}
	return mem, nil
}

// ReadBatch blocks until there are events and returns the number of messages that it filled in: transmit timestamps and
// path errors first, then datagrams. Each message needs a Buf; a longer datagram is truncated to it. After Close it
// returns net.ErrClosed.
func (c *Conn) ReadBatch(ms []probe.Message) (int, error) {
	for len(ms) > 0 {
		c.r.begin(ms)
		var err error
		if c.polled {
			err = c.rc.Control(c.r.once)
		} else {
			err = c.rc.Read(c.r.poll)
		}
		if n, err := c.readResult(err); n > 0 || err != nil {
			return n, err
		}
		if c.polled {
			time.Sleep(time.Millisecond)
		}
	}
	return 0, nil
}

// Polled reports whether the Conn must be read with Poll: this was requested, and the kernel supports timestamps.
func (c *Conn) Polled() bool { return c.polled }

// Poll is like ReadBatch but does not block: it returns 0 if nothing is available.
func (c *Conn) Poll(ms []probe.Message) (int, error) {
	if len(ms) == 0 {
		return 0, nil
	}
	c.r.begin(ms)
	return c.readResult(c.rc.Control(c.r.once))
}

// readResult returns the result of a read.
func (c *Conn) readResult(err error) (int, error) {
	r := &c.r
	if err == nil {
		err = r.err
	}
	switch {
	case r.n > 0 || err == nil:
		return r.n, nil
	case c.shut.Load():
		return 0, net.ErrClosed
	case err.Error() == "not pollable": // internal/poll.ErrNotPollable, which is not exported
		// The runtime returns this error if only the error queue can be read and the send buffer is full. Retry after a
		// short wait.
		time.Sleep(time.Millisecond)
		return 0, nil
	}
	return 0, fmt.Errorf("udp: read %s: %w", c.local, err)
}
