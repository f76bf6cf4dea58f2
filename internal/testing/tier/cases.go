package tier

import (
	"os"
	"strconv"
	"testing"
	"time"
)

// chosenSeed returns the number in NIGHTLY, if it has one.
func chosenSeed(t testing.TB) (seed uint64, chosen bool) {
	t.Helper()

	text := os.Getenv("NIGHTLY")
	if text == "" || text == "on" || text == "full" {
		return 0, false
	}

	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf(`NIGHTLY is %q, but must be "on", "full" or a seed, such as 1`, text)
	}
	return seed, true
}

// IsMeasurement reports whether NIGHTLY has a number, with which somebody measures a figure of the manual.
func IsMeasurement(t testing.TB) bool {
	t.Helper()
	_, chosen := chosenSeed(t)
	return chosen
}

// Seed returns fixed, or the number in NIGHTLY.
func Seed(t testing.TB, fixed uint64) uint64 {
	t.Helper()
	if seed, chosen := chosenSeed(t); chosen {
		return seed
	}
	return fixed
}

// NewSeed is Seed, or else the number in NEW_SEED. The night runs a test that calls it or NewSeries a second time, with
// that variable. A failure then is only a warning, unless it is a panic or has FalseNote: fixed seeds decide the colour.
func NewSeed(t testing.TB, fixed uint64) uint64 {
	t.Helper()
	if !OnNewSeeds() {
		return Seed(t, fixed)
	}

	seed, err := strconv.ParseUint(os.Getenv("NEW_SEED"), 10, 64)
	if err != nil {
		t.Fatalf("NEW_SEED must be a number: %v", err)
	}
	return seed
}

// OnNewSeeds reports whether NEW_SEED is set. A series should then fail on each wrong case, so that it becomes a named one.
func OnNewSeeds() bool { return os.Getenv("NEW_SEED") != "" }

// FalseNote is in the output of a test in which an agent was certain about quorum, and wrong. That fails on any seed.
const FalseNote = "a false certain statement about quorum"

// Series returns the seeds of as many generated cases as Count says. They count from 0, or from the number in NIGHTLY.
func Series(t testing.TB, quick, long, full int) []uint64 {
	t.Helper()
	return countFrom(Seed(t, 0), Count(t, quick, long, full))
}

// NewSeries is Series from a NewSeed.
func NewSeries(t testing.TB, quick, long, full int) []uint64 {
	t.Helper()
	return countFrom(NewSeed(t, 0), Count(t, quick, long, full))
}

func countFrom(first uint64, n int) []uint64 {
	seeds := make([]uint64, n)
	for k := range seeds {
		seeds[k] = first + uint64(k)
	}
	return seeds
}

// Count returns the length of a series. A night has a third of the full one. From then on, a number in SEEDS replaces it.
func Count(t testing.TB, quick, long, full int) int {
	t.Helper()

	text := os.Getenv("SEEDS")
	switch {
	case text == "" && IsFull():
		return full
	case text == "" || !IsNightly():
		return Pick(t, quick, long, max(long, (full+2)/3))
	}

	count, err := strconv.Atoi(text)
	if err != nil || count < 1 {
		t.Fatalf("SEEDS is %q, but must be a number of cases, such as 50", text)
	}
	return count
}

// Sample returns the first n cases of a table, and at night all of them.
func Sample[T any](t testing.TB, n int, cases []T) []T {
	return Pick(t, cases[:n], cases[:n], cases)
}

// InTurn returns n cases of a table that takes too long for one night. The next night gets the next n, and a
// full run gets all.
func InTurn[T any](n int, cases []T) []T {
	if IsFull() {
		return cases
	}
	return turnOf(int(time.Now().Unix()/(24*60*60)), n, cases)
}

func turnOf[T any](day, n int, cases []T) []T {
	some := make([]T, min(n, len(cases)))
	for k := range some {
		some[k] = cases[(day*n+k)%len(cases)]
	}
	return some
}
