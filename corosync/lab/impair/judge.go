package impair

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"
)

// Verdict is the fate of a packet.
type Verdict struct {
	Drop      bool
	Rule      string  // the rule that dropped it
	Due       Instant // when it arrives
	Duplicate bool    // it arrives twice, at Due
	Flip      int     // corruption: the bit to flip, counted from the end of the IP header; -1: none
	Mend      bool    // corruption: adjust the UDP checksum
	TooBig    int     // with Drop: the MTU to report to the sender by ICMP; 0: no message
}

// line is the state that paths share.
type line struct {
	seed  uint64
	rng   *rand.Rand
	free  Instant // when the last queued bit will have been sent (Rate)
	last  Instant // when the last packet arrived: a line preserves the order
	bad   bool    // Burst: current state
	until Instant // Burst: end of the current state
}

// Judge returns the fate of a packet that enters the network at now. Instants must not decrease from call to call.
func (s *Set) Judge(now Instant, p *Packet) Verdict {
	v := Verdict{Due: now, Flip: -1}
	for _, l := range s.paths[s.path(p.From, p.To, p.Link)] {
		if !l.rule.applies(now, p) {
			continue
		}
		if l.apply(p, &v) {
			v.Drop, v.Rule = true, l.rule.Name
			l.drops[p.Kind()].add(now)
			return v
		}
	}
	return v
}

// applies reports whether all selectors except the path match.
func (r *Rule) applies(now Instant, p *Packet) bool {
	if now < r.Start || r.End != 0 && now >= r.End {
		return false
	}
	if p.Size < r.MinSize || r.MaxSize != 0 && p.Size > r.MaxSize {
		return false
	}
	if len(r.Kinds) > 0 && !slices.Contains(r.Kinds, p.Kind()) {
		return false
	}
	if len(r.Ports) > 0 && (p.SrcPort == 0 || !slices.Contains(r.Ports, p.SrcPort) && !slices.Contains(r.Ports, p.DstPort)) {
		return false
	}
	return r.Flow == nil || p.Bucket(r.Flow.Of) == r.Flow.Bucket
}

// apply applies a rule to the packet, which enters its line at v.Due. It reports whether the packet was lost.
func (l *lane) apply(p *Packet, v *Verdict) (lost bool) {
	r, ln := &l.rule.Rule, l.line
	if r.Blackout {
		return true
	}
	if r.MTU != 0 && p.Size > r.MTU {
		if !r.MTUReply {
			return true
		}
		if p.DF {
			v.TooBig = r.MTU
			return true
		}
	}
	if r.Loss > 0 && ln.rng.Float64() < r.Loss {
		return true
	}
	if r.Burst != nil && ln.burst(v.Due, r.Burst) {
		return true
	}
	if r.Rate > 0 && ln.queue(r, p.Size, v) {
		return true
	}
	ln.delay(r, v)
	if r.Duplicate > 0 && ln.rng.Float64() < r.Duplicate {
		v.Duplicate = true
	}
	if bits := (p.Size - p.Head) * 8; r.Corrupt > 0 && bits > 0 && ln.rng.Float64() < r.Corrupt {
		v.Flip, v.Mend = ln.rng.IntN(bits), r.Mend
	}
	return false
}

// burst advances the Gilbert-Elliott state to the instant t and reports whether the packet is lost.
func (ln *line) burst(t Instant, b *Burst) (lost bool) {
	if ln.until == 0 {
		ln.until = t + ln.sojourn(b.Good)
	}
	for ln.until <= t {
		ln.bad = !ln.bad
		mean := b.Good
		if ln.bad {
			mean = b.Bad
		}
		ln.until += ln.sojourn(mean)
	}
	loss := b.LossGood
	if ln.bad {
		loss = b.LossBad
	}
	return loss > 0 && ln.rng.Float64() < loss
}

func (ln *line) sojourn(mean time.Duration) Instant {
	return Instant(ln.rng.ExpFloat64()*float64(mean)) + 1
}

// queue delays the packet according to the rate of the line, and reports whether it was lost.
func (ln *line) queue(r *Rule, size int, v *Verdict) (lost bool) {
	limit := cmp.Or(r.Queue, defaultQueue)
	begin := max(v.Due, ln.free)
	if begin-v.Due > Instant(limit) {
		return true
	}
	ln.free = begin + Instant(float64(size)*8/float64(r.Rate)*float64(time.Second))
	v.Due = ln.free
	return false
}

// delay adds delay and jitter. It preserves the order of the line, except for packets that are reordered on purpose.
func (ln *line) delay(r *Rule, v *Verdict) {
	v.Due += Instant(r.Delay) + ln.jitter(v.Due, r.Jitter)
	if r.Reorder > 0 && ln.rng.Float64() < r.Reorder {
		v.Due += Instant(cmp.Or(r.ReorderBy, defaultReorderBy))
		return
	}
	v.Due = max(v.Due, ln.last)
	ln.last = v.Due
}

// jitter depends only on the instant: uniform values at each JitterStep, with linear interpolation.
func (ln *line) jitter(t Instant, spread time.Duration) Instant {
	if spread == 0 {
		return 0
	}
	step, rest := uint64(t)/uint64(JitterStep), float64(uint64(t)%uint64(JitterStep))/float64(JitterStep)
	u := ln.point(step)*(1-rest) + ln.point(step+1)*rest
	return Instant(u * float64(spread))
}

// point returns the value at a step: uniform in [0,1), from the splitmix64 finalizer (Steele, Lea, Flood 2014).
func (ln *line) point(step uint64) float64 {
	z := ln.seed + (step+1)*0x9e3779b97f4a7c15
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	z ^= z >> 31
	return float64(z>>11) / (1 << 53)
}
