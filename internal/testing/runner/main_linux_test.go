package main

import (
	"io"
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
			t.Setenv("NIGHTLY", "")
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

// TestNamedTestsMustRun: a stage cannot pass by leaving out a test that it names.
func TestNamedTestsMustRun(t *testing.T) {
	one, other := testName{"a", "TestOne"}, testName{"b", "TestOne"}
	result := tally{passed: 1, tops: []testName{one}}

	if err := (stage{musts: []testName{one}}).checkComplete(result); err != nil {
		t.Error(err)
	}
	if err := (stage{musts: []testName{one, other}}).checkComplete(result); err == nil {
		t.Error("a test of another package has counted")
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

	if want := "-run=^(TestTierLong|TestTierLongCase|TestTierLongerSeries)$"; left.selection() != want || left.Passed != 2 {
		t.Errorf("got %s after %d finished tests, want %s after 2", left.selection(), left.Passed, want)
	}
}
