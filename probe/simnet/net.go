package simnet

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/quorumwatch/quorumwatch/probe"
)

// Net is a simulated network. All methods are safe for concurrent use.
type Net struct {
	// Polled allows sockets to be polled (probe.Poller), as on the real network. If it is false, datagrams are read at
	// once, which is easier to reason about. Set it before opening the first socket.
	Polled bool

	mu    sync.Mutex
	seed  uint64
	start time.Time
	hosts map[netip.Addr]*Host
	pipes map[[2]netip.Addr]*pipe // by sender and receiver
	tap   func(Packet)
	free  [][]byte
}

// Errors of links and hosts.
var (
	ErrNoAddress = errors.New("simnet: no such address on this host")
	ErrInUse     = fmt.Errorf("simnet: %w", syscall.EADDRINUSE)
	ErrRefused   = fmt.Errorf("simnet: %w", syscall.ECONNREFUSED)
	ErrTooLong   = errors.New("simnet: message too long")
	ErrNoRoute   = errors.New("simnet: no route to host")

	errNoRoom = fmt.Errorf("simnet: %w", syscall.ENOBUFS)
)

// Packet is a sent datagram before the link's rules apply.
type Packet struct {
	From, To netip.AddrPort
	At       time.Time
	Data     []byte // valid only during the call
}

// New returns a network without hosts. Its random behaviour depends only on the seed.
func New(seed uint64) *Net {
	return &Net{
		seed: seed, start: time.Now(), hosts: map[netip.Addr]*Host{}, pipes: map[[2]netip.Addr]*pipe{},
	}
}

// Host adds a host with addresses, which must be new to the network.
func (n *Net) Host(name string, addrs ...netip.Addr) *Host {
	h := &Host{net: n, name: name, conns: map[netip.AddrPort]*conn{}, resumed: make(chan struct{})}
	close(h.resumed)
	for _, a := range addrs {
		h.Add(a)
	}
	return h
}

// Set sets the Link from one address to another and removes any script.
func (n *Net) Set(from, to netip.Addr, l Link) {
	n.mu.Lock()
	defer n.mu.Unlock()
	p := n.pipe(from, to)
	p.link, p.script = l, nil
}

// SetBoth sets the same Link for both directions between two addresses.
func (n *Net) SetBoth(a, b netip.Addr, l Link) {
	n.Set(a, b, l)
	n.Set(b, a, l)
}

// Script makes a function of the time since New determine the Link of one direction. It is called for each datagram
// while the network is locked, so it must be fast and must not use the network.
func (n *Net) Script(from, to netip.Addr, script func(since time.Duration) Link) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.pipe(from, to).script = script
}

// Tap calls f for every datagram that a host sends. f must not use the network.
func (n *Net) Tap(f func(Packet)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.tap = f
}

// Inject delivers a datagram that appears to come from from, at once and independent of the Link: a spoofed or replayed
// packet. It reports whether a socket received it.
func (n *Net) Inject(from, to netip.AddrPort, data []byte) bool {
	return n.inject(to, item{from: from, buf: data})
}

// InjectRefusal delivers a forged ICMP message that reports the destination port of quote as closed. It reports whether
// a socket received it.
func (n *Net) InjectRefusal(from, to netip.AddrPort, quote []byte) bool {
	return n.inject(to, item{kind: probe.PathError, from: from, err: ErrRefused, buf: quote})
}

func (n *Net) inject(to netip.AddrPort, it item) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	c := n.socket(to)
	if c == nil {
		return false
	}
	it.at, it.buf = time.Now(), append(n.buffer(), it.buf...)
	c.put(it)
	return true
}

// Since returns the time between New and at, as passed to scripts.
func (n *Net) Since(at time.Time) time.Duration { return at.Sub(n.start) }

// pipe returns the state of one direction. Each direction has its own seed, so that other traffic does not
// change it.
func (n *Net) pipe(from, to netip.Addr) *pipe {
	k := [2]netip.Addr{from, to}
	if p := n.pipes[k]; p != nil {
		return p
	}
	h := fnv.New64a()
	a, b := from.As16(), to.As16()
	h.Write(a[:])
	h.Write(b[:])
	p := &pipe{seed: rand.NewPCG(n.seed, h.Sum64()).Uint64()}
	n.pipes[k] = p
	return p
}

// socket returns the socket that listens on an address, or nil.
func (n *Net) socket(to netip.AddrPort) *conn {
	h := n.hosts[to.Addr()]
	if h == nil {
		return nil
	}
	return h.conns[to]
}

