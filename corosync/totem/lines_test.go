package totem

import (
	"math/rand/v2"
	"time"
)

// Span is a period from Start to just before End.
type Span struct{ Start, End time.Duration }

// Burst is a two-state loss process (Gilbert and Elliott) in time: in the bad state packets are lost with probability
// Loss.
type Burst struct {
	Every time.Duration // mean time from the end of one burst to the beginning of the next; zero: no bursts
	Mean  time.Duration // mean length of a burst
	Loss  float64       // ratio of packets lost in a burst; zero counts as 1
}

// Line is one direction of a network section. Several paths can share a Line, such as all paths from one site to
// another. They then share its bursts and downtimes.
type Line struct {
	Delay     time.Duration
	Jitter    time.Duration // added to Delay: from 0 to Jitter, drawn every JitterStep and interpolated
	Loss      float64       // ratio of packets lost independently
	Burst     Burst
	Downtimes []Span // in order, without overlap; all packets sent in them are lost

	bad      bool          // in a burst
	change   time.Duration // when the burst begins or ends
	downtime int           // the first downtime that has not ended
	from     time.Duration // start of the current jitter step
	a, b     float64       // the jitter at its ends
	jittery  bool
}

// Lines is a Network with one Line per path. Its random numbers are seeded and drawn in the order of packets.
type Lines struct {
	nodes, links int
	paths        []*Line // [(from*nodes+to)*links+link]
	rand         *rand.Rand
	steady       bool          // no path is random
	until        time.Duration // until then the network is calm, if steady
	out          time.Duration // until then some line has a downtime
	stale        bool
}

// NewLines returns a network in which all paths share one line.
func NewLines(nodes, links int, between *Line, rng *rand.Rand) *Lines {
	n := &Lines{nodes: nodes, links: links, paths: make([]*Line, nodes*nodes*links), rand: rng, stale: true}
	for i := range n.paths {
		n.paths[i] = between
	}
	return n
}

// NewSites returns a network of sites. The processors are assigned to them in order, sizes[i] to site i. Paths within a
// site use local. For each ordered pair of sites and each link, paths share a copy of wan.
func NewSites(sizes []int, links int, local, wan Line, rng *rand.Rand) *Lines {
	nodes := 0
	site := []int{}
	for s, size := range sizes {
		nodes += size
		for range size {
			site = append(site, s)
		}
	}
	n := NewLines(nodes, links, &local, rng)
	shared := make([]*Line, len(sizes)*len(sizes)*links)
	for i := range shared {
		shared[i] = new(Line)
		*shared[i] = wan
	}
	for from := range nodes {
		for to := range nodes {
			for l := range links {
				if site[from] != site[to] {
					n.Set(from, to, l, shared[(site[from]*len(sizes)+site[to])*links+l])
				}
			}
		}
	}
	return n
}

// Set assigns a line to a path. To change lines between two runs of a Ring, call Set or Changed.
func (n *Lines) Set(from, to, link int, line *Line) {
	n.paths[(from*n.nodes+to)*n.links+link] = line
	n.stale = true
}

// Line returns the line of a path.
func (n *Lines) Line(from, to, link int) *Line { return n.paths[(from*n.nodes+to)*n.links+link] }

// Changed must be called after a line was modified.
func (n *Lines) Changed() { n.stale = true }

// Deliver implements Network.
func (n *Lines) Deliver(p Packet) (time.Duration, bool) {
	return n.paths[(p.From*n.nodes+p.To)*n.links+p.Link].deliver(p.At, n.rand)
}

// CalmUntil implements Calm.
func (n *Lines) CalmUntil(now time.Duration) time.Duration {
	if n.stale || n.steady && now >= max(n.until, n.out) {
		n.look(now)
	}
	return n.until
}

// look determines the time until which no line has losses or variable delay.
func (n *Lines) look(now time.Duration) {
	n.stale, n.steady, n.until, n.out = false, true, 1<<63-1, 0
	for _, l := range n.paths {
		if l.Loss > 0 || l.Jitter > 0 || l.Burst.Every > 0 {
			n.steady, n.until = false, -1
			return
		}
		for _, o := range l.Downtimes {
			if o.End > now {
				n.until = min(n.until, o.Start)
				if o.Start <= now {
					n.out = max(n.out, o.End)
				}
				break
			}
		}
	}
}

func (l *Line) deliver(at time.Duration, rng *rand.Rand) (time.Duration, bool) {
	if l.downtime < len(l.Downtimes) && l.out(at) {
		return 0, false
	}
	if l.Loss > 0 && rng.Float64() < l.Loss {
		return 0, false
	}
	if l.Burst.Every > 0 && l.burst(at, rng) {
		return 0, false
	}
	if l.Jitter > 0 {
		return l.Delay + l.jitter(at, rng), true
	}
	return l.Delay, true
}

func (l *Line) out(at time.Duration) bool {
	for l.downtime < len(l.Downtimes) && at >= l.Downtimes[l.downtime].End {
		l.downtime++
	}
	return l.downtime < len(l.Downtimes) && at >= l.Downtimes[l.downtime].Start
}

func (l *Line) burst(at time.Duration, rng *rand.Rand) (lost bool) {
	for at >= l.change {
		mean := l.Burst.Every
		if l.change > 0 {
			l.bad = !l.bad
			if l.bad {
				mean = l.Burst.Mean
			}
		}
		l.change = max(l.change, 1) + time.Duration(rng.ExpFloat64()*float64(mean))
	}
	return l.bad && (l.Burst.Loss == 0 || rng.Float64() < l.Burst.Loss)
}

func (l *Line) jitter(at time.Duration, rng *rand.Rand) time.Duration {
	if !l.jittery {
		l.jittery, l.from = true, at
		l.a, l.b = rng.Float64(), rng.Float64()
	}
	for at >= l.from+JitterStep {
		l.from += JitterStep
		l.a, l.b = l.b, rng.Float64()
		if at >= l.from+100*JitterStep {
			l.from = at
		}
	}
	x := float64(at-l.from) / float64(JitterStep)
	return time.Duration((l.a + (l.b-l.a)*x) * float64(l.Jitter))
}
