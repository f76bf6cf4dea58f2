// Package tier lets a test say in which runs it takes part, so that the Makefile names no test.
//
//	make test      go test -short   the quick tests, and small samples of generated cases
//	make test-all  go test          also the long tests, and larger samples; then the quick ones with the race detector
//	make nightly   NIGHTLY=SEED     also the tests that take many minutes, and the series of generated cases, from that seed
package tier

import (
	"os"
	"slices"
	"strconv"
	"testing"
)

// Long skips a test that takes more than a few seconds, unless the long tests run.
func Long(t testing.TB) {
	t.Helper()
	if IsQuick() {
		t.Skip("runs with make test-all")
	}
}

// Nightly skips a test that takes minutes, unless the nightly tests run.
func Nightly(t testing.TB) {
	t.Helper()
	if !IsNightly() {
		t.Skip("runs with make nightly")
	}
}

// NoRace skips a test under the race detector, which makes computations ten times as slow. Use it only if a shorter
// test starts the same goroutines.
func NoRace(t testing.TB) {
	t.Helper()
	if race {
		t.Skip("too slow for the race detector")
	}
}

// IsQuick reports whether only the quick tests run.
func IsQuick() bool { return testing.Short() }

// IsNightly reports whether the nightly tests run.
func IsNightly() bool { return os.Getenv("NIGHTLY") != "" }

// Pick returns the value for this run, such as the number of generated cases.
func Pick[T any](quick, long, nightly T) T {
	switch {
	case IsNightly():
		return nightly
	case IsQuick():
		return quick
	}
	return long
}

// Seed returns the number in NIGHTLY, so that each night tries other cases. Other runs get fixed.
func Seed(t testing.TB, fixed uint64) uint64 {
	t.Helper()
	if !IsNightly() {
		return fixed
	}

	seed, err := strconv.ParseUint(os.Getenv("NIGHTLY"), 10, 64)
	if err != nil {
		t.Fatalf("NIGHTLY must be a seed, such as 1: %v", err)
	}
	t.Logf("NIGHTLY=%d", seed)
	return seed
}

// Series returns the seeds of that many generated cases. They count from the number in NIGHTLY, and in other runs from 0.
// A number in SEEDS replaces the nightly count, so that a series can run in parts, or one seed alone.
func Series(t testing.TB, quick, long, nightly int) []uint64 {
	t.Helper()

	seeds := make([]uint64, Count(t, quick, long, nightly))
	first := Seed(t, 0)
	for k := range seeds {
		seeds[k] = first + uint64(k)
	}
	return seeds
}

// Count is Pick for the length of a series. A number in SEEDS replaces the nightly one.
func Count(t testing.TB, quick, long, nightly int) int {
	t.Helper()

	text := os.Getenv("SEEDS")
	if text == "" || !IsNightly() {
		return Pick(quick, long, nightly)
	}

	count, err := strconv.Atoi(text)
	if err != nil || count < 1 {
		t.Fatalf("SEEDS is %q, but must be a number of cases, such as 50", text)
	}
	return count
}

// Sample returns the first n cases of a table for the quick tests. The long ones also get every second of the rest, and the
// nightly ones all.
func Sample[T any](n int, cases []T) []T {
	long := slices.Clone(cases[:n])
	for k := n + 1; k < len(cases); k += 2 {
		long = append(long, cases[k])
	}

	return Pick(cases[:n], long, cases)
}
