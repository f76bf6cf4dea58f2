package fault

import (
	"cmp"
	"math"
	"math/rand/v2"
	"sort"
	"time"
)

// Span is the time of one episode.
type Span struct{ From, Until time.Duration }

// Length returns how long it lasts.
func (s Span) Length() time.Duration { return s.Until - s.From }

// Never is a time that no cluster reaches.
const Never = time.Duration(math.MaxInt64)

// Timed is a fault with its episodes.
type Timed struct {
	Fault
	Episodes []Span

	// A fault that Jitters has these delays for the packets that its Nodes send and receive.
	sent, received jitter
}

// Timeline draws the episodes of faults. A random stall of several nodes becomes one for each.
func Timeline(seed uint64, faults ...Fault) (all []Timed) {
	rng := rand.New(rand.NewPCG(seed, 0x74696d65))

	for _, f := range faults {
		if !f.What.Stalls() || !f.Random {
			all = append(all, f.Draw(rng, Never))
			continue
		}

		for k, node := range f.Nodes {
			own := f
			own.Nodes = []uint32{node}
			if k > 0 {
				own.From += Scaled(f.Every, rng.Float64())
			}
			all = append(all, own.Draw(rng, Never))
		}
	}
	return all
}

// Draw decides when a fault acts. The first episode begins with the fault, and no pause exceeds longestPause.
func (f Fault) Draw(rng *rand.Rand, longestPause time.Duration) Timed {
	t := Timed{Fault: f}
	if f.Every == 0 {
		t.Episodes = []Span{{f.From, cmp.Or(f.Until, Never)}}
	}

	for at := f.From; f.Every > 0 && at < f.Until; {
		length, pause := f.For, f.Every-f.For
		if f.Random {
			length, pause = Scaled(length, f.drawLength(rng)), Scaled(pause, 0.1+0.9*rng.ExpFloat64())
		}
		if f.Rise > 0 {
			length = max(Scaled(length, f.Size(at)), time.Millisecond)
		}

		t.Episodes = append(t.Episodes, Span{at, min(at+length, f.Until)})
		at += length + min(pause, longestPause)
	}

	if f.What == Jitters {
		t.sent, t.received = f.drawJitter(rng), f.drawJitter(rng)
	}
	return t
}

// longestHold limits the heavy tail of Holds, as a multiple of Fault.For.
const longestHold = 12

// drawLength returns the length of a random episode, as a multiple of For.
func (f Fault) drawLength(rng *rand.Rand) float64 {
	switch {
	case f.What == Holds:
		return min(math.Pow(1-rng.Float64(), -1/1.3), longestHold)
	case f.What.Stalls():
		return 0.25 + 1.5*rng.Float64()
	}
	return 0.75 + rng.Float64()/2
}

// Scaled returns a multiple of a time.
func Scaled(d time.Duration, by float64) time.Duration { return time.Duration(float64(d) * by) }

// Next returns the first episode that has not ended at a time.
func (t *Timed) Next(at time.Duration) (s Span, found bool) {
	k := sort.Search(len(t.Episodes), func(k int) bool { return t.Episodes[k].Until > at })
	if k == len(t.Episodes) {
		return Span{}, false
	}
	return t.Episodes[k], true
}

// ActsIn reports whether an episode includes any moment from one time to another.
func (t *Timed) ActsIn(from, until time.Duration) bool {
	e, found := t.Next(from)
	return found && e.From <= until
}
