package stats

import (
	"math/rand/v2"
	"testing"
	"time"
)

// TestStallReleasesInAnyOrder: a path holds its probes until they count as lost, and then answers most of them in a random
// order. Only the others may remain in the runs of lost probes.
func TestStallReleasesInAnyOrder(t *testing.T) {
	const before, after = 40, 40

	start := time.Unix(1e9, 0)
	sentAt := func(n int) time.Time { return start.Add(time.Duration(n) * every) }

	for seed := range uint64(500) {
		rng := rand.New(rand.NewPCG(seed, 1))
		held, dropped := 21+rng.IntN(20), rng.IntN(3)

		p := New(Config{Start: start, Interval: every})
		answer := func(n int, at time.Time) {
			at = at.Add(time.Millisecond)
			p.Reply(Reply{Seq: uint32(n), Reflector: uint32(n), At: at, RTT: at.Sub(sentAt(n))})
		}

		for n := range before + held + after {
			p.Sent(uint32(n), sentAt(n))

			if n == before+held {
				for _, k := range rng.Perm(held)[dropped:] {
					answer(before+k, sentAt(n))
				}
			}
			if n < before || n >= before+held {
				answer(n, sentAt(n))
			}
		}

		s := p.Summary(sentAt(before + held + after))
		if s.LongestLoss > dropped {
			t.Fatalf("seed %d: %d probes were dropped, but the longest run has %d", seed, dropped, s.LongestLoss)
		}

		w := s.Windows[1]

		var inRuns uint64
		for k, runs := range w.Bursts {
			inRuns += runs * uint64(k+1)
		}
		if w.Lost != uint64(dropped) || inRuns != w.Lost {
			t.Fatalf("seed %d: %d of %d held probes were dropped, but the window has %d, in the runs %v", seed, dropped, held, w.Lost, w.Bursts)
		}
	}
}
