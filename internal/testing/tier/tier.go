// Package tier lets a test say in which kinds of run it takes part, so that the Makefile names no test.
//
//	make test     go test -short   the quick tests
//	make long     go test          those with Long, and those of which make test ran only a part
//	make nightly  NIGHTLY=on       those with Nightly, and a third of each series
//	make full     NIGHTLY=full     all, also those with Full, and every series and table whole
//
// A number in NIGHTLY is "full" with every series from that seed. NEW_SEED changes only the series that ask for new seeds.
package tier

import (
	"os"
	"reflect"
	"testing"
)

// These are the reasons with which Nightly and Full skip a test.
const (
	NightlyNote = "runs with make nightly"
	FullNote    = "runs with make full"
)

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

// Full leaves a test to the run before a release, or after a change of a model. It is for a calibration, a whole machine,
// or a course that takes many minutes.
func Full(t testing.TB) {
	t.Helper()
	if !IsFull() {
		t.Skip(FullNote)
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

// IsFull reports whether all tests run, however long that takes.
func IsFull() bool { return IsNightly() && os.Getenv("NIGHTLY") != "on" }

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
