package probe

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/stamp"
)

// socket is one local address and port from which probes are sent and on which they are received. Its goroutine reopens
// it after errors, and reads it unless the pacer does (Poller).
type socket struct {
	p      *Prober
	made   time.Time
	home   *socket // the main socket of this address, which holds the peers; may be this one
	listen ListenConfig
	cancel context.CancelFunc // guarded by Prober.mu
	side   bool               // only for probes of other flows; guarded by Prober.mu
	failed chan error         // holds the reason why polling ended

	awaitsUntil time.Time // A reply to a flow's probe may arrive until then. Only the pacer's goroutine uses it.

	mu    sync.Mutex
	conn  Conn
	poll  Poller // conn if the pacer reads it, else nil
	err   error  // why conn is nil
	tried bool
	peers map[netip.Addr]*peer

	strangers bucket // for addresses that are not peers yet

	dropsOf Conn // the Conn that drops refers to; both guarded by Prober.drops
	drops   uint64

	dropped atomic.Pointer[time.Time] // when drops last rose; nil: never

	send     sync.Mutex    // serializes batches; guards sent and accepted
	accepted time.Duration // when the kernel last took a datagram, since made
	out      []Message
	sent     []departure // keyRing of them, once the first was recorded
}

const (
	batch      = 32      // datagrams per system call
	bufferSize = 9 << 10 // a jumbo frame
	keyRing    = 1 << 11 // sent datagrams whose transmit timestamps may still arrive
	backoffMin = 100 * time.Millisecond
	backoffMax = time.Second
)

// ownErrors are errors of opening a socket that concern only this process, not the path.
var ownErrors = [...]error{syscall.EADDRINUSE, syscall.EACCES, syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.ENOBUFS}

// departure identifies the datagram of a transmit timestamp: a probe of a path, or a reply in a session.
type departure struct {
	key     uint32
	path    *path
	session *reflection
	seq     uint32
	full    bool
	handed  time.Duration // The kernel had it at the latest this long after the socket was made.
}

// newSocket returns a socket for an address. home is nil for a main one.
func newSocket(p *Prober, c ListenConfig, home *socket) *socket {
	s := &socket{
		p: p, home: home, listen: c, failed: make(chan error, 1), peers: map[netip.Addr]*peer{}, out: newMessages(batch, 0),
		strangers: bucket{rate: strangerRate}, made: time.Now(),
	}
	if home == nil {
		s.home = s
	}
	return s
}

// newMessages returns n messages with buffers.
func newMessages(n, size int) []Message {
	ms := make([]Message, n)
	b := make([]byte, n*size)
	for i := range ms {
		ms[i].Buf = b[i*size : (i+1)*size : (i+1)*size]
	}
	return ms
}

// stop ends the socket's goroutine. The caller holds Prober.mu.
func (s *socket) stop() {
	if s.cancel != nil {
		s.cancel()
	}
	s.close()
}

func (s *socket) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conn != nil {
		s.conn.Close()
		s.conn, s.poll = nil, nil
	}
}

// state reports whether the socket is open, and if not, why; why is empty before the first attempt. It sets blind if
// the reason is not in the network.
func (s *socket) state() (open bool, why string, blind bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.conn != nil:
		return true, "", false
	case s.err != nil:
		return false, s.err.Error(), slices.ContainsFunc(ownErrors[:], func(err error) bool { return errors.Is(s.err, err) })
	}
	return false, "", false
}

// run opens the socket, and reopens it after errors, until ctx ends.
func (s *socket) run(ctx context.Context) {
	backoff := backoffMin
	for ctx.Err() == nil {
		opened := time.Now()
		err := s.serve(ctx)
		if ctx.Err() != nil {
			return
		}
		s.mu.Lock()
		s.err, s.tried = err, true
		s.mu.Unlock()
		if time.Since(opened) > backoffMax {
			backoff = backoffMin
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(backoff):
		}
		backoff = min(2*backoff, backoffMax)
	}
}

