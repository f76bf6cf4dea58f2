package simnet

import (
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/size"
)

// conn is one UDP socket.
type conn struct {
	host *Host
	cfg  probe.ListenConfig

	// Guarded by host.net.mu:
	queue  []item // by arrival time; ties keep their insertion order
	key    uint32
	closed bool
	drops  uint64

	done  chan struct{}
	wake  chan struct{}
	timer *time.Timer // of ReadBatch
}

// queueLimit is the maximum number of datagrams in a receive queue.
const queueLimit = 4096

// item is a datagram or event on its way to a socket.
type item struct {
	at   time.Time
	kind probe.Kind
	from netip.AddrPort
	buf  []byte
	key  uint32
	err  error
	mtu  int
	tos  uint8

	refusalOf *fate // If the item reports a closed port, this is the fate of the refused datagram.
}

// put queues an item. The caller holds net.mu.
func (c *conn) put(it item) {
	if len(c.queue) >= queueLimit {
		c.drops++
		c.host.net.release(it.buf)
		return
	}
	i := len(c.queue) // most items belong at the end
	for i > 0 && c.queue[i-1].at.After(it.at) {
		i--
	}
	c.queue = slices.Insert(c.queue, i, it)
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// ReadBatch implements probe.Conn.
func (c *conn) ReadBatch(ms []probe.Message) (int, error) {
	for {
		select {
		case <-c.done:
			return 0, net.ErrClosed
		case <-c.host.gate():
		}
		n, wait := c.take(ms)
		if n > 0 {
			return n, nil
		}
		c.timer.Reset(wait)
		select {
		case <-c.done:
			return 0, net.ErrClosed
		case <-c.wake:
		case <-c.timer.C:
		}
	}
}

// Polled implements probe.Poller.
func (c *conn) Polled() bool { return c.cfg.Polled && c.host.net.Polled }

// Poll implements probe.Poller.
func (c *conn) Poll(ms []probe.Message) (int, error) {
	select {
	case <-c.done:
		return 0, net.ErrClosed
	default:
	}
	select {
	case <-c.host.gate():
	default:
		return 0, nil // the host is stopped
	}
	n, _ := c.take(ms)
	return n, nil
}

// take fills ms with what has arrived. If nothing has, it returns the time until the next known arrival.
func (c *conn) take(ms []probe.Message) (n int, wait time.Duration) {
	s := c.host.net
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	wait = time.Hour
	for n < min(len(ms), len(c.queue)) {
		m, it := &ms[n], &c.queue[n]
		if it.at.After(now) {
			wait = it.at.Sub(now)
			break
		}
		m.Kind, m.Addr, m.At, m.Key, m.Err, m.MTU = it.kind, it.from, it.at, it.key, it.err, it.mtu
		m.Wall = it.at.Round(0).Add(c.host.offset)
		m.TTL, m.TOS, m.N = 64, it.tos, copy(m.Buf, it.buf)
		s.release(it.buf)
		n++
	}
	c.queue = slices.Delete(c.queue, 0, n)
	return n, wait
}

// WriteBatch implements probe.Conn.
func (c *conn) WriteBatch(ms []probe.Message) (int, error) {
	s := c.host.net
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range ms {
		if err := c.send(&ms[i]); err != nil {
			return i, err
		}
	}
	return len(ms), nil
}

// send puts one datagram on the network. The caller holds net.mu.
func (c *conn) send(m *probe.Message) error {
	s := c.host.net
	if c.closed {
		return net.ErrClosed
	}
	if s.hosts[c.cfg.Addr.Addr()] != c.host {
		return ErrNoRoute
	}
	data := m.Buf[:min(m.N, len(m.Buf))]
	now := time.Now()
	if s.tap != nil {
		s.tap(Packet{From: c.cfg.Addr, To: m.Addr, At: now, Data: data})
	}
	p := s.pipe(c.cfg.Addr.Addr(), m.Addr.Addr())
	f := p.judge(now, now.Sub(s.start), len(data)+size.Headers(m.Addr.Addr()), c.cfg.Addr.Port(), m.Addr.Port())
	if f.refused {
		return errNoRoom
	}

	c.key++
	m.Key, m.At = c.key, now
	c.put(item{at: f.left, kind: probe.TxStamp, from: m.Addr, key: c.key})
	if f.tooLong {
		l := p.rules(now.Sub(s.start))
		c.put(item{at: now.Add(l.Delay), kind: probe.PathError, from: m.Addr, err: ErrTooLong, mtu: l.MTU})
	}
	if f.lost {
		return nil
	}
	c.deliver(data, m.Addr, f)
	return nil
}

// deliver queues the copies of a datagram at its destination.
func (c *conn) deliver(data []byte, addr netip.AddrPort, f fate) {
	s := c.host.net
	to := s.socket(addr)
	if to == nil {
		if s.hosts[addr.Addr()] != nil {
			c.put(item{at: f.at[0], kind: probe.PathError, from: addr, err: ErrRefused, buf: append(s.buffer(), data...), refusalOf: new(f)})
		}
		return
	}
	for _, at := range f.at[:f.copies] {
		b := append(s.buffer(), data...)
		if f.flip >= 0 {
			b[f.flip/8%len(b)] ^= 1 << (f.flip % 8)
		}
		to.put(item{at: at, from: c.cfg.Addr, buf: b, tos: c.cfg.TOS})
	}
}

// deliverTo delivers the datagrams that are still on their way to a port that has just opened, and takes their refusals
// back. The caller holds net.mu.
func (c *conn) deliverTo(opened netip.AddrPort, now time.Time) {
	onItsWay := func(it item) bool { return it.refusalOf != nil && it.from == opened && !it.at.Before(now) }

	for _, it := range slices.Clone(c.queue) {
		if onItsWay(it) {
			c.deliver(it.buf, opened, *it.refusalOf)
		}
	}
	c.queue = slices.DeleteFunc(c.queue, onItsWay)
}

// LocalAddr implements probe.Conn.
func (c *conn) LocalAddr() netip.AddrPort { return c.cfg.Addr }

// Drops implements probe.DropCounter.
func (c *conn) Drops() (uint64, error) {
	c.host.net.mu.Lock()
	defer c.host.net.mu.Unlock()
	return c.drops, nil
}

// Backlog reports whether datagrams of this socket wait in the sender's queue.
func (c *conn) Backlog() bool {
	c.host.net.mu.Lock()
	defer c.host.net.mu.Unlock()

	now := time.Now()
	return slices.ContainsFunc(c.queue, func(it item) bool { return it.kind == probe.TxStamp && it.at.After(now) })
}

// Close implements probe.Conn.
func (c *conn) Close() error {
	s := c.host.net
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.closed {
		return net.ErrClosed
	}
	c.closed = true
	close(c.done)
	c.timer.Stop()
	delete(c.host.conns, c.cfg.Addr)
	return nil
}

// pacer implements probe.Pacer.
type pacer struct {
	host   *Host
	timer  *time.Timer
	closed chan struct{}
	once   sync.Once
}

// Wait implements probe.Pacer.
func (p *pacer) Wait(until time.Time) (time.Time, error) {
	if d := time.Until(until); d > 0 {
		p.timer.Reset(d)
		select {
		case <-p.closed:
			return time.Now(), net.ErrClosed
		case <-p.timer.C:
		}
	}
	select {
	case <-p.closed:
		return time.Now(), net.ErrClosed
	case <-p.host.gate():
	}
	return time.Now(), nil
}

// Close implements probe.Pacer.
func (p *pacer) Close() error {
	p.once.Do(func() {
		close(p.closed)
		p.timer.Stop()
	})
	return nil
}
