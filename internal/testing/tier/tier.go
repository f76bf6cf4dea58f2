// Package tier lets a test say in which kinds of run it takes part, so that the Makefile names no test.
//
//	make test     go test -short   the quick tests
//	make long     go test          those with Long, and those of which make test ran only a part
//	make nightly  NIGHTLY=on       all, also those with Nightly, and more cases of each series
//
// A number in place of "on" makes a measurement of the nightly tests: every series counts from that seed, and every table
// is played whole.
package tier

import (
	"os"
	"reflect"
	"testing"
)

// NightlyNote is the reason with which Nightly skips a test.
const NightlyNote = "runs with make nightly"

// Partial is the key of the attribute that marks a quick test for which make long has more cases.
const Partial = "partial"

// Long keeps a test out of the quick ones. It is for a test that waits, or computes for up to five seconds.
func Long(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("runs with make long")
	}
}

// Nightly leaves a test to the night.
func Nightly(t testing.TB) {
	t.Helper()
	if !IsNightly() {
		t.Skip(NightlyNote)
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

// IsQuick reports whether only the quick tests run. The test then runs again with make long.
func IsQuick(t testing.TB) bool {
	if testing.Short() {
		t.Attr(Partial, "true")
	}
	return testing.Short()
}

// IsNightly reports whether the nightly tests run.
func IsNightly() bool { return os.Getenv("NIGHTLY") != "" }

// Pick returns the value for this run, such as the number of generated cases. If quick and long differ, make long
// runs the test again.
func Pick[T any](t testing.TB, quick, long, night T) T {
	switch {
	case IsNightly():
		return night
	case !reflect.DeepEqual(quick, long) && IsQuick(t):
		return quick
	}
	return long
}
