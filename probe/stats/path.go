package stats

import (
	"math/bits"
	"time"
)

// Path keeps the statistics of one probed path. It is not safe for concurrent use. Times may go back only by as much as
// packets are reordered. Every method takes O(1) time and does not allocate once the Path is full, except Summary. The
// rare methods for pauses take time proportional to the number of probes kept. A Path takes about 20 KB at 20 probes
// per second.
type Path struct {
	cfg    Config
	ring   []record // by sequence number
	next   uint32   // expected sequence number of the next probe
	begun  bool     // a probe was sent
	total  [tallies]uint64
	levels [len(spans)]level
	before []recalled

	settled uint32 // probes below it are settled, and their run of losses is closed or equal to run
	run     run
	runs    uint32 // number of the current run
	longest uint32 // longest closed run of losses, apart from those in bursts
	ended   int64  // when probing ended; 0: it continues
	anchor  mark   // the newest settled probe that was answered

	bursts [keptBursts]run // The newest closed run of losses is first.

	newest    mark // the newest probe that was answered
	lastReply int64
	released  bool // The last reply ended a silence, or came with one that did.

	port port
	slow time.Duration // The next reply is expected to take that long, since a queue keeps the order.

	rtt      estimator // without the reflector's residence time
	response estimator // total time until a reply arrives, which determines when a probe is overdue
	latest   time.Duration
	least    time.Duration

	held      held
	holds     bool // replies have follow-ups
	gap       openGap
	gaps      []gap   // the newest closed ones, oldest first
	pauses    []pause // the newest ones, oldest first
	heard     heard
	incoming  incoming
	trips     minimum // round trips
	outgoing  phase
	full      fullSize
	hasLatest bool
	sampled   Trips
}

// Config describes a Path.
type Config struct {
	Start         time.Time     // when probing began; the origin of all instants, so it should have a monotonic reading
	Interval      time.Duration // between probes, 10 ms to 1 s; 0: 50 ms
	FullSize      int           // UDP payload of full-size probes; 0: none
	Authenticated bool          // only authenticated packets are passed to the Path
	LostAfter     time.Duration // age at which a probe is lost if a newer one was answered; 0: the same as for others
}

// Timeouts of a probe.
const (
	// initialOverdue is when a probe is overdue as long as no RTT is known: RFC 6298 section 2 (2.1).
	initialOverdue = time.Second
	// overdueSlack is added to SRTT + 4 RTTVAR of RFC 6298. It covers delays that are not caused by the network: a
	// reflector and a reader that are not scheduled at once. On two cores with four busy loops 99 % of wake-ups took
	// less than 8 ms.
	overdueSlack = 10 * time.Millisecond
	// A probe is lost when it is lostAfterRTTs smoothed RTTs old, but not before minLostAfter nor later than
	// maxLostAfter. A later reply makes it late instead of lost.
	lostAfterRTTs = 4
	minLostAfter  = time.Second
	maxLostAfter  = 5 * time.Second
	// idleAfter is the time without a reply after which the next RTT may include address resolution, the setup of a
	// route or the wake-up of a NIC. That sample is excluded from the RTT statistics; the probe itself counts as
	// received.
	idleAfter = time.Second
)

// fate is the state of a probe.
type fate uint8

const (
	void     fate = iota // no such probe
	pending              // can still be answered
	delayed              // pending, but a stall may delay the reading of its reply
	shielded             // pending, but a stall excuses it
	answered
	gone    // lost
	excused // would be lost without a stall
)

// open reports whether the probe can still be answered.
func (f fate) open() bool { return f == pending || f == delayed || f == shielded }

// record is one probe in the ring.
type record struct {
	at        int64 // when it was sent
	reflector uint32
	fate      fate
	direction tally  // lostForward or lostBackward if the loss was attributed, else 0
	took      uint16 // round trip in tookUnits if it was answered
}

// mark is an answered probe and the reflector's sequence number in the reply.
type mark struct {
	known     bool
	seq       uint32
	reflector uint32
	at        int64         // when the probe was sent
	outbound  time.Duration // Reply.Outbound
	timed     bool
}

