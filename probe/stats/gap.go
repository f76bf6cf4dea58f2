package stats

import (
	"slices"
	"time"
)

// A gap of the round trip begins when the first probe is sent that is not answered in time (overdue). It ends when a
// reply to it or to a newer one arrives. The usual round trip and the reflector's residence time are subtracted. So a
// healthy path has no gaps, a blackout of length B gives a gap of B within one interval, and a queue that delays
// everything by D gives a gap of D.

// openGap is the oldest unanswered probe that is newer than all answered ones.
type openGap struct {
	seq     uint32
	at      int64
	open    bool
	excused uint32 // probes after seq that a stall excuses
}

// waiting returns the oldest unanswered probe after the newest answered one that is not excused.
func (p *Path) waiting() (at int64, ok bool) {
	if !p.begun {
		return 0, false
	}
	g := &p.gap
	if before(g.seq, p.newest.seq+1) {
		*g = openGap{seq: p.newest.seq + 1}
	}
	for !g.open && g.seq != p.next {
		r := p.lookup(g.seq)
		if r != nil && (r.fate == pending || r.fate == gone) {
			g.open, g.at = true, r.at
			break
		}
		if r != nil && r.fate != void && g.excused > 0 {
			g.excused--
		}
		g.seq++
	}
	return g.at, g.open
}

// ending is a reply that may end a gap.
type ending struct {
	start  int64         // when the oldest waiting probe was sent
	left   int64         // when the answered probe was sent
	t      int64         // when the reply arrived
	limit  time.Duration // the overdue time at that moment
	before mark          // the newest probe answered before
	reply  Reply
}

// closeGap records the gap that a reply ends: from the sending of the oldest waiting probe to the arrival of the reply,
// less the excluded times.
func (p *Path) closeGap(x *ending) {
	end := min(x.left+int64(max(x.reply.RTT, 0)), x.t)
	if time.Duration(end-x.start) <= x.limit {
		return
	}
	length := end - x.start - int64(p.rtt.smoothed) - p.stalled(x.start, end, x.reply.Seq)
	if length <= 0 {
		return
	}
	g := gap{start: x.start, end: end, round: length}
	g.forward, g.backward = p.direction(length, x)
	p.remember(g)
}

// direction divides a gap between the two directions: by where its probes were lost or, if none was lost, by which
// direction took longer than before.
func (p *Path) direction(length int64, x *ending) (forward, backward int64) {
	r := &x.reply
	if !x.before.known {
		return 0, 0
	}
	if missing := int64(r.Seq - x.before.seq - 1); missing > 0 {
		out, ok := lostOut(x.before, mark{seq: r.Seq, reflector: r.Reflector})
		if !ok {
			return 0, 0
		}
		forward = length * int64(out) / missing
		return forward, length - forward
	}
	if !r.Timed || !x.before.timed || !p.hasLatest {
		return 0, 0
	}
	more := r.RTT - p.latest
	moreOut := r.Outbound - x.before.outbound
	if moreOut < -overdueSlack || moreOut > more+overdueSlack {
		return 0, 0 // a clock was set in between
	}
	forward = min(max(int64(moreOut), 0), length)
	backward = min(max(int64(more-moreOut), 0), length)
	return forward, backward
}

// gap is a closed gap; the three lengths exclude the usual round trip and stalls.
type gap struct {
	start, end               int64
	round, forward, backward int64
}

// recentGaps is how many closed gaps are kept, and for how long, before they are added to the windows. A stall that
// explains them may be reported a little later.
const (
	recentGaps   = 32
	recentGapAge = 12 * time.Second
)

// remember keeps a gap until it is too old to be excused.
func (p *Path) remember(g gap) {
	p.storeOldGaps(g.end)
	if len(p.gaps) == recentGaps {
		p.store(p.gaps[0])
		p.gaps = slices.Delete(p.gaps, 0, 1)
	}
	p.gaps = append(p.gaps, g)
}

// storeOldGaps adds to the windows the gaps that are too old to be excused.
func (p *Path) storeOldGaps(now int64) {
	for len(p.gaps) > 0 && time.Duration(now-p.gaps[0].end) > recentGapAge {
		p.store(p.gaps[0])
		p.gaps = slices.Delete(p.gaps, 0, 1)
	}
}

// store adds a gap to the slots of its end.
func (p *Path) store(g gap) {
	for i := range p.levels {
		if s := p.levels[i].at(g.end); s != nil {
			s.round = max(s.round, g.round)
			s.forward = max(s.forward, g.forward)
			s.backward = max(s.backward, g.backward)
		}
	}
}

// overlap returns the length of the intersection of [a,b] and [c,d].
func overlap(a, b, c, d int64) int64 { return max(min(b, d)-max(a, c), 0) }
