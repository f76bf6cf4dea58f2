package tier

import (
	"slices"
	"testing"
)

// The limits are the 99.9 % quantiles of the binomial distribution.
func TestMostMisses(t *testing.T) {
	for _, c := range []struct {
		n    int
		rate float64
		want int
	}{
		{0, 0.1, 0}, {1, 0.1, 1}, {50, 0, 0}, {10, 0.1, 5}, {40, 0.1, 11}, {100, 0.01, 5}, {100, 0.5, 65},
	} {
		if got := MostMisses(c.n, c.rate); got != c.want {
			t.Errorf("%d cases at %g: %d misses, want %d", c.n, c.rate, got, c.want)
		}
	}
}

func TestEachCaseHasItsTurn(t *testing.T) {
	cases := []int{0, 1, 2, 3, 4, 5, 6}

	for first := range 10 {
		played := slices.Concat(turnOf(first, 3, cases), turnOf(first+1, 3, cases), turnOf(first+2, 3, cases))
		slices.Sort(played)

		if !slices.Equal(slices.Compact(played), cases) {
			t.Errorf("three nights from day %d on leave out a case", first)
		}
	}
}

// TestSeeds: only a new series changes from night to night, and a number in NIGHTLY repeats it.
func TestSeeds(t *testing.T) {
	t.Setenv("SEEDS", "")

	for _, c := range []struct {
		nightly string
		first   uint64
		isNew   bool
	}{{"", 0, false}, {"on", 0, true}, {"17", 17, false}} {
		t.Setenv("NIGHTLY", c.nightly)

		usual, others := Series(t, 2, 2, 2), NewSeries(t, 2, 2, 2)
		if !slices.Equal(usual, []uint64{c.first, c.first + 1}) || slices.Equal(usual, others) == c.isNew {
			t.Errorf("NIGHTLY=%s: the seeds are %v, and the new ones %v", c.nightly, usual, others)
		}
	}
}
