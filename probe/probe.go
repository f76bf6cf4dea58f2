package probe

import (
	"context"
	"net/netip"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/size"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// Path is a pair of addresses, one local and one of a peer, between which probes are sent. It is comparable.
type Path struct {
	Local, Remote netip.Addr
}

// Target is a path to probe, with its settings.
type Target struct {
	Path
	Port         uint16        // UDP port at both ends (default 5412)
	From         uint16        // local UDP port if it differs from Port, for use beside an agent that occupies Port; 0: Port
	Interval     time.Duration // of token-sized probes, 1 ms to 1 s (default 50 ms)
	FullSize     int           // UDP payload of full-size probes in bytes, sent with DF (1472 at MTU 1500 on IPv4); 0: none
	FullInterval time.Duration // of full-size probes, at least 1 ms (default 500 ms); 200 ms to 1 s suits stats.Full, bulletins and farewells
	Burst        int           // number of probes of each size, with statistics for full-size probes too (Observation.Full); 0: unlimited
	TOS          uint8         // IPv4 TOS byte; knet uses 0x10 or ip_dscp<<2. IPv6 packets are not marked
	Priority     int           // SO_PRIORITY; knet uses 6
	SkipFlows    uint8         // if bit i is set, From+i is not a source port (Config.Flows), because another program needs it
}

// Observation is the state of one path at one instant.
type Observation struct {
	Path
	Since   time.Time     // when probing of this path began
	Summary stats.Summary // both directions, all windows
	Full    stats.Summary // the full-size probes of a Burst, else zero
	Err     string        // why no probe can be sent now (no such address, network unreachable, ...); "" if probes can be sent
	Blind   bool          // Err concerns only this process, such as a port in use, and not the path

	Refused time.Time  // when an ICMP message that quotes an outstanding probe reported the port as closed; zero after a reply
	FullErr string     // why no full-size probe can be sent (too long for the interface); "" if they can be sent
	MTU     int        // path MTU in bytes that the network reported, until a full-size probe returns; 0: unknown
	Hop     netip.Addr // router that reported it; invalid: unknown

	// Largest is the largest payload that passes. It is measured as soon as a full-size probe is lost, and reset when one returns.
	Largest size.Result

	Flows stats.FlowLoss // compares the source ports, if there are several (Config.Flows)
	TTL   uint8          // of the newest reply; 0: unknown

	FlowMissed time.Time // when the newest probe was lost that Flows counts; zero: none
}

// Bulletin is a peer's summary of its own paths, received in one of its probes. Package mesh encodes the data.
type Bulletin struct {
	Path
	At    time.Time
	Data  []byte
	Left  time.Time     // when the probe was sent, by the local clock: At less the one-way delay
	Clock time.Duration // when it was sent, by the clock that the peer's Prober.Clock returns
}

// Conn is a UDP socket bound to a local address. ReadBatch and WriteBatch handle several datagrams per call. Packages
// probe/udp and probe/simnet implement it.
type Conn interface {
	// ReadBatch blocks until at least one datagram, transmit timestamp or path error is available and returns the
	// number of messages that it filled in. It returns net.ErrClosed after Close.
	ReadBatch(ms []Message) (int, error)
	// WriteBatch sends ms and returns the number n of messages sent. An error concerns ms[n], so the caller can skip
	// that message and continue. WriteBatch sets Key and At of the messages sent. It does not wait for buffer space: a
	// full send queue is an error. WriteBatch may be called concurrently, ReadBatch may not.
	WriteBatch(ms []Message) (int, error)
	LocalAddr() netip.AddrPort
	Close() error
}

// Message is a datagram, or an event that concerns a datagram sent earlier.
type Message struct {
	Kind Kind
	Buf  []byte // the caller's buffer; ReadBatch fills in N bytes
	N    int
	Addr netip.AddrPort // remote end
	At   time.Time      // when the kernel (or else this process) received or sent it, with a monotonic reading; WriteBatch: just before sending
	Wall time.Time      // the kernel's wall-clock timestamp; zero: none
	TTL  uint8          // received TTL or hop limit; 0: unknown
	TOS  uint8          // received TOS or traffic class

	Key uint32     // WriteBatch: assigned by the Conn; TxStamp: Key of the datagram that was sent
	Err error      // PathError: the reported error (connection refused, unreachable, message too long)
	MTU int        // PathError with "message too long": MTU of the next hop in bytes
	Hop netip.Addr // ... and the router that reports it; invalid: unknown
}

// Kind is the kind of a Message.
type Kind uint8

// Kinds of messages.
const (
	Datagram  Kind = iota
	TxStamp        // the kernel's transmit timestamp of the datagram with this Key
	PathError      // an ICMP or local error for a datagram sent to Addr; Buf[:N] is the beginning of that datagram
)

// ListenConfig configures a Conn.
type ListenConfig struct {
	Addr     netip.AddrPort
	TOS      uint8
	Priority int
	Polled   bool // the caller will use Poll instead of ReadBatch if the Conn supports it
}

// Poller is implemented by Conns that can be read without waiting. The kernel timestamps each datagram on arrival, so
// datagrams may stay in the buffer for a while, and reading many of them at once is much cheaper than waking up for
// each.
type Poller interface {
	Conn
	// Polled reports whether Poll can be used. If not, the caller must use ReadBatch.
	Polled() bool
	// Poll is like ReadBatch but does not block: it returns 0 if nothing is available.
	Poll(ms []Message) (int, error)
}

// Network opens Conns. Package probe/udp provides the real network, probe/simnet a simulated one.
type Network interface {
	Listen(ctx context.Context, c ListenConfig) (Conn, error)
}

// Pacer waits until given instants with more precision than the runtime's timers, which are 0.5 to 1 ms late. Package
// probe/udp provides one based on a kernel timer. The default uses a time.Timer, which tests under testing/synctest
// require. A Pacer is for one goroutine.
type Pacer interface {
	// Wait blocks until the given instant, or returns at once if it has passed, and returns the current time. Close
	// ends a Wait in progress; Wait then returns net.ErrClosed.
	Wait(until time.Time) (time.Time, error)
	Close() error
}

// DropCounter is implemented by Conns that can count the datagrams that the kernel dropped on arrival because the
// buffer was full or the checksum wrong.
type DropCounter interface {
	Drops() (uint64, error)
}
