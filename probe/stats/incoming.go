package stats

import "time"

// incoming records the fates of the peer's token-sized requests: direct evidence for the backward direction.
type incoming struct {
	known    bool
	session  uint16
	previous uint16 // the session before; its late packets are ignored while the current one is active
	ring     []arrival
	oldest   uint32 // number of the oldest one kept
	next     uint32 // after the newest
	interval time.Duration
	last     arrival // the newest one in order
	lastAt   int64   // when it arrived
	sent     int64   // the peer's clock when it was sent
	offset   minimum // this clock less the peer's, plus the minimum one-way delay
	phase    phase
}

// arrival is one request.
type arrival struct {
	left    int64  // by this host's clock
	delay   micros // one way
	arrived bool
}

// micros are microseconds, up to an hour. The type is small because rings are long.
type micros uint32

func microsOf(d time.Duration) micros {
	return micros(min(d.Round(time.Microsecond), time.Hour) / time.Microsecond)
}

func (m micros) duration() time.Duration { return time.Duration(m) * time.Microsecond }

// minimum is the minimum of the last ten to twenty seconds.
type minimum struct {
	known     bool
	now, past int64
	since     int64
}

// minimumFor is the time after which a minimum begins to expire, because a route may change.
const minimumFor = int64(10 * time.Second)

func (m *minimum) add(t, v int64) {
	switch {
	case !m.known:
		*m = minimum{known: true, now: v, past: v, since: t}
	case t-m.since > minimumFor:
		m.past, m.now, m.since = m.now, v, t
	default:
		m.now = min(m.now, v)
	}
}

func (m *minimum) value() int64 { return min(m.now, m.past) }

// clockSlack is the maximum difference between the peer's clock and the pace of its packets. A larger one means that
// the clock was set.
const clockSlack = 10 * time.Millisecond

// take records a token-sized request.
func (p *Path) take(h Heard) {
	in := &p.incoming
	t, sent := p.since(h.At), int64(h.Sent)
	step := int32(h.Seq - in.next + 1)
	switch {
	case in.known && h.Session == in.previous && h.Session != in.session && t-in.lastAt < int64(reorderFor):
		return
	case !in.known || h.Session != in.session || step > maxStep || step < -maxStep:
		p.begin(h)
		step = 1
	case step <= 0:
		p.overtaken(h.Seq, t, sent)
		return
	}
	in.reconcile(t, sent, step)
	in.offset.add(t, t-sent)
	delay := p.oneWay(t - sent)
	a := arrival{left: max(t-int64(delay), in.last.left), delay: microsOf(delay), arrived: true}
	if in.next == in.oldest {
		in.last.left = a.left
	}
	p.missing(a.left, step)
	in.put(a)
	if step == 1 {
		in.updateInterval(time.Duration(a.left - in.last.left))
	}
	in.last, in.lastAt, in.sent = a, t, sent
}

// begin starts a new numbering. Earlier packets are dropped, because the time between is unknown.
func (p *Path) begin(h Heard) {
	in := &p.incoming
	if in.ring == nil {
		in.ring, in.interval = make([]arrival, ringSize(p.cfg.Interval)), p.cfg.Interval
	}
	in.previous = in.session
	in.known, in.session, in.oldest, in.next = true, h.Session, h.Seq, h.Seq
	in.last, in.lastAt, in.offset = arrival{}, 0, minimum{}
	if in.previous == 0 {
		in.previous = h.Session
	}
}

// updateInterval estimates the peer's interval from two consecutive packets. It converges from any first guess. A pause of the
// peer counts as at most four intervals, so that a single one does not spoil the estimate (reconcile).
func (in *incoming) updateInterval(took time.Duration) {
	if took > 0 {
		in.interval += (min(took, 4*in.interval) - in.interval) / 16
	}
}

// reconcile detects that the peer's clock was set back: packets arrive at their usual pace but their timestamps fall behind
// it, or later packets have earlier timestamps (as after a virtual machine was paused and its clock set). The minimum follows a
// clock that was set forward by itself. Nothing here may lower it: a peer that sends late on a line with jitter looks the same.
func (in *incoming) reconcile(t, sent int64, step int32) {
	if in.lastAt == 0 {
		return
	}
	pace := int64(in.interval) * int64(step)
	came, left := t-in.lastAt, sent-in.sent
	paced := time.Duration(came-pace).Abs() < in.interval/4
	jumped := time.Duration(left-pace).Abs() > clockSlack // Jitter of the network leaves the timestamps in step.
	if diff := time.Duration(came - left); diff > clockSlack && (paced && jumped || left < 0) {
		in.offset.now += int64(diff)
		in.offset.past += int64(diff)
	}
}

