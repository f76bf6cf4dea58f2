package main

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// tally counts the results of tests and subtests.
type tally struct {
	passed, failed int
	timed          []timedTest           // ran, and are not subtests
	newCases       []string              // failed on new seeds
	passedIn       map[testName]int      // passed, by the test that they belong to
	partial        []testName            // left something out that is not for the night, and are not subtests
	skipped        map[string][]testName // by reason
	disturbed      []testName            // failed while the machine stalled
	times          []string              // a line for each stage
}

type timedTest struct {
	testName
	seconds float64
}

func (t *tally) add(other tally) {
	t.timed = append(t.timed, other.timed...)
	t.newCases = append(t.newCases, other.newCases...)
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

// checkComplete returns an error if a go test has passed without running anything.
func (t tally) checkComplete() error {
	if t.passed == 0 && len(t.skipped) == 0 {
		return errors.New("no test has run")
	}
	return nil
}

// slowest returns a line for each of the ten slowest tests, below a heading.
func (t tally) slowest() []string {
	sorted := slices.SortedFunc(slices.Values(t.timed), func(a, b timedTest) int { return cmp.Compare(b.seconds, a.seconds) })

	lines := []string{"the slowest tests:"}
	for _, test := range sorted[:min(len(sorted), 10)] {
		lines = append(lines, fmt.Sprintf("%7.1f s  %v", test.seconds, test.testName))
	}
	return lines
}

// maxNames is the number of skipped tests that are named beside their reason.
const maxNames = 4

// String returns the last lines of the output.
func (t tally) String() string {
	lines := slices.Concat(t.slowest(), t.times)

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
	for _, text := range t.newCases {
		lines = append(lines, "WARNING: "+text+": mend the fault, and make that seed a named case")
	}

	return strings.Join(append(lines, fmt.Sprintf("%d passed, %d failed", t.passed, t.failed)), "\n")
}
