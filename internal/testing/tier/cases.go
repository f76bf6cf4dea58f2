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
	if text == "" || text == "on" {
		return 0, false
	}

	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf(`NIGHTLY is %q, but must be "on" or a seed, such as 1`, text)
	}
	return seed, true
}

// IsWhole reports whether the run is a measurement, which plays every case of a table however long that takes.
func IsWhole(t testing.TB) bool {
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

// NewSeed is Seed, but gives each night another one. It is for a property that holds without exception, and for a series
// that fails only on a false certain statement about quorum, or on more misses than chance explains: see MostMisses.
func NewSeed(t testing.TB, fixed uint64) uint64 {
	t.Helper()
	if !IsNightly() {
		return fixed
	}

	seed := Seed(t, uint64(time.Now().Unix()))
	t.Logf("NIGHTLY=%d repeats these cases", seed)
	return seed
}

// Series returns the seeds of that many generated cases. They count from 0, or from the number in NIGHTLY.
func Series(t testing.TB, quick, long, night int) []uint64 {
	t.Helper()
	return countFrom(Seed(t, 0), Count(t, quick, long, night))
}

// NewSeries is Series from a NewSeed.
func NewSeries(t testing.TB, quick, long, night int) []uint64 {
	t.Helper()
	return countFrom(NewSeed(t, 0), Count(t, quick, long, night))
}

func countFrom(first uint64, n int) []uint64 {
	seeds := make([]uint64, n)
	for k := range seeds {
		seeds[k] = first + uint64(k)
	}
	return seeds
}

// Count is Pick for the length of a series. A number in SEEDS replaces the nightly one.
func Count(t testing.TB, quick, long, night int) int {
	t.Helper()

	text := os.Getenv("SEEDS")
	if text == "" || !IsNightly() {
		return Pick(t, quick, long, night)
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
// measurement gets all.
func InTurn[T any](t testing.TB, n int, cases []T) []T {
	t.Helper()
	if IsWhole(t) {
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

// Weekly leaves a test that takes a large part of a night to one night of the week, and to measurements.
func Weekly(t testing.TB, day time.Weekday) {
	t.Helper()
	Nightly(t)

	if !IsWhole(t) && time.Now().UTC().Weekday() != day {
		t.Skipf("runs on %vs, or with NIGHTLY=1", day)
	}
}
