//go:build linux

package udp

import (
	"net/netip"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorumwatch/quorumwatch/probe"
)

// writer is the state of WriteBatch. Its closure is created once.
type writer struct {
	c       *Conn
	stamps  bool
	sendLog sendLog

	mu   sync.Mutex // one batch at a time
	b    *batch
	send func(fd uintptr)
	ms   []probe.Message
	n    int
	err  error
}

func (w *writer) init(c *Conn, stamps bool) {
	w.c, w.stamps = c, stamps
	w.b = newBatch(false)
	if c.local.Addr().Is6() {
		w.b.setControl(sourceControl(c.local.Addr(), c.zone))
	}
	w.sendLog.start = time.Now()
	w.send = w.try
}

// WriteBatch sends ms and returns the number n of messages sent. The error concerns ms[n]: ErrNoRoom, or the kernel's
// current error for that address. (ReadBatch returns ICMP errors for earlier datagrams.) After Close it is
// net.ErrClosed.
func (c *Conn) WriteBatch(ms []probe.Message) (int, error) {
	w := &c.w
	w.mu.Lock()
	defer w.mu.Unlock()
	done := 0
	for done < len(ms) {
		w.ms, w.n, w.err = ms[done:min(len(ms), done+maxBatch)], 0, nil
		err := c.rc.Control(w.send)
		done += w.n
		if err != nil {
			return done, c.closed(err)
		}
		if w.err != nil {
			return done, c.sendError(ms[done].Addr, w.err)
		}
	}
	return done, nil
}

// maxSendRetries is the maximum number of retries of a send whose error may come from an ICMP message for an earlier
// datagram. In a flood of such messages each retry can hit a new one.
const maxSendRetries = 8

// try sends at most maxBatch messages of w.ms.
func (w *writer) try(fd uintptr) {
	if w.err = w.prepare(); w.err != nil {
		return
	}
	again := 0 // retries of the next message
	for w.n < len(w.ms) {
		todo := w.ms[w.n:]
		n, err := w.transmit(fd, todo)
		w.n += n
		if n == len(todo) {
			return
		}
		if n > 0 {
			again = 0
		}
		// The kernel may or may not have counted the datagram that failed: restart the count.
		w.recount(fd)
		if err == nil {
			continue // the failed datagram is now first and returns the reason
		}
		if again++; !pending(err) || again > maxSendRetries {
			w.err = err
			return
		}
	}
}

// prepare fills the batch.
func (w *writer) prepare() error {
	for i := range w.ms {
		m := &w.ms[i]
		to := netip.AddrPortFrom(m.Addr.Addr().Unmap(), m.Addr.Port())
		zone, err := w.c.zone.id(to.Addr())
		if err != nil || !to.Addr().IsValid() {
			if i > 0 {
				w.ms = w.ms[:i] // send those before it; it comes first in the next round
				return nil
			}
			return unix.EDESTADDRREQ
		}
		w.b.set(i, m.Buf[:min(m.N, len(m.Buf))])
		w.b.putName(i, to, zone)
	}
	return nil
}

// transmit sends todo, the entries of the batch from w.n on.
func (w *writer) transmit(fd uintptr, todo []probe.Message) (int, error) {
	now := time.Now()
	first := w.sendLog.begin(now, len(todo))
	n, err := w.b.call(unix.SYS_SENDMMSG, fd, w.n, len(todo), unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL)
	w.sendLog.end(n)
	for i := range todo[:n] {
		todo[i].Key, todo[i].At = first+uint32(i), now
	}
	return n, err
}

// recount makes the kernel number datagrams from zero again.
func (w *writer) recount(fd uintptr) {
	if !w.stamps {
		return
	}
	if unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_TIMESTAMPING, stampFlags) == nil &&
		unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_TIMESTAMPING, stampByID) == nil {
		w.sendLog.restart()
	}
}

// logSize is the number of sent datagrams that a sendLog keeps, a power of two. A timestamp arrives within
// microseconds, or when the datagram leaves the port's queue.
const logSize = 1 << 10

// recounts is how many restarts of the kernel's count a sendLog keeps.
const recounts = 8

// early is how much earlier than its sending a transmit timestamp may be because of clock rounding.
const early = 200 * time.Microsecond

// sendLog maps the numbers in the kernel's transmit timestamps to the keys of datagrams. The kernel counts from zero.
// Whether it counts a failed send depends on its version and on the cause, so the count is restarted after each
// failure. A timestamp earlier than the sending of its datagram is ignored.
type sendLog struct {
	mu    sync.Mutex
	start time.Time
	next  uint64           // key of the next datagram; 64 bits, because 32 bits wrap within days in a large mesh
	top   uint64           // end of the keys that may have been sent: next, or more during a send
	bases [recounts]uint64 // keys of the datagrams that the kernel counted as 0, newest first; older ones for timestamps still to arrive
	sent  [logSize]time.Duration
}

// begin records that n datagrams are about to be sent and returns the key of the first.
func (b *sendLog) begin(now time.Time, n int) uint32 {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range uint64(n) {
		b.sent[(b.next+i)%logSize] = now.Sub(b.start)
	}
	b.top = b.next + uint64(n)
	return uint32(b.next)
}

// end records how many of them were sent.
func (b *sendLog) end(n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.next += uint64(n)
	b.top = b.next
}

// restart records that the kernel counts from zero again.
func (b *sendLog) restart() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.bases[0] != b.next { // otherwise nothing was sent under that count
		copy(b.bases[1:], b.bases[:])
		b.bases[0] = b.next
	}
}

// key returns the key of the datagram with the kernel's number id and transmit time at.
func (b *sendLog) key(id uint32, at time.Time) (uint32, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	end := b.top
	for _, base := range b.bases {
		if k, ok := b.plausible(id, base, end, at); ok {
			return k, true
		}
		end = base
	}
	return 0, false
}

// plausible returns the key in [base, end) with number id, if that datagram is still kept and was sent before at.
func (b *sendLog) plausible(id uint32, base, end uint64, at time.Time) (uint32, bool) {
	if end == base {
		return 0, false
	}
	// The last key before end whose distance from base is id modulo 2^32.
	back := uint64(uint32(end-1-base) - id)
	k := end - 1 - back
	if back > end-1-base || b.top-k > logSize || at.Sub(b.start) < b.sent[k%logSize]-early {
		return 0, false
	}
	return uint32(k), true
}