// run is a run of lost probes that is not yet ended by an answered one.
type run struct {
	lost    uint32
	excused uint32
	last    int64 // when its last probe was sent
	first   int64
}

// New returns a Path without events.
func New(cfg Config) *Path {
	if cfg.Interval <= 0 {
		cfg.Interval = 50 * time.Millisecond
	}
	p := &Path{cfg: cfg, ring: make([]record, ringSize(cfg.Interval)), runs: 1}
	for i, s := range spans {
		p.levels[i] = newLevel(s.length, s.width)
	}
	p.full.size = cfg.FullSize
	return p
}

// ringSize returns the number of probes to keep: enough to recognize late replies for twice the longest decision time.
func ringSize(interval time.Duration) int {
	n := uint64(2 * maxLostAfter / interval)
	return min(max(1<<bits.Len64(n), 64), 4096)
}

// Sent records that the probe with the given sequence number was sent. A probe that the local stack refused must be
// recorded too, because a path on which nothing can be sent loses packets. Numbers increase by one and wrap.
func (p *Path) Sent(seq uint32, at time.Time) {
	t := p.since(at)
	if !p.begun || seq-p.next >= uint32(len(p.ring)) {
		p.restart(seq, t)
	}
	p.advance(t)
	for ; p.next != seq+1; p.next++ {
		if p.settled == p.oldest() { // settle the probe that is overwritten
			p.settle(p.record(p.settled))
			p.settled++
		}
		*p.record(p.next) = record{at: t}
	}
	p.record(seq).fate = pending
	p.full.pair(seq, t)
	p.ended = 0
	p.count(t, sent, 1)
	p.waiting()
}

// Ended records the end of probing. An open gap then stops growing.
func (p *Path) Ended(at time.Time) { p.ended = max(p.since(at), 1) }

// restart resets the sequence numbers.
func (p *Path) restart(seq uint32, t int64) {
	clear(p.ring)
	p.begun = true
	p.next, p.settled = seq, seq
	p.anchor.known = false
	p.newest = mark{seq: seq - 1, at: t}
	p.longest = max(p.longest, p.run.lost)
	p.run = run{}
	p.runs++
	p.gap = openGap{seq: seq}
}

// Departed corrects the time at which a probe was sent, once the kernel has reported it.
func (p *Path) Departed(seq uint32, at time.Time) {
	r := p.lookup(seq)
	if r == nil || !r.fate.open() {
		return
	}
	r.at = p.since(at)
	if p.gap.open && p.gap.seq == seq {
		p.gap.at = r.at
	}
}

// SentAt returns when a probe was sent, if it is still kept.
func (p *Path) SentAt(seq uint32) (time.Time, bool) {
	r := p.lookup(seq)
	if r == nil {
		return time.Time{}, false
	}
	return p.cfg.Start.Add(time.Duration(r.at)), true
}

// Awaits reports whether the probe with the given number can still be answered.
func (p *Path) Awaits(seq uint32) bool {
	r := p.lookup(seq)
	return r != nil && r.fate.open()
}

// Reply is an authentic reply to a probe.
type Reply struct {
	Seq       uint32        // of the probe it answers
	Reflector uint32        // the reflector's own sequence number; equal to Seq: a stateless reflector, which cannot distinguish directions
	At        time.Time     // when it arrived
	RTT       time.Duration // round trip without the reflector's residence time
	Outbound  time.Duration // the reflector's receive timestamp less our send timestamp, with any clock offset; only differences count
	Timed     bool          // Outbound is known

	// Late is how much later than its T3 the previous reply was sent, if Followed, from the Follow-Up Telemetry TLV
	// (RFC 8972 section 4.7). It is subtracted from that reply's RTT.
	Late     time.Duration
	Followed bool
}

// Fate classifies a reply.
type Fate uint8

// Fates of replies.
const (
	Fresh     Fate = iota // the first one to its probe
	Duplicate             // the probe was already answered
	Foreign               // the probe was never sent or is no longer kept
)

