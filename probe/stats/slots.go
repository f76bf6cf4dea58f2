package stats

import (
	"math"
	"sort"
	"time"
)

// Grid divides time into slots of equal length, as needed for a record of many paths. Slot i begins at Begin + i*Slot.
type Grid struct {
	Begin time.Time // with a monotonic reading
	Slot  time.Duration
}

// Slot is the fate of a packet sent in a slot of a Grid.
type Slot struct {
	State SlotState
	Delay time.Duration // one-way delay; valid if SlotArrived
}

// SlotState is the fate of a packet.
type SlotState uint8

// States of a Slot.
const (
	SlotUnknown SlotState = iota // none was sent, a stall of this host may have hidden it, or it is too old
	SlotArrived
	SlotLost   // newer ones arrived
	SlotSilent // neither it nor anything newer arrived: lost, or the sender is silent
)

// reorderFor is how long a missing packet can still arrive after newer ones.
const reorderFor = 300 * time.Millisecond

// phase keeps the packets of a path in separate slots of a grid. Packets sent once per slot, with a jitter of about a
// millisecond, must each fall into their own slot even if they are sent near the beginning of one. So a path's slots
// are shifted by the time within a slot at which its packets are sent.
type phase struct {
	known bool
	ns    int64
}

// learn updates the phase with the time since the beginning of a slot at which a packet was sent.
func (f *phase) learn(left, slot int64) {
	d := mod(left-f.ns+slot/2, slot) - slot/2 // difference from the expected time, in the nearest slot
	if !f.known || d < -slot/4 || d > slot/4 {
		f.known, f.ns = true, mod(left, slot)
		return
	}
	f.ns += d / 16
	switch { // it may drift slightly beyond the slot, so that it does not jump back and forth
	case f.ns < -slot/4:
		f.ns += slot
	case f.ns > slot+slot/4:
		f.ns -= slot
	}
}

// remembered gives access to packets by number, from oldest to before next. The function left returns when each was
// sent, in ascending order.
type remembered struct {
	oldest, next uint32
	left         func(seq uint32) int64
}

// near returns the packet sent closest to an instant, and false if there are none.
func (r remembered) near(t int64) (seq uint32, ok bool) {
	n := int(r.next - r.oldest)
	if n <= 0 {
		return 0, false
	}
	// It is usually one of the newest: search backwards with growing steps.
	from, step := n, 1
	for from > 0 && r.left(r.oldest+uint32(from-1)) >= t {
		from, step = max(from-step, 0), 2*step
	}
	i := from + sort.Search(min(step/2, n-from), func(i int) bool { return r.left(r.oldest+uint32(from+i)) >= t })
	if i == n || i > 0 && t-r.left(r.oldest+uint32(i-1)) <= r.left(r.oldest+uint32(i))-t {
		i--
	}
	return r.oldest + uint32(i), true
}

// mod returns a modulo m, in [0, m).
func mod(a, m int64) int64 { return ((a % m) + m) % m }

// hidden reports whether a stall of this host around an instant was long enough to lose packets. The first check after
// a stall may run before the packets kept by the kernel are read.
func (p *Path) hidden(from, to int64) bool {
	for _, x := range p.pauses {
		if x.long() && from <= x.to+int64(pauseReach) && to >= x.from {
			return true
		}
	}
	return false
}

// pauseReach is how long the effects of a stall last after its end.
const pauseReach = 50 * time.Millisecond

// tookUnit is the unit of record.took.
const tookUnit = 100 * time.Microsecond

func tookOf(rtt time.Duration) uint16 {
	return uint16(min(max(rtt, 0).Round(tookUnit)/tookUnit, math.MaxUint16))
}

// RoundTrips appends the fates of our own probes in both directions, one slot at a time starting with number from, as
// far as they are decided at now. It serves for peers that send no requests of their own. A lost probe counts as lost
// in the direction where it was lost if that is known, else in both. An answered one took half of its round trip each
// way. The backward slot is that of the probe sent in the slot.
func (p *Path) RoundTrips(out, back []Slot, g Grid, from int, now time.Time) (_, _ []Slot) {
	if !p.begun {
		return out, back
	}
	t, begin := p.since(now), int64(g.Begin.Sub(p.cfg.Start))
	p.advance(t)
	r := p.remembered()
	if n := r.next - r.oldest; n == 0 {
		return out, back
	}
	p.outgoing.learn(r.left(r.next-1)-begin, int64(g.Slot))
	for slot := from; ; slot++ {
		x := begin + int64(slot)*int64(g.Slot) + p.outgoing.ns
		seq, ok := r.near(x)
		e := p.record(seq)
		switch apart := time.Duration(x - e.at); {
		case !ok || x > t || e.fate.open() || seq == r.next-1 && apart > 0 && time.Duration(t-x) < reorderFor:
			return out, back
		case apart.Abs() > max(g.Slot, p.cfg.Interval)*3/4:
			out, back = append(out, Slot{}), append(back, Slot{})
		default:
			a, b := e.slots()
			out, back = append(out, a), append(back, b)
		}
	}
}

// remembered returns the probes that the ring holds.
func (p *Path) remembered() remembered {
	r := remembered{oldest: p.oldest(), next: p.next, left: func(seq uint32) int64 { return p.record(seq).at }}
	for r.oldest != r.next && p.record(r.oldest).fate == void {
		r.oldest++
	}
	return r
}

// slots returns the fate of a probe in both directions.
func (r *record) slots() (out, back Slot) {
	usual := Slot{SlotArrived, time.Duration(r.took) * tookUnit / 2}
	switch {
	case r.fate == answered:
		return usual, usual
	case r.fate != gone:
		return Slot{}, Slot{}
	case r.direction == lostForward:
		return Slot{State: SlotLost}, Slot{}
	case r.direction == lostBackward:
		return Slot{}, Slot{State: SlotLost}
	}
	return Slot{State: SlotLost}, Slot{State: SlotLost}
}
