//go:build linux

package udp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorumwatch/quorumwatch/probe/route"
)

// Trace finds the routers between an address of this host and another host (traceroute). It sends UDP packets with an increasing TTL to a
// port that should be closed. They carry the given number of bytes and may not be fragmented, so large ones show where the MTU shrinks; 0
// is a small packet. All of them belong to one flow, so that they all take the same equal-cost path. Each call with the source port 0 uses
// a different flow. No privileges are needed.
func Trace(ctx context.Context, from, to netip.AddrPort, bytes int) (route.Trace, error) {
	t := tracer{At: time.Now(), From: from.Addr(), To: to.Addr(), Bytes: bytes, packet: make([]byte, max(bytes, minTraceBytes))}
	d := net.Dialer{LocalAddr: net.UDPAddrFromAddrPort(from), Control: func(_, _ string, c syscall.RawConn) error {
		return cmp.Or(t.set(c, unix.IP_RECVERR, unix.IPV6_RECVERR, 1), t.set(c, unix.IP_MTU_DISCOVER, unix.IPV6_MTU_DISCOVER, unix.IP_PMTUDISC_PROBE))
	}}
	conn, err := d.DialContext(ctx, "udp", to.String())
	if err != nil {
		return t.Trace, fmt.Errorf("udp: trace: %w", err)
	}
	defer conn.Close()
	t.conn = conn.(*net.UDPConn)
	for ttl := 1; ttl <= maxHops && ttl-t.last <= maxSilent && !t.ended; ttl++ {
		for try := 0; try < maxTries && !t.hops[ttl].Addr.IsValid(); try++ {
			if err := cmp.Or(ctx.Err(), t.probeHop(ttl)); err != nil {
				return t.Trace, fmt.Errorf("udp: trace %s -> %s: %w", from.Addr(), to.Addr(), err)
			}
		}
	}
	t.Hops = t.hops[1 : t.last+1]
	return t.Trace, nil
}

// Limits of Trace: at most 60 packets in 18 s.
const (
	maxHops   = 30
	maxTries  = 2 // packets for each hop
	maxSilent = 3 // consecutive hops without an answer that end a trace
	hopWait   = 300 * time.Millisecond

	minTraceBytes = 32 // bytes in a small packet
)

// tracer is the state of Trace.
type tracer struct {
	route.Trace
	conn   *net.UDPConn
	packet []byte                 // the first byte is the TTL
	sent   [maxHops + 1]time.Time // by TTL
	hops   [maxHops + 1]route.Hop
	last   int // farthest hop that answered
	ended  bool
}

// set sets the socket option v4 or v6, depending on the address family.
func (t *tracer) set(c syscall.RawConn, v4, v6, value int) (err error) {
	level, name := unix.IPPROTO_IP, v4
	if t.To.Is6() {
		level, name = unix.IPPROTO_IPV6, v6
	}
	if e := c.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), level, name, value) }); e != nil {
		return e
	}
	return err
}

// probeHop sends a packet and waits for its answer.
func (t *tracer) probeHop(ttl int) error {
	raw, err := t.conn.SyscallConn()
	if err != nil {
		return err
	}
	if err := t.set(raw, unix.IP_TTL, unix.IPV6_UNICAST_HOPS, ttl); err != nil {
		return err
	}
	t.sent[ttl] = time.Now()
	t.packet[0] = byte(ttl)
	var errno unix.Errno
	if _, err := t.conn.Write(t.packet); err != nil && !(errors.As(err, &errno) && pending(errno)) {
		return err
	}
	if err := t.conn.SetReadDeadline(t.sent[ttl].Add(hopWait)); err != nil {
		return err
	}
	err = raw.Read(func(fd uintptr) bool {
		for !t.ended && !t.hops[ttl].Addr.IsValid() {
			if !t.receive(int(fd), ttl) {
				return false
			}
		}
		return true
	})
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil
	}
	return err
}

// receive reads an answer, and reports whether there was one.
func (t *tracer) receive(fd, ttl int) bool {
	buf, control := make([]byte, 64), make([]byte, oobBytes)
	n, size, _, _, err := unix.Recvmsg(fd, buf, control, unix.MSG_ERRQUEUE|unix.MSG_DONTWAIT)
	in := parseControl(control[:max(size, 0)])
	switch {
	case err == nil && !in.hop.IsValid():
		return true // an error of this host
	case err == nil:
		if n > 0 && buf[0] > 0 && int(buf[0]) < ttl { // a late answer; undetectable if the router does not quote the payload
			ttl = int(buf[0])
		}
	default:
		if _, _, err := unix.Recvfrom(fd, buf, unix.MSG_DONTWAIT); err != nil {
			return false
		}
		in.hop = t.To // the port is open
	}
	t.hops[ttl], t.last = route.Hop{Addr: in.hop, RTT: time.Since(t.sent[ttl])}, max(t.last, ttl)
	if !in.expired {
		t.ended, t.Reached = true, in.hop == t.To
		if !t.Reached {
			t.Refused = in.errno.Error()
		}
	}
	return true
}
