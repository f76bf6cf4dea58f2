package period_test

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/trace"
)

const slot = 50 * time.Millisecond

var start = time.Date(2027, 1, 8, 21, 0, 0, 0, time.UTC)

// phase is what the line between two sites does for some time.
type phase struct {
	lasts  time.Duration
	loss   float64
	oneWay bool          // Only the packets from the first site are lost.
	delay  time.Duration // It is added in each direction.
	jitter time.Duration // Up to that much more is added.
	down   bool
	blank  bool // No probes are sent.
}

// line is two sites with one link.
type line struct {
	near, far uint32
	starved   bool // The agents stand still for 0.2 s of each second.
	phases    []phase
}

const distance = 2 * time.Millisecond

// record returns what the probes of a line have seen.
func (l line) record(rng *rand.Rand) *trace.Trace {
	t := &trace.Trace{Start: start, Slot: slot, Paths: map[trace.Path]*trace.Series{}}
	for from := uint32(1); from <= l.near+l.far; from++ {
		for to := uint32(1); to <= l.near+l.far; to++ {
			if from != to {
				t.Paths[trace.Path{From: from, To: to}] = l.series(rng, from <= l.near, (from <= l.near) != (to <= l.near))
			}
		}
	}

	return t
}

func (l line) series(rng *rand.Rand, fromNear, crosses bool) *trace.Series {
	s := &trace.Series{}
	for _, p := range l.phases {
		for range p.lasts / slot {
			v := trace.Sample{State: trace.Arrived, Delay: distance}
			switch losing := fromNear || !p.oneWay; {
			case p.blank, l.starved && s.Next()%20 < 4:
				v = trace.Sample{}
			case !crosses:
			case losing && (p.down || rng.Float64() < p.loss):
				v = trace.Sample{State: trace.Lost}
			default:
				v.Delay += p.delay + time.Duration(rng.Float64()*float64(p.jitter))
			}
			s.Append(1, v)
		}
	}

	return s
}

// between returns a number whose logarithm is evenly distributed.
func between(rng *rand.Rand, least, most float64) float64 {
	return least * math.Pow(most/least, rng.Float64())
}

func seconds(rng *rand.Rand, least, most float64) time.Duration {
	return time.Duration(between(rng, least, most) * float64(time.Second)).Round(slot)
}

// anyLine returns sites of usual sizes.
func anyLine(rng *rand.Rand) line {
	sites := [][2]uint32{{1, 1}, {2, 1}, {2, 2}, {2, 2}, {3, 2}, {4, 4}}[rng.IntN(6)]

	return line{near: sites[0], far: sites[1], starved: rng.IntN(4) == 0}
}
