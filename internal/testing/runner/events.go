package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// event is one line of go test -json: see go doc test2json.
type event struct {
	Action, Package, Test, Output, Key string
	Elapsed                            float64
}

// testName is a test or subtest of a package.
type testName struct{ pkg, name string }

func (t testName) String() string { return t.name + " of " + strings.TrimPrefix(t.pkg, module+"/") }

// top returns the test to which a subtest belongs.
func (t testName) top() testName {
	name, _, _ := strings.Cut(t.name, "/")
	return testName{t.pkg, name}
}

// reader follows the events of one go test.
type reader struct {
	tally
	out        io.Writer
	informs    bool                  // as in a stage
	ofSubtests map[testName]float64  // the sum of their seconds
	running    map[testName]string   // the output so far
	failures   map[testName][]string // the output of failed subtests, by their running test
	faulty     map[string]bool       // packages with a failed test
}

// readEvents counts the results of one go test, and prints the output of its failed tests.
func readEvents(events io.Reader, out io.Writer, informs bool) tally {
	r := reader{
		skipped: map[string][]testName{}, passedIn: map[testName]int{},
		out:        out,
		informs:    informs,
		ofSubtests: map[testName]float64{},
		running:    map[testName]string{},
		failures:   map[testName][]string{},
		faulty:     map[string]bool{},
	}

	lines := bufio.NewReader(events)
	for {
		line, err := lines.ReadBytes('\n')

		var e event
		if json.Unmarshal(line, &e) != nil {
			e = event{Action: "output", Output: string(line)}
		}
		if e.Test == "" {
			r.packageEvent(e)
		} else {
			r.testEvent(e)
		}

		if err != nil {
			return r.tally
		}
	}
}

func (r *reader) packageEvent(e event) {
	switch e.Action {
	case "output", "build-output":
		if strings.HasSuffix(e.Output, "\t(cached)\n") {
			r.timed = slices.DeleteFunc(r.timed, func(t timedTest) bool { return t.pkg == e.Package })
		}
		if e.Output != "PASS\n" && !strings.Contains(e.Output, "[no test files]") {
			fmt.Fprint(r.out, e.Output)
		}

	case "fail":
		for test := range r.running {
			if test.pkg == e.Package { // a timeout or a crash has ended it
				fmt.Fprint(r.out, r.running[test])
				r.failed++
				r.faulty[e.Package] = true
			}
		}
		if !r.faulty[e.Package] { // it does not build, or fails outside its tests
			r.failed++
		}
	}
}

func (r *reader) testEvent(e event) {
	test := testName{e.Package, e.Test}

	switch e.Action {
	case "output":
		r.running[test] += e.Output
		return
	case "attr":
		if e.Key == tier.Partial {
			r.partial = append(r.partial, test.top())
		}
		return
	case "pass":
		r.passed++
		r.passedIn[test.top()]++
		r.addTime(test, e.Elapsed)
	case "skip":
		reason := skipReason(r.running[test])
		r.skipped[reason] = append(r.skipped[reason], test)
		if reason != tier.NightlyNote && reason != tier.FullNote {
			r.partial = append(r.partial, test.top())
		}
	case "fail":
		r.fail(test)
		r.addTime(test, e.Elapsed)
	default:
		return
	}
	delete(r.running, test)
}

// addTime notes how long a test took. Its own time lacks that of its parallel subtests.
func (r *reader) addTime(test testName, seconds float64) {
	seconds = max(seconds, r.ofSubtests[test])
	delete(r.ofSubtests, test)

	if test == test.top() {
		r.timed = append(r.timed, timedTest{test, seconds})
	} else {
		r.ofSubtests[testName{test.pkg, path.Dir(test.name)}] += seconds
	}
}

// fail prints the output of a failed test. Subtests count when their test has ended.
func (r *reader) fail(test testName) {
	fmt.Fprint(r.out, r.running[test])
	r.faulty[test.pkg] = true

	top := test.top()
	r.failures[top] = append(r.failures[top], r.running[test])
	if test != top {
		return
	}

	switch output := strings.Join(r.failures[top], ""); {
	case r.informs && !crashed(output) && !strings.Contains(output, tier.FalseNote):
		r.newCases = append(r.newCases, top.String()+" fails")
	case stallMayExplain(output):
		r.disturbed = append(r.disturbed, top)
	default:
		r.failed += len(r.failures[top])
	}
	delete(r.failures, top)
}

// stallMayExplain reports whether the output of a failed test leaves its result in doubt. No stall excuses a race or a panic.
func stallMayExplain(output string) bool {
	return strings.Contains(output, tier.StallNote) && !crashed(output)
}

func crashed(output string) bool {
	return strings.Contains(output, "DATA RACE") || strings.Contains(output, "panic: ")
}

// skipReason returns the text of t.Skip from a test's output, "    file_test.go:12: text", or that of a script, "> [!lab] skip 'text'".
func skipReason(output string) string {
	text := "no reason given"
	for line := range strings.Lines(output) {
		if _, after, ok := strings.Cut(line, "_test.go:"); ok {
			_, text, _ = strings.Cut(strings.TrimSpace(after), ": ")
		} else if _, after, ok := strings.Cut(line, "] skip '"); ok {
			text = strings.TrimSpace(strings.TrimSuffix(after, "'\n"))
		}
	}
	return text
}
