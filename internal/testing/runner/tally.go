package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// tally counts the results of tests and subtests.
type tally struct {
	passed, failed int
	tops           []testName            // passed, and are not subtests
	passedIn       map[testName]int      // passed, by the test that they belong to
	partial        []testName            // left something out that is not for the night, and are not subtests
	skipped        map[string][]testName // by reason
	disturbed      []testName            // failed while the machine stalled
	times          []string              // a line for each stage
}

func (t *tally) add(other tally) {
	t.passed += other.passed
	t.failed += other.failed
	t.disturbed = append(t.disturbed, other.disturbed...)
	t.partial = append(t.partial, other.partial...)
	t.times = append(t.times, other.times...)

	if t.skipped == nil {
		t.skipped, t.passedIn = map[string][]testName{}, map[testName]int{}
	}
	maps.Copy(t.passedIn, other.passedIn)
	for reason, names := range other.skipped {
		t.skipped[reason] = append(t.skipped[reason], names...)
	}
}

// maxNames is the number of skipped tests that are named beside their reason.
const maxNames = 4

// String returns the last lines of the output.
func (t tally) String() string {
	lines := slices.Clone(t.times)

	for _, reason := range slices.Sorted(maps.Keys(t.skipped)) {
		var names []string
		for _, test := range t.skipped[reason] {
			names = append(names, test.name)
		}

		which := strings.Join(names, ", ")
		if n := len(names); n > maxNames {
			which = fmt.Sprint(n, " tests")
		}
		lines = append(lines, fmt.Sprintf("skipped: %s (%s)", reason, which))
	}
	for _, test := range t.disturbed {
		lines = append(lines, test.name+" ran twice, because it failed while the machine stalled")
	}

	return strings.Join(append(lines, fmt.Sprintf("%d passed, %d failed", t.passed, t.failed)), "\n")
}
