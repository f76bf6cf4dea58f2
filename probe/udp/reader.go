//go:build linux

package udp

import (
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/quorumwatch/quorumwatch/probe"
)

// reader is the state of ReadBatch and Poll. Its closures are created once.
type reader struct {
	c     *Conn
	poll  func(fd uintptr) bool
	once  func(fd uintptr)
	data  *batch
	errs  *batch
	clock *clock
	rx    queue // of datagrams
	tx    queue // of timestamps and errors
	flip  bool
	icmp  icmpLimit

	// State of the current call.
	ms  []probe.Message
	n   int
	err error
}

func (r *reader) init(c *Conn) {
	r.c = c
	r.data, r.errs = newBatch(true), newBatch(true)
	r.clock = newClock(time.Now())
	r.poll = r.try
	r.once = func(fd uintptr) { r.try(fd) }
}

// begin starts a call.
func (r *reader) begin(ms []probe.Message) { r.ms, r.n, r.err = ms[:min(len(ms), maxBatch)], 0, nil }

// try reads what is available. It returns false if the caller has to wait.
func (r *reader) try(fd uintptr) bool {
	for range 8 {
		empty := false
		if room := r.errRoom(); room > 0 {
			empty = r.errors(fd, room)
		}
		err := r.datagrams(fd)
		switch {
		case r.n == len(r.ms), r.n > 0 && empty && !pending(err):
			return true
		case err == unix.EAGAIN && empty:
			return false // both queues are empty; the poller only reports changes, so waiting earlier would be wrong
		case err != nil && err != unix.EAGAIN && !pending(err):
			r.err = err
			return true
		}
		// Otherwise an error of an earlier send was pending. Reading it has cleared it, and the error queue contains
		// it, too.
	}
	return true // ReadBatch retries
}

// errRoom returns how many messages may be filled from the error queue. It leaves room for datagrams during a flood of
// timestamps.
func (r *reader) errRoom() int {
	if len(r.ms) == 1 {
		r.flip = !r.flip
		if r.flip {
			return 1
		}
		return 0
	}
	return (len(r.ms) - r.n + 1) / 2
}

// Anybody can send ICMP errors with a forged sender. Each makes the next call on the socket fail and takes room from
// datagrams. So above icmpMaxRate per second the socket ignores them for icmpPause.
const (
	icmpMaxRate = 1000 // a hundred hosts without an agent send about 600 in the first second
	icmpPause   = 10 * time.Second
)

// icmpLimit counts ICMP errors.
type icmpLimit struct {
	n     int
	since time.Time
	off   bool
}

// limit disables ICMP errors when there are too many, and enables them again later.
func (r *reader) limit(fd uintptr, now time.Time) {
	l := &r.icmp
	switch since := now.Sub(l.since); {
	case l.off && since >= icmpPause:
		*l = icmpLimit{since: now}
		r.c.setICMP(fd, 1)
	case !l.off && l.n > icmpMaxRate:
		*l = icmpLimit{since: now, off: true}
		r.c.setICMP(fd, 0)
	case !l.off && since >= time.Second:
		*l = icmpLimit{since: now}
	}
}

// setICMP sets whether the socket receives ICMP errors.
func (c *Conn) setICMP(fd uintptr, on int) {
	if c.local.Addr().Is4() {
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_RECVERR, on)
	} else {
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_IPV6, unix.IPV6_RECVERR, on)
	}
}

// pending reports whether err can come from an ICMP message for an earlier datagram.
func pending(err error) bool {
	switch err {
	case unix.ECONNREFUSED, unix.EHOSTUNREACH, unix.ENETUNREACH, unix.EMSGSIZE, unix.EPROTO, unix.ENOPROTOOPT,
		unix.EACCES, unix.EPERM, unix.EHOSTDOWN, unix.ENONET, unix.EOPNOTSUPP, unix.ENOBUFS:
		return true
	}
	return false
}

// receive reads up to room messages into r.ms, starting at r.n.
func (r *reader) receive(b *batch, fd uintptr, room, flags int) (int, error) {
	for i := range room {
		b.set(i, r.ms[r.n+i].Buf)
	}
	return b.call(unix.SYS_RECVMMSG, fd, 0, room, flags|unix.MSG_DONTWAIT)
}

// now reads the clocks. If the wall clock was stepped, it marks the contents of the queues as suspect.
func (r *reader) now() reading {
	t := r.clock.read()
	if r.clock.observe(t) {
		r.rx.suspect, r.tx.suspect = true, true
	}
	return t
}

// datagrams reads the receive queue.
func (r *reader) datagrams(fd uintptr) error {
	room := len(r.ms) - r.n
	if room == 0 {
		return nil
	}
	n, err := r.receive(r.data, fd, room, 0)
	if err != nil && err != unix.EAGAIN {
		return err
	}
	now := r.now()
	for i := range n {
		in := parseControl(r.data.control(i))
		m := &r.ms[r.n]
		*m = probe.Message{
			Kind: probe.Datagram, Buf: m.Buf, N: min(int(r.data.hdrs[i].n), len(m.Buf)), Addr: r.data.name(i, r.c.zone),
			TTL: in.ttl, TOS: in.tos,
		}
		m.At, _ = r.rx.instant(now, in.stamp)
		m.Wall = wall(in.stamp)
		r.n++
	}
	r.rx.drained(now, n < room)
	return err
}

// wall converts a timestamp to a time, and 0 to the zero time.
func wall(stamp int64) time.Time {
	if stamp == 0 {
		return time.Time{}
	}
	return time.Unix(0, stamp)
}

// errors reads the error queue and reports whether it is now empty.
func (r *reader) errors(fd uintptr, room int) (empty bool) {
	n, err := r.receive(r.errs, fd, room, unix.MSG_ERRQUEUE)
	now := r.now()
	for i := range n {
		in := parseControl(r.errs.control(i))
		m := &r.ms[r.n] // at or before the entry that the kernel filled
		if !in.isErr {
			continue
		}
		if in.origin == unix.SO_EE_ORIGIN_TIMESTAMPING {
			at, ok := r.tx.instant(now, in.stamp)
			key, known := r.c.w.sendLog.key(in.id, at)
			if !ok || !known {
				continue // the sender's own time is better than a wrong one
			}
			*m = probe.Message{Kind: probe.TxStamp, Buf: m.Buf, At: at, Wall: wall(in.stamp), Key: key}
		} else {
			r.icmp.n++
			r.pathError(m, i, in, now)
		}
		r.n++
	}
	empty = err != nil || n < room
	r.tx.drained(now, empty)
	r.limit(fd, now.t)
	return empty
}

// pathError sets m from entry i of the error queue. The entry's buffer holds the beginning of the original datagram;
// for ICMP, as much as the message quotes. The entry is in buffer i of this call, which may not be that of m.
func (r *reader) pathError(m *probe.Message, i int, in info, now reading) {
	n := min(int(r.errs.hdrs[i].n), int(r.errs.iovs[i].Len), len(m.Buf))
	copy(m.Buf, unsafe.Slice(r.errs.iovs[i].Base, n))
	*m = probe.Message{
		Kind: probe.PathError, Buf: m.Buf, N: n, Addr: r.errs.name(i, r.c.zone), At: now.t, Wall: wall(in.stamp), Err: in.errno,
	}
	if in.errno == unix.EMSGSIZE {
		m.MTU, m.Hop = int(in.code), in.hop
	}
}
