// Package tier lets a test say in which kinds of run it takes part, so that the Makefile names no test.
//
//	make test     go test -short   the quick tests
//	make gate     go test          also those with Long: named cases, compatibility, a few courses on real Corosync
//	make nightly  NIGHTLY=on       also those with Nightly, and more cases of each series
//
// A number in place of "on" makes a measurement of the nightly tests: every series counts from that seed, and every table
// is played whole.
package tier

import (
	"os"
	"testing"
)

// Long keeps a test out of the quick ones. It is for a test that waits, or computes for up to five seconds.
func Long(t testing.TB) {
	t.Helper()
	if IsQuick() {
		t.Skip("runs with make gate")
	}
}

// Nightly leaves a test to the night.
func Nightly(t testing.TB) {
	t.Helper()
	if !IsNightly() {
		t.Skip("runs with make nightly")
	}
}

// NoRace skips a quick test under the race detector, which makes computations ten times as slow. Use it only if a
// shorter test starts the same goroutines.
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
func Pick[T any](quick, gate, night T) T {
	switch {
	case IsNightly():
		return night
	case IsQuick():
		return quick
	}
	return gate
}