// serve opens the socket and reads from it, or lets the pacer read, until an error occurs or ctx ends.
func (s *socket) serve(ctx context.Context) error {
	c := s.listen
	c.Polled = true
	conn, err := s.p.cfg.Network.Listen(ctx, c)
	if err != nil {
		return err
	}
	poll, polled := conn.(Poller)
	if polled = polled && poll.Polled(); !polled {
		poll = nil
	}
	s.mu.Lock()
	s.conn, s.poll, s.tried = conn, poll, true
	s.mu.Unlock()
	stop := context.AfterFunc(ctx, s.close)
	defer stop()
	defer s.close()
	if !polled {
		return s.read(conn)
	}
	select {
	case err := <-s.failed:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// read receives and handles datagrams until conn fails.
func (s *socket) read(conn Conn) error {
	b := newInbox()
	for {
		n, err := conn.ReadBatch(b.in)
		if err != nil {
			return err
		}
		s.take(conn, b, n)
	}
}

// inbox holds the buffers of a reader.
type inbox struct {
	in      []Message
	due     []reply
	batcher replyBatcher
}

func newInbox() *inbox {
	return &inbox{in: newMessages(batch, bufferSize), due: make([]reply, 0, batch)}
}

// take handles the first n messages of b.
func (s *socket) take(conn Conn, b *inbox, n int) {
	now := time.Now()
	b.due = s.receive(b.in[:n], b.due[:0], now)
	for rest := b.due; len(rest) > 0; {
		n := min(b.batcher.size(now), len(rest))
		s.answerAll(conn, &b.batcher, rest[:n])
		rest = rest[n:]
	}
}

// replyBatcher determines how many replies are stamped and sent together. If the process loses the processor between stamping
// and sending, T3 is wrong, and a busy kernel can do that between two datagrams of one call. So on a busy host each
// reply is sent alone.
type replyBatcher struct {
	out  [replyBatch]Message
	busy time.Time // when sending replies last took too long
}

const (
	replyBatch = 8
	busyAfter  = 200 * time.Microsecond // eight replies normally take 20 us
	busyFor    = 5 * time.Second
)

func (p *replyBatcher) size(now time.Time) int {
	if now.Sub(p.busy) < busyFor {
		return 1
	}
	return replyBatch
}

// answerAll stamps and sends up to replyBatch replies.
func (s *socket) answerAll(conn Conn, p *replyBatcher, due []reply) {
	begin := time.Now()
	for i := range due {
		p.out[i] = due[i].message(s.p.cfg.Wall)
	}
	s.reply(conn, p.out[:len(due)], due)
	if now := time.Now(); now.Sub(begin) > busyAfter {
		p.busy = now
	}
}

// sendProbes sends probes.
func (s *socket) sendProbes(due []*shot, now time.Time) {
	s.mu.Lock()
	conn, tried := s.conn, s.tried
	s.mu.Unlock()
	if conn == nil && !tried {
		return // the socket is being opened for the first time
	}
	s.send.Lock()
	defer s.send.Unlock()
	wall := stamp.NewTimestamp(s.p.cfg.Wall(), stamp.NTP)
	for i, x := range due {
		m := &s.out[i]
		b, seq := s.p.request(m.Buf, x, wall)
		m.Buf, m.N, m.Addr, m.Key = b, len(b), x.path.remote, seq
		if x.Full && !s.p.cfg.OnlyBulletins && x.path.startSearch(now, s.p.known(now)) {
			s.p.searches = append(s.p.searches, x.path)
		}
		x.path.depart(x.Full, seq, now)
		if x.path.spent(x.Full) {
			x.path.ended(x.Full, now)
		}
	}
	s.p.counters.sent.Add(uint64(len(due)))
	if conn != nil {
		s.write(conn, due)
	}
}

// write sends s.out, one message for each shot. The caller holds s.send. Key holds the sequence number until the Conn
// replaces it.
func (s *socket) write(conn Conn, due []*shot) {
	var seqs [batch]uint32
	ms := s.out[:len(due)]
	for i := range ms {
		seqs[i] = ms[i].Key
	}
	for i := 0; i < len(ms); {
		n, err := conn.WriteBatch(ms[i:])
		handed := s.handOver(n)
		for k := i; k < i+n; k++ {
			s.record(departure{key: ms[k].Key, path: due[k].path, seq: seqs[k], full: due[k].Full, handed: handed})
			due[k].path.setSendErr(due[k].Full, nil)
		}
		i += n
		if err == nil || i >= len(ms) {
			continue
		}
		if s.overflows(err, due[i].path, handed) {
			err = nil
		}
		due[i].path.setSendErr(due[i].Full, err)
		s.p.unsent = true
		i++
	}
}

// reply sends the reflector's replies.
func (s *socket) reply(conn Conn, ms []Message, due []reply) {
	s.send.Lock()
	defer s.send.Unlock()
	for i := 0; i < len(ms); {
		n, err := conn.WriteBatch(ms[i:])
		s.p.counters.reflected.Add(uint64(n))
		handed := s.handOver(n)
		for k := i; k < i+n; k++ {
			s.record(departure{key: ms[k].Key, session: due[k].session, seq: due[k].a.Seq, handed: handed})
		}
		if i += n; err != nil && i < len(ms) {
			s.p.counters.drop(SendFailed)
			i++
		}
	}
}

// record keeps a datagram for its transmit timestamp. The caller holds s.send.
func (s *socket) record(d departure) {
	if s.sent == nil {
		s.sent = make([]departure, keyRing)
	}
	s.sent[d.key%keyRing] = d
}

// departed returns the datagram that a transmit timestamp refers to. Only the first one counts: a further one comes from a
// virtual switch or a tunnel that has taken the datagram over.
func (s *socket) departed(key uint32) (departure, bool) {
	s.send.Lock()
	defer s.send.Unlock()
	if s.sent == nil {
		return departure{}, false
	}
	d := s.sent[key%keyRing]
	if d.key != key {
		return departure{}, false
	}

	s.sent[key%keyRing] = departure{}
	return d, d.path != nil || d.session != nil
}
