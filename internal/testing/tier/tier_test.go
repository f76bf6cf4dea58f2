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

// TestSeeds: a night has a third of a series, and only a new series takes the seed of that night.
func TestSeeds(t *testing.T) {
	t.Setenv("SEEDS", "")

	for _, c := range []struct {
		nightly, newSeed string
		usual, others    []uint64
	}{
		{"", "", []uint64{0}, []uint64{0}},
		{"on", "", []uint64{0, 1}, []uint64{0, 1}},
		{"on", "90", []uint64{0, 1}, []uint64{90, 91}},
		{"full", "", []uint64{0, 1, 2, 3}, []uint64{0, 1, 2, 3}},
		{"17", "", []uint64{17, 18, 19, 20}, []uint64{17, 18, 19, 20}},
	} {
		t.Setenv("NIGHTLY", c.nightly)
		t.Setenv("NEW_SEED", c.newSeed)

		if usual, others := Series(t, 1, 1, 4), NewSeries(t, 1, 1, 4); !slices.Equal(usual, c.usual) || !slices.Equal(others, c.others) {
			t.Errorf("%+v: the seeds are %v, and the new ones %v", c, usual, others)
		}
	}
}
