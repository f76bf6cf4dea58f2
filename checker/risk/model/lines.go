package model

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Lines is a network made of lines. A packet is lost if any line of its path loses it. Paths without a line lose nothing.
type Lines []Line

// Line is a part of the network that paths share, such as the route from one site to another or a node's interface. It may have a single path.
type Line struct {
	Name    string
	Paths   []trace.Path // paths that use the line
	Process Process      // if several lines of a path have a Delay, the last one counts
}

// Process describes what happens to the packets of a line.
type Process struct {
	Loss   float64 // share of packets lost independently of each other
	Bursts []Burst // times in which many or all packets are lost; kinds are independent of each other
	Delay  Delay   // one way
}

// Burst is one kind of loss burst. It is a process with two states (Gilbert and Elliott) in time.
type Burst struct {
	Every time.Duration // mean time from the end of one burst to the beginning of the next; 0: no bursts
	Mean  time.Duration // mean length
	Loss  float64       // share of packets lost in a burst; 0: all
}

// Delay is the distribution of one-way delays. Queues change slowly: the delay is drawn once per Step, and interpolated.
type Delay struct {
	Usual time.Duration // the median
	P99   time.Duration // 99 of 100 packets are faster; 0, also for the next two: as Usual
	P999  time.Duration
	Max   time.Duration
	Step  time.Duration // how long a high delay lasts; 0: totem.JitterStep
}

// Simulated is a totem.Network of Lines, for one ring.
type Simulated struct {
	cluster Cluster
	paths   []simPath // by Cluster.PathNumber
	rand    *rand.Rand
	calm    time.Duration // nothing is lost before this time
	noisy   bool          // packets can be lost or late at any time, so calm never holds
}

// simPath is the sum of the lines of one path.
type simPath struct {
	pass   float64 // share of packets that no line loses outside of bursts
	bursts []*simBurst
	usual  time.Duration // delay of all packets, if that is steady
	delay  *simDelay     // nil: it is
}

// simBurst is one kind of burst of one line.
type simBurst struct {
	Burst
	bad    bool
	begun  bool
	change time.Duration // when the present burst ends or the next one begins
	once   time.Duration // not 0: there is only one burst, which ends here
}

// simDelay is the delay of one path that is not steady. It is drawn once per step, and interpolated.
type simDelay struct {
	Delay
	from time.Duration
	a, b time.Duration
}

// Network returns a network for one ring of the cluster. Bursts and losses are random.
func (ls Lines) Network(c Cluster, rng *rand.Rand) *Simulated {
	s := &Simulated{cluster: c, rand: rng, paths: make([]simPath, len(c.Nodes)*len(c.Nodes)*len(c.Links))}
	for i := range s.paths {
		s.paths[i] = simPath{pass: 1, usual: totem.DefaultHandling}
	}
	for _, l := range ls {
		var bursts []*simBurst
		for _, b := range l.Process.Bursts {
			if b.Every > 0 && b.Mean > 0 {
				bursts = append(bursts, &simBurst{Burst: b})
			}
		}
		for _, path := range l.Paths {
			i := c.PathNumber(path)
			if i < 0 {
				continue
			}
			p := &s.paths[i]
			p.pass *= 1 - l.Process.Loss
			p.bursts = append(p.bursts, bursts...)
			if d := l.Process.Delay; d.Usual > 0 {
				if p.usual, p.delay = d.Usual, nil; !d.steady() {
					p.delay = &simDelay{Delay: d, from: -1}
				}
			}
		}
	}
	for _, p := range s.paths {
		s.noisy = s.noisy || p.pass < 1 || p.delay != nil
	}
	return s
}

// CalmUntil implements totem.Calm. Between bursts nothing happens unless packets are also lost on their own.
func (s *Simulated) CalmUntil(now time.Duration) time.Duration {
	if s.noisy {
		return -1
	}
	if now < s.calm {
		return s.calm
	}
	s.calm = math.MaxInt64
	for i := range s.paths {
		for _, b := range s.paths[i].bursts {
			b.advance(now, s.rand)
			if b.bad {
				s.calm = 0
				return -1
			}
			s.calm = min(s.calm, b.change)
		}
	}
	return s.calm
}

// Deliver implements totem.Network.
func (s *Simulated) Deliver(p totem.Packet) (time.Duration, bool) {
	path := &s.paths[(p.From*len(s.cluster.Nodes)+p.To)*len(s.cluster.Links)+p.Link]
	if path.pass < 1 && s.rand.Float64() >= path.pass {
		return 0, false
	}
	for _, b := range path.bursts {
		if b.advance(p.At, s.rand); b.bad && (b.Loss == 0 || s.rand.Float64() < b.Loss) {
			return 0, false
		}
	}
	if path.delay == nil {
		return path.usual, true
	}
	return path.delay.at(p.At, s.rand), true
}

// advance moves the burst process, which begins in its stationary state, to a time.
func (b *simBurst) advance(at time.Duration, rng *rand.Rand) {
	if !b.begun {
		b.begun = true
		b.bad = rng.Float64() < float64(b.Mean)/float64(b.Mean+b.Every)
		b.change = b.stay(rng)
	}
	for at >= b.change {
		b.bad = !b.bad
		b.change += b.stay(rng)
	}
}

// stay draws the time until the next change of state.
func (b *simBurst) stay(rng *rand.Rand) time.Duration {
	if b.once > 0 {
		if b.bad {
			return b.once - b.change
		}
		return 1 << 60
	}
	mean := b.Every
	if b.bad {
		mean = b.Mean
	}
	return max(1, time.Duration(rng.ExpFloat64()*float64(mean)))
}

func (d *simDelay) at(now time.Duration, rng *rand.Rand) time.Duration {
	step := max(d.Step, totem.JitterStep)
	if d.from < 0 || now >= d.from+100*step {
		d.from = now
		d.a, d.b = d.Quantile(rng.Float64()), d.Quantile(rng.Float64())
	}
	for now >= d.from+step {
		d.from += step
		d.a, d.b = d.b, d.Quantile(rng.Float64())
	}
	return d.a + time.Duration(float64(d.b-d.a)*float64(now-d.from)/float64(step))
}

// steady reports whether all packets have the same delay.
func (d *Delay) steady() bool { return d.Max <= d.Usual && d.P999 <= d.Usual && d.P99 <= d.Usual }

// Quantile returns the delay that a share q of the packets does not exceed. It interpolates between the known quantiles. The faster half of all
// packets has the Usual delay, because only slow packets matter.
func (d Delay) Quantile(q float64) time.Duration {
	p99 := max(d.P99, d.Usual)
	p999 := max(d.P999, p99)
	most := max(d.Max, p999)
	between := func(a, b time.Duration, from, to float64) time.Duration {
		return a + time.Duration(float64(b-a)*(q-from)/(to-from))
	}
	switch {
	case q <= 0.5:
		return d.Usual
	case q <= 0.99:
		return between(d.Usual, p99, 0.5, 0.99)
	case q <= 0.999:
		return between(p99, p999, 0.99, 0.999)
	}
	return between(p999, most, 0.999, 1)
}

// Fail makes paths fail once, in [from, until). loss is the share of packets that they lose; 0: all.
func (s *Simulated) Fail(paths []trace.Path, loss float64, from, until time.Duration) {
	s.calm = 0 // it was computed without this failure
	once := &simBurst{Loss: loss, begun: true, change: from, once: until}
	for _, p := range paths {
		if i := s.cluster.PathNumber(p); i >= 0 {
			s.paths[i].bursts = append(s.paths[i].bursts, once)
		}
	}
}
