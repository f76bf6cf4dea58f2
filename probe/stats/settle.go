package stats

import "time"

// lostAfter returns the age at which a probe is lost.
func (p *Path) lostAfter() time.Duration {
	return min(max(lostAfterRTTs*max(p.response.smoothed, p.slow), minLostAfter), maxLostAfter)
}

// advance settles probes in order of their numbers. A probe is settled when it was answered or is old enough to be
// lost.
func (p *Path) advance(t int64) {
	p.releaseOld(t)
	limit := int64(p.lostAfter())
	overtaken := limit // the same for a probe that is older than an answered one
	if p.cfg.LostAfter > 0 {
		overtaken = min(limit, int64(max(lostAfterRTTs*p.response.smoothed, p.cfg.LostAfter)))
	}
	for p.settled != p.next {
		r := p.record(p.settled)
		if age := t - r.at; r.fate.open() && age < limit && (age < overtaken || !before(p.settled, p.newest.seq)) {
			return
		}
		p.settle(r)
		p.settled++
	}
}

// settle decides the fate of the probe p.settled. A run of lost probes ends at an answered one, whose reflector
// sequence number shows where they were lost.
func (p *Path) settle(r *record) {
	switch r.fate {
	case pending, delayed:
		if r.fate == delayed && before(p.gap.seq, p.settled) && p.gap.excused > 0 {
			p.gap.excused--
		}
		r.fate = gone
		p.lose(r.at)
	case shielded:
		r.fate = excused
		p.count(r.at, paused, 1)
		p.run.excused++
	case gone:
		p.extend(r.at)
	case excused:
		p.run.excused++
	case answered:
		p.endRun(mark{known: true, seq: p.settled, reflector: r.reflector})
	}
}

// lose counts a lost probe and extends the run.
func (p *Path) lose(at int64) {
	p.extend(at)
	p.total[lost]++
	for i := range p.levels {
		s := p.levels[i].at(at)
		if s == nil {
			continue
		}
		s.count[lost]++
		if s.run != p.runs {
			s.run, s.runLost = p.runs, 0
		}
		s.runLost++
	}
}

func (p *Path) extend(at int64) {
	if p.run.lost == 0 {
		p.run.first = at
	}
	p.run.lost++
	p.run.last = at
}

// restore reverts the loss of a probe that was answered late or is excused by a stall.
func (p *Path) restore(r *record, replied bool) {
	if r.fate == excused {
		p.count(r.at, paused, -1)
		return
	}
	p.count(r.at, lost, -1)
	in := p.inRun(r)
	if in {
		p.run.lost--
	} else {
		p.shortenBurst(r.at)
	}
	direction := r.direction
	r.direction = 0
	if direction != 0 && replied {
		direction = lostBackward // the reflector had answered it; in a mixed run another probe was attributed in its place
	}
	if direction != 0 {
		takeBack(&p.total, direction)
	}
	for i := range p.levels {
		s := p.levels[i].at(r.at)
		if s == nil {
			continue
		}
		if in && s.run == p.runs && s.runLost > 0 {
			s.runLost--
		}
		if direction != 0 {
			takeBack(&s.count, direction)
		}
	}
}

// takeBack subtracts one loss from a direction, or from the other one if the probes of a mixed run were attributed in
// another order.
func takeBack[T uint32 | uint64](c *[tallies]T, direction tally) {
	other := lostForward + lostBackward - direction
	if c[direction] > 0 {
		c[direction]--
	} else if c[other] > 0 {
		c[other]--
	}
}

// inRun reports whether a lost probe belongs to the current run.
func (p *Path) inRun(r *record) bool {
	return p.run.lost > 0 && r.at >= p.run.first && r.at <= p.run.last
}

// endRun closes the run of losses before the answered probe b and counts its length. The reflector's sequence numbers
// in the replies to a and b, the answered probes before and after the run, show how many requests it received (RFC 8762
// section 4.2, stateful reflector). Of ds-1 probes between them it answered dr-1, so dr-1 were lost on the way back and
// ds-dr on the way out.
func (p *Path) endRun(b mark) {
	if p.run.lost > 0 {
		if p.anchor.known {
			p.addBurst(p.run)
		} else { // before the first answer, the peer may not have run yet
			p.longest = max(p.longest, p.run.lost)
		}
		if out, ok := lostOut(p.anchor, b); ok {
			p.attribute(out, b.seq)
		}
	}
	p.anchor = b
	p.run = run{}
	p.runs++
}

// lostOut returns how many of the probes between two answered ones were lost on the way out. It returns false if the
// reflector's numbers do not show it: the reflector restarted, is stateless, or received the probes in another order.
func lostOut(a, b mark) (out uint32, ok bool) {
	if !a.known || a.seq == a.reflector && b.seq == b.reflector {
		return 0, false
	}
	ds, dr := b.seq-a.seq, b.reflector-a.reflector
	if dr == 0 || dr > ds {
		return 0, false
	}
	return ds - dr, true
}

// attribute attributes the losses of the current run: the first out of them to the way out, the rest to the way back.
// Excused probes are not among the losses and are assumed to be lost on the way out. The order in a mixed run is
// unknown.
func (p *Path) attribute(out, end uint32) {
	forward := min(out-min(out, p.run.excused), p.run.lost)
	p.total[lostForward] += uint64(forward)
	p.total[lostBackward] += uint64(p.run.lost - forward)
	for k := range p.levels {
		p.attributeLevel(&p.levels[k], forward)
	}
	p.mark(end, forward)
}

// mark marks the probes of the run before the probe end with the direction to which their loss was attributed, as far
// back as the ring goes.
func (p *Path) mark(end, forward uint32) {
	left := p.run.lost
	for seq := end - 1; left > 0 && seq != p.anchor.seq && end-seq < uint32(len(p.ring)); seq-- {
		r := p.record(seq)
		if r.fate != gone {
			continue
		}
		r.direction = lostForward
		if left > forward {
			r.direction = lostBackward
		}
		left--
	}
}

func (p *Path) attributeLevel(l *level, forward uint32) {
	n := int64(len(l.slots))
	first := max(p.run.first/l.width, p.run.last/l.width-n+1)
	for number := first; number <= p.run.last/l.width; number++ {
		s := &l.slots[number%n]
		if s.number != number || s.run != p.runs {
			continue
		}
		f := min(forward, s.runLost)
		forward -= f
		s.count[lostForward] += f
		s.count[lostBackward] += s.runLost - f
		s.runLost = 0
	}
}

// estimator holds the smoothed mean and mean deviation of RFC 6298 (section 2; alpha 1/8, beta 1/4).
type estimator struct {
	known    bool
	smoothed time.Duration
	dev      time.Duration
	samples  uint32
}

// seed sets a doubtful first value, which the next sample replaces.
func (e *estimator) seed(d time.Duration) {
	*e = estimator{known: true, smoothed: d, dev: d / 2}
}

func (e *estimator) add(d time.Duration) {
	if e.samples == 0 {
		*e = estimator{known: true, smoothed: d, dev: d / 2, samples: 1}
		return
	}
	e.samples++
	e.dev += ((d - e.smoothed).Abs() - e.dev) / 4
	e.smoothed += (d - e.smoothed) / 8
}

// overdue returns the age at which an unanswered probe is overdue: SRTT + 4 RTTVAR of RFC 6298, or a quarter more than
// the next reply is expected to take, plus overdueSlack.
func (p *Path) overdue() time.Duration {
	if !p.response.known {
		return initialOverdue
	}
	usual := p.response.smoothed + 4*p.response.dev
	return min(max(usual, p.slow+p.slow/4)+overdueSlack, p.lostAfter())
}
