package stats

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// TestIncomingJitter: each packet keeps its true delay, whatever the step from one delay to the next. The peer's clock is never set.
func TestIncomingJitter(t *testing.T) {
	const packets = 180

	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 2))
		height, tooth := time.Duration(2+rng.IntN(40))*time.Millisecond, 5+rng.IntN(30)

		s := sender{clock: time.Hour, session: 7}
		s.sends(5)
		for n := range packets {
			share := float64(n%tooth) / float64(tooth)
			if seed%2 == 0 {
				share = rng.Float64()
			}
			s.send(false, trip/2+time.Duration(share*float64(height)), time.Duration(rng.IntN(1000))*time.Microsecond)
		}

		p := newHearer()
		for _, r := range s.sent {
			p.Heard(r.Heard)

			if got := r.At.Sub(p.LeftAt(r.Sent, r.At)); (got - r.delay).Abs() > time.Millisecond {
				t.Errorf("seed %d, jitter of %v: packet %d took %v, got %v", seed, height, r.Seq, r.delay, got)
				break
			}
		}
	}
}

// TestLateSender has a busy peer behind a line with jitter. No packet may seem slower than it was.
func TestLateSender(t *testing.T) {
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 3))

		s := sender{clock: time.Hour, session: 7}
		s.sends(5)
		for range 180 {
			s.send(false, trip/2+time.Duration(rng.IntN(70))*time.Millisecond, time.Duration(rng.IntN(30))*time.Millisecond)
		}
		slices.SortStableFunc(s.sent, func(a, b request) int { return a.At.Compare(b.At) })

		p := newHearer()
		for _, r := range s.sent {
			p.Heard(r.Heard)

			if got := r.At.Sub(p.LeftAt(r.Sent, r.At)); got > r.delay+time.Millisecond {
				t.Errorf("seed %d: packet %d took %v, got %v", seed, r.Seq, r.delay, got)
				break
			}
		}
	}
}