// oneWay returns a packet's one-way delay: half of the minimum round trip, plus how much later it arrived than the
// fastest one.
func (p *Path) oneWay(apart int64) time.Duration {
	delay := time.Duration(apart - p.incoming.offset.value())
	if p.trips.known {
		delay += time.Duration(p.trips.value()) / 2
	}
	return max(delay, 0)
}

// missing records the requests missing between the newest one and one sent at left, evenly spaced.
func (p *Path) missing(left int64, step int32) {
	in := &p.incoming

	// After a long downtime the ring has room only for the newest ones.
	skipped := max(step-int32(len(in.ring)), 0)
	if skipped > 0 {
		in.next += uint32(skipped)
		in.oldest = in.next
	}
	for i := 1 + skipped; i < step; i++ {
		in.put(arrival{left: in.last.left + (left-in.last.left)*int64(i)/int64(step)})
	}
}

// put appends a request to the ring.
func (in *incoming) put(a arrival) {
	in.ring[in.next&uint32(len(in.ring)-1)] = a
	in.next++
	if in.next-in.oldest > uint32(len(in.ring)) {
		in.oldest = in.next - uint32(len(in.ring))
	}
}

// overtaken records a request that newer ones overtook.
func (p *Path) overtaken(seq uint32, t, sent int64) {
	in := &p.incoming
	if seq-in.oldest >= in.next-in.oldest {
		return
	}
	a := &in.ring[seq&uint32(len(in.ring)-1)]
	if !a.arrived {
		a.delay, a.arrived = microsOf(p.oneWay(t-sent)), true
	}
}

// LeftAt converts the time sent of the peer's clock to the local clock, for a packet that arrived at at. It assumes the
// minimum delay of recent packets, and counts any additional delay as lateness.
func (p *Path) LeftAt(sent time.Duration, at time.Time) time.Time {
	t := p.since(at)
	if in := &p.incoming; in.offset.known {
		t -= int64(p.oneWay(t - int64(sent)))
	} else if p.trips.known {
		t -= p.trips.value() / 2
	}
	return p.cfg.Start.Add(time.Duration(t))
}

// ReceivesRequests reports whether the peer sends its own requests and some arrived recently.
func (p *Path) ReceivesRequests(now time.Time) bool {
	return p.incoming.known && p.since(now)-p.incoming.lastAt < int64(heardFor)
}

// Incoming appends the fates of the peer's packets, one slot at a time starting with number from, as far as they are
// decided at now: it stops before the first slot whose packet can still arrive. The slots of a silent peer are
// SlotSilent. At 20 probes per second it covers the last ten seconds.
func (p *Path) Incoming(out []Slot, g Grid, from int, now time.Time) []Slot {
	in := &p.incoming
	if !in.known {
		return out
	}
	t, begin := p.since(now), int64(g.Begin.Sub(p.cfg.Start))
	in.phase.learn(in.last.left-begin, int64(g.Slot))
	r := remembered{in.oldest, in.next, func(seq uint32) int64 { return in.ring[seq&uint32(len(in.ring)-1)].left }}
	for slot := from; ; slot++ {
		s, decided := p.incomingAt(r, begin+int64(slot)*int64(g.Slot)+in.phase.ns, max(g.Slot, in.interval), t)
		if !decided {
			return out
		}
		out = append(out, s)
	}
}

// incomingAt returns the fate of the packet sent at x.
func (p *Path) incomingAt(r remembered, x int64, pace time.Duration, now int64) (s Slot, decided bool) {
	in := &p.incoming
	waited := time.Duration(now - x)
	seq, ok := r.near(x)
	a := in.ring[seq&uint32(len(in.ring)-1)]
	apart := time.Duration(x - a.left)
	switch {
	case waited < 0 || !ok:
		return Slot{}, false
	case seq == in.next-1 && apart > pace*3/4: // nothing arrived since
		if waited < max(reorderFor, 2*in.last.delay.duration()) { // On a slow path it may be on its way.
			return Slot{}, false
		}
		if p.hidden(x, x+int64(reorderFor)) {
			return Slot{}, true
		}
		return Slot{State: SlotSilent}, true
	case apart.Abs() > pace*3/4:
		return Slot{}, true // none was sent
	case a.arrived:
		return Slot{SlotArrived, a.delay.duration()}, true
	case waited < reorderFor:
		return Slot{}, false
	case p.hidden(a.left, a.left+int64(reorderFor)):
		return Slot{}, true
	}
	return Slot{State: SlotLost}, true
}
