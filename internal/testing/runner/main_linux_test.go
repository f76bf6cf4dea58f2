package main

import (
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestRunAll runs go test on tests that stop their own process for a moment.
func TestRunAll(t *testing.T) {
	tier.Long(t)

	for _, c := range []struct {
		tests    string
		failed   int
		repeated int
		prints   string
	}{
		{"TestGood", 0, 0, "skipped: needs a cluster (TestGood/skipped)\n1 passed, 0 failed"},
		{"TestDisturbedOnce", 0, 1, "TestDisturbedOnce ran twice"},
		{"TestGood|TestDisturbedOnce", 0, 1, "::warning title=Repeated test::TestDisturbedOnce of"},
		{"TestAlwaysWrong", 1, 1, "the gap is too long"},
		{"TestNotMarked", 1, 0, "the database is locked"},
		{"TestPanicsOnce", 1, 0, "no such node"},
		{"TestDisturbedOnce|TestEndsTheProcess", 1, 1, "last words"},
		{"TestRenamed", 1, 0, "no test has run"},
		{"(", 1, 0, "invalid regexp"},
	} {
		t.Run(c.tests, func(t *testing.T) {
			t.Setenv("CASES_STATE", t.TempDir())
			t.Setenv("GITHUB_ACTIONS", "true")

			var out strings.Builder
			cases := stage{flags: []string{"-count=1", "-run", c.tests}, packages: []string{"./testdata/cases"}}
			total := runAll(plan{{cases}}, &out)
			printed := out.String() + total.String()

			if total.failed != c.failed || len(total.disturbed) != c.repeated || !strings.Contains(printed, c.prints) {
				t.Errorf("want %d failed, %d repeated and %q, got:\n%s", c.failed, c.repeated, c.prints, printed)
			}
		})
	}
}

// TestNewSeeds: a new seed that fails is a warning, unless an agent was wrong about quorum or has crashed.
func TestNewSeeds(t *testing.T) {
	tier.Long(t)
	t.Setenv("CASES_STATE", t.TempDir())

	for test, failed := range map[string]int{"TestWrongOnNewSeed": 0, "TestLiesOnNewSeed": 1, "TestPanicsOnce": 1} {
		s := newSeeds(tree{packages: []pkg{{path: "./testdata/cases", seeded: []string{test}}}}, 17)
		total := runAll(plan{{s}}, io.Discard)

		if warns := strings.Contains(total.String(), "cases fails with NEW_SEED=17"); total.failed != failed || warns != (failed == 0) {
			t.Errorf("%s:\n%v", test, total)
		}
	}
}

// TestSlowest: a test counts with its parallel subtests, and not at all if its result was cached.
func TestSlowest(t *testing.T) {
	total := readEvents(strings.NewReader(`{"Action":"pass","Package":"a","Test":"TestOwn","Elapsed":3}
{"Action":"pass","Package":"a","Test":"TestParallel/all/one","Elapsed":2}
{"Action":"pass","Package":"a","Test":"TestParallel/all/two","Elapsed":2}
{"Action":"pass","Package":"a","Test":"TestParallel/all"}
{"Action":"pass","Package":"a","Test":"TestParallel"}
{"Action":"pass","Package":"b","Test":"TestCached","Elapsed":9}
{"Action":"output","Package":"b","Output":"ok  \tb\t(cached)\n"}`), io.Discard, false)

	if got, want := total.slowest()[1:], []string{"    4.0 s  TestParallel of a", "    3.0 s  TestOwn of a"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestStallMayExplain(t *testing.T) {
	for output, want := range map[string]bool{
		"the gap is too long\n" + tier.StallNote: true,
		"the gap is too long":                    false,
		"WARNING: DATA RACE\n" + tier.StallNote:  false,
	} {
		if got := stallMayExplain(output); got != want {
			t.Errorf("%q: %v, want %v", output, got, want)
		}
	}
}

// TestRemainder: make long gets each test that make test has skipped or shortened, and no other.
func TestRemainder(t *testing.T) {
	tier.Long(t)
	t.Setenv("NIGHTLY", "")

	quick := stage{flags: flags("-short -run TestTier"), packages: []string{"./testdata/cases"}}
	left := remainderOf(runAll(plan{{quick}}, io.Discard))

	got := left.selection(slices.Collect(maps.Keys(left.Tests)))
	if want := "-run=^(TestTierLong|TestTierLongCase|TestTierLongerSeries)$"; got != want || left.Passed != 2 {
		t.Errorf("got %s after %d finished tests, want %s after 2", got, left.Passed, want)
	}
}