// Reply records an authentic reply and returns its fate.
func (p *Path) Reply(r Reply) Fate {
	e := p.lookup(r.Seq)
	if e == nil || e.fate == void {
		return Foreign
	}
	t := p.since(r.At)
	if e.fate == answered {
		p.count(t, duplicated, 1)
		return Duplicate // possibly a recording: it does not prove that the peer is alive
	}
	p.heard.any(t)
	p.follow(r)
	p.full.compare(r.Seq)
	if p.newest.known && before(r.Seq, p.newest.seq) {
		p.count(e.at, reordered, 1)
	}
	start, open := p.waiting()
	if e.fate == gone || e.fate == excused {
		p.restore(e, true)
	}
	p.count(e.at, received, 1)
	if took := time.Duration(t - e.at); took > p.lostAfter() || e.fate == gone && took > minLostAfter {
		p.count(e.at, late, 1)
	}
	e.fate, e.reflector, e.took = answered, r.Reflector, tookOf(r.RTT)
	p.trips.add(t, int64(max(r.RTT, 0)))
	if !before(r.Seq, p.newest.seq+1) {
		if open && !before(r.Seq, p.gap.seq) {
			x := ending{start: start, left: e.at, t: t, limit: p.overdue(), before: p.newest, reply: r}
			if p.holds && p.gap.seq == r.Seq {
				p.held.ending, p.held.ends = x, true
			} else {
				p.closeGap(&x)
			}
		}
		p.newest = mark{
			known: true, seq: r.Seq, reflector: r.Reflector, at: e.at, outbound: r.Outbound, timed: r.Timed,
		}
		p.slow = r.RTT
	}
	p.respond(t, e.at, r.RTT)
	p.advance(t)
	return Fresh
}

// respond updates the estimates with a reply. If a follow-up is expected, its RTT is held back until then.
func (p *Path) respond(t, left int64, rtt time.Duration) {
	rtt = max(rtt, 0)
	silence := time.Duration(t - p.lastReply)
	p.released = silence > max(idleAfter, 4*p.cfg.Interval) || p.released && silence < p.cfg.Interval/4
	p.lastReply = max(p.lastReply, t)
	if p.released || !p.response.known {
		if !p.response.known {
			p.response.seed(time.Duration(t - left))
			p.rtt.seed(rtt)
		}
		return
	}
	p.response.add(time.Duration(t - left))
	p.held.rtt, p.held.t, p.held.sampled = rtt, t, true
	if !p.holds {
		p.release()
	}
}

// sample adds an RTT to the statistics.
func (p *Path) sample(t int64, rtt time.Duration) {
	p.rtt.add(rtt)
	p.sampled.add(rtt)

	var change time.Duration
	if p.hasLatest {
		change = (rtt - p.latest).Abs()
	}
	if !p.hasLatest || rtt < p.least {
		p.least = rtt
	}
	p.latest, p.hasLatest = rtt, true
	for i := range p.levels {
		p.levels[i].sample(t, rtt, change)
	}
}

// Corrupt records a packet of this path that was damaged or failed authentication.
func (p *Path) Corrupt(at time.Time) { p.count(p.since(at), corrupt, 1) }

// Duplicated records that a request of the peer arrived a second time.
func (p *Path) Duplicated(at time.Time) { p.count(p.since(at), duplicated, 1) }

// since converts an instant to nanoseconds since the start.
func (p *Path) since(at time.Time) int64 { return int64(max(at.Sub(p.cfg.Start), 0)) }

// record returns the ring entry of a sequence number.
func (p *Path) record(seq uint32) *record { return &p.ring[seq&uint32(len(p.ring)-1)] }

// lookup returns the probe with the given number, or nil if it was never sent or is no longer kept.
func (p *Path) lookup(seq uint32) *record {
	if !p.begun || p.next-seq-1 >= uint32(len(p.ring)) {
		return nil
	}
	return p.record(seq)
}

// count adds n to a counter, in total and in all windows. Corrections have a negative n.
func (p *Path) count(t int64, which tally, n int32) {
	p.total[which] += uint64(int64(n))
	for i := range p.levels {
		if s := p.levels[i].at(t); s != nil && (n > 0 || s.count[which] > 0) {
			s.count[which] += uint32(n)
		}
	}
}

// before reports whether sequence number a comes before b, across the wrap (RFC 1982).
func before(a, b uint32) bool { return int32(a-b) < 0 }
