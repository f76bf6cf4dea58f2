package stats

import (
	"math"
	"time"
)

// fullSize counts full-size probes, separately from all others.
type fullSize struct {
	size   int
	next   uint32
	begun  bool
	probes [fullRing]record

	sent, received, excused uint64 // since the beginning

	twin      uint32 // the token-sized probe that was sent right after the newest one
	twins     bool   // there is one
	overtaken bool   // it was answered first
}

// fullRing is the number of full-size probes kept: more than the ten seconds of Full at the shortest sensible interval.
const fullRing = 64

// fullWindow is the period that Full covers.
const fullWindow = 10 * time.Second

// ResizeFull sets a new size of full-size probes and resets their statistics.
func (p *Path) ResizeFull(size int) { p.full = fullSize{size: size} }

// FullSent records that a full-size probe was sent. Full-size probes have their own sequence numbers.
func (p *Path) FullSent(seq uint32, at time.Time) {
	f := &p.full
	if !f.begun || seq-f.next >= fullRing {
		f.begun, f.probes = true, [fullRing]record{}
	} else {
		for ; f.next != seq; f.next++ {
			f.probes[f.next%fullRing] = record{}
		}
	}
	f.next = seq + 1
	f.sent++
	f.twins, f.overtaken = false, false
	f.probes[seq%fullRing] = record{at: p.since(at), fate: pending}
}

// FullMissing reports whether the newest full-size probe is overdue although the peer answers small ones. Unlike a loss in
// Full it also counts during stalls of this host.
func (p *Path) FullMissing(now time.Time) bool {
	r, t := &p.full.probes[(p.full.next-1)%fullRing], p.since(now)
	return p.full.begun && (r.fate == pending || r.fate == shielded) && p.response.known && t-r.at >= int64(p.overdue()) && p.unanswered(t) == 0
}

// pair records that a token-sized probe was sent. If that was right after a full-size one, their replies show whether the path keeps the order of packets.
// Token-sized probes alone are too far apart for that.
func (f *fullSize) pair(seq uint32, t int64) {
	if f.begun && f.probes[(f.next-1)%fullRing].at == t {
		f.twin, f.twins = seq, true
	}
}

// compare records that a token-sized probe was answered.
func (f *fullSize) compare(seq uint32) {
	if f.twins && seq == f.twin {
		f.overtaken = f.probes[(f.next-1)%fullRing].fate == pending
	}
}

// FullReply records an authentic reply to a full-size probe and returns its fate. residence is the time spent in the reflector.
func (p *Path) FullReply(seq uint32, at time.Time, residence time.Duration) Fate {
	f := &p.full
	if !f.begun || f.next-seq-1 >= fullRing {
		return Foreign
	}
	switch r := &f.probes[seq%fullRing]; r.fate {
	case void:
		return Foreign
	case answered:
		return Duplicate
	default:
		if r.fate == shielded {
			f.excused--
		}
		r.fate, r.took = answered, tookOf(at.Sub(p.cfg.Start)-time.Duration(r.at)-max(residence, 0))
		if f.overtaken && seq == f.next-1 {
			p.count(r.at, reordered, 1)
		}
		f.received++
		p.heard.any(p.since(at))
		return Fresh
	}
}

// excuse excludes the probes sent between from and to.
func (f *fullSize) excuse(from, to int64) {
	for i := range f.probes {
		if r := &f.probes[i]; r.fate == pending && r.at >= from && r.at <= to {
			r.fate = shielded
			f.excused++
		}
	}
}

// summary counts the probes whose fate is decided, in the window and in total.
func (f *fullSize) summary(now int64, lostAfter time.Duration) Full {
	s := Full{Size: f.size, AllSent: f.sent - f.excused, AllReceived: f.received}
	for i := range f.probes {
		r := &f.probes[i]
		age := time.Duration(now - r.at)
		if r.fate == pending && age < lostAfter {
			s.AllSent--
		}
		switch {
		case age > fullWindow:
		case r.fate == answered:
			s.Sent++
			s.Received++
		case r.fate == pending && age >= lostAfter:
			s.Sent++
		}
	}
	s.RTT = f.least()
	return s
}

// minRTTProbes is the number of full-size probes whose shortest round trip counts, so that neither loss nor a busy host looks like a delay of large packets.
const minRTTProbes = 8

// least returns the shortest round trip of the newest answered probes, or 0 if there are too few.
func (f *fullSize) least() time.Duration {
	n, out := 0, uint16(math.MaxUint16)
	for i := uint32(1); i <= fullRing && n < minRTTProbes; i++ {
		if r := &f.probes[(f.next-i)%fullRing]; r.fate == answered {
			n, out = n+1, min(out, r.took)
		}
	}
	if n < minRTTProbes {
		return 0
	}
	return time.Duration(out) * tookUnit
}