// buffer returns an empty buffer.
func (n *Net) buffer() []byte {
	if k := len(n.free); k > 0 {
		b := n.free[k-1]
		n.free = n.free[:k-1]
		return b[:0]
	}
	return make([]byte, 0, 1600)
}

func (n *Net) release(b []byte) {
	if b != nil && len(n.free) < 1<<14 {
		n.free = append(n.free, b)
	}
}

// Host is a machine with addresses. It implements probe.Network.
type Host struct {
	net  *Net
	name string

	// Guarded by net.mu:
	conns     map[netip.AddrPort]*conn
	addrs     []netip.Addr
	resumed   chan struct{} // closed while the host runs
	suspended time.Time     // when the machine was frozen; zero: it is running
	offset    time.Duration // of its wall clock
}

// String returns the host's name.
func (h *Host) String() string { return h.name }

// Add adds an address to the host.
func (h *Host) Add(addr netip.Addr) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.net.hosts[addr] = h
	h.addrs = append(h.addrs, addr)
}

// Remove removes an address, as when an interface goes down: its sockets can neither send nor receive until the address
// is added again.
func (h *Host) Remove(addr netip.Addr) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	if h.net.hosts[addr] == h {
		delete(h.net.hosts, addr)
	}
	h.addrs = slices.DeleteFunc(h.addrs, func(a netip.Addr) bool { return a == addr })
}

// Listen opens a socket. It also receives the datagrams that are already on their way.
func (h *Host) Listen(_ context.Context, cfg probe.ListenConfig) (probe.Conn, error) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	if !slices.Contains(h.addrs, cfg.Addr.Addr()) {
		return nil, fmt.Errorf("%s: %v: %w", h.name, cfg.Addr.Addr(), ErrNoAddress)
	}
	if h.conns[cfg.Addr] != nil {
		return nil, fmt.Errorf("%s: %v: %w", h.name, cfg.Addr, ErrInUse)
	}
	c := &conn{host: h, cfg: cfg, done: make(chan struct{}), wake: make(chan struct{}, 1), timer: time.NewTimer(0)}
	h.conns[cfg.Addr] = c

	for _, addr := range slices.SortedFunc(maps.Keys(h.net.hosts), netip.Addr.Compare) {
		senders := h.net.hosts[addr].conns
		for _, port := range slices.SortedFunc(maps.Keys(senders), netip.AddrPort.Compare) {
			senders[port].deliverTo(cfg.Addr, time.Now())
		}
	}
	return c, nil
}

// Stop stops the host's process, as SIGSTOP or a starved scheduler does: it does not read, write or pace until Cont.
// The kernel keeps running.
func (h *Host) Stop() { h.halt(false) }

// Suspend freezes the whole machine until Cont, as a hypervisor does: datagrams that arrive meanwhile are lost.
func (h *Host) Suspend() { h.halt(true) }

func (h *Host) halt(suspend bool) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	if suspend && h.suspended.IsZero() {
		h.suspended = time.Now()
	}
	if h.running() {
		h.resumed = make(chan struct{})
	}
}

// Cont resumes a stopped or suspended host.
func (h *Host) Cont() {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	if !h.suspended.IsZero() {
		now := time.Now()
		for _, c := range h.conns {
			c.queue = slices.DeleteFunc(c.queue, func(it item) bool {
				return it.kind == probe.Datagram && !it.at.Before(h.suspended) && !it.at.After(now)
			})
		}
		h.suspended = time.Time{}
	}
	if !h.running() {
		close(h.resumed)
	}
}

// running reports whether the host is neither stopped nor suspended. The caller holds net.mu.
func (h *Host) running() bool {
	select {
	case <-h.resumed:
		return true
	default:
		return false
	}
}

// gate returns a channel that is closed while the host runs.
func (h *Host) gate() <-chan struct{} {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	return h.resumed
}

// SetClock sets the offset of the host's wall clock from the true time.
func (h *Host) SetClock(offset time.Duration) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.offset = offset
}

// Wall returns the host's wall-clock time.
func (h *Host) Wall() time.Time {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	return time.Now().Round(0).Add(h.offset)
}

// NewPacer returns a pacer that wakes late while the host does not run.
func (h *Host) NewPacer() (probe.Pacer, error) {
	return &pacer{host: h, timer: time.NewTimer(0), closed: make(chan struct{})}, nil
}
