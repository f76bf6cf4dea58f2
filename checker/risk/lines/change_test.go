package lines

import (
	"math/rand/v2"
	"testing"
)

// lossyTime returns blocks of 80 packets, of which a share is lost.
func lossyTime(rng *rand.Rand, blocks int, share float64) []tally {
	all := make([]tally, blocks)
	for k := range all {
		for range 80 {
			if all[k].sent++; rng.Float64() < share {
				all[k].single++
			}
		}
	}
	return all
}

// TestBadHalfMinutes: a line that often loses more for a short time has not changed when it does so again. It has if
// that goes on, and so has an even line that does so for the first time.
func TestBadHalfMinutes(t *testing.T) {
	const usual, bad = 0.001, 0.03

	for seed := range uint64(50) {
		rng := rand.New(rand.NewPCG(seed, 1))

		var uneven []tally
		for range 30 {
			uneven = append(uneven, lossyTime(rng, 15, bad)...)
			uneven = append(uneven, lossyTime(rng, 40+rng.IntN(10), usual)...)
		}
		even := lossyTime(rng, len(uneven), usual)

		for _, test := range []struct {
			name    string
			past    []tally
			blocks  int
			changed bool
		}{
			{"again", uneven, 15, false},
			{"for minutes", uneven, 90, true},
			{"for the first time", even, 15, true},
		} {
			since := lastChange(append(test.past, lossyTime(rng, test.blocks, bad)...))

			if changed := since > len(test.past)-60; changed != test.changed {
				t.Errorf("seed %d, %s: the loss last changed at block %d of %d", seed, test.name, since, len(test.past))
			}
		}
	}
}

// TestOccurrenceAfterLongPause: loss that returns after minutes is counted from its return, however often it has come.
func TestOccurrenceAfterLongPause(t *testing.T) {
	for seed := range uint64(50) {
		rng := rand.New(rand.NewPCG(seed, 2))

		var past []tally
		for range 6 {
			past = append(past, lossyTime(rng, 20, 0.03)...)
			past = append(past, lossyTime(rng, 70+rng.IntN(100), 0.001)...)
		}

		if since := lastChange(append(past, lossyTime(rng, 20, 0.03)...)); since < len(past)-10 {
			t.Errorf("seed %d: the loss last changed at block %d of %d", seed, since, len(past))
		}
	}
}
