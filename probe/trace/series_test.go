package trace

import (
	"math/rand/v2"
	"testing"
)

// TestManyRuns compares long series, and their beginnings, with a plain list of samples. Some of their runs are far longer
// than the others.
func TestManyRuns(t *testing.T) {
	for seed := range uint64(20) {
		rng := rand.New(rand.NewPCG(seed, 1))

		var s Series
		var want []State
		for k := range 20 + 50*int(seed) {
			n, state := 1+rng.IntN(5), Arrived+State(k%2)
			if rng.IntN(100) == 0 {
				n = rng.IntN(2000) + 1
			}
			s.Append(n, Sample{State: state})
			for range n {
				want = append(want, state)
			}
		}

		end := 1 + rng.IntN(len(want))
		beginning := s.cut(0, end)
		beginning.Append(3, Sample{}) // That must not reach the runs that it shares.
		first := rng.IntN(len(want))
		s.Forget(first)

		var place Place
		for range 1000 {
			slot := rng.IntN(len(want))
			for _, slot := range []int{slot, slot + rng.IntN(20), slot - rng.IntN(20)} {
				v, until := s.Run(slot)
				if near, nearUntil := s.RunNear(slot, &place); near != v || nearUntil != until {
					t.Fatalf("seed %d: slot %d is %v until %d, want %v until %d", seed, slot, near, nearUntil, v, until)
				}
			}
		}

		for slot, state := range want {
			if got := s.At(slot).State; slot >= first && got != state {
				t.Fatalf("seed %d: slot %d is %v, want %v", seed, slot, got, state)
			}
			if slot >= end {
				state = Unknown
			}
			if got := beginning.At(slot).State; got != state {
				t.Fatalf("seed %d: slot %d of the first %d is %v, want %v", seed, slot, end, got, state)
			}
		}
	}
}
