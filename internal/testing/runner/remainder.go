package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// remainderFile passes the remainder from make test to make long.
const remainderFile = "bin/remainder.json"

// remainder is what a green make test has left for make long.
type remainder struct {
	Tests  map[string][]string // The tests that it skipped or shortened, by package.
	Passed int                 // The other tests, with their subtests.
}

func remainderOf(quick tally) remainder {
	r := remainder{Tests: map[string][]string{}, Passed: quick.passed}

	for _, test := range quick.partial {
		if !slices.Contains(r.Tests[test.pkg], test.name) {
			r.Tests[test.pkg] = append(r.Tests[test.pkg], test.name)
			r.Passed -= quick.passedIn[test]
		}
	}
	return r
}

func (r remainder) has(p pkg) bool { return len(r.Tests[p.path]) > 0 }

// selection returns the flag of go test for what is left in some packages.
func (r remainder) selection(packages []string) string {
	var names []string
	for _, path := range packages {
		names = append(names, r.Tests[path]...)
	}
	return selection(names)
}

// selection returns the flag of go test for some tests. It also selects a test of the same name in another package.
func selection(names []string) string {
	return "-run=^(" + strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), "|") + ")$"
}

func (r remainder) save() error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(remainderFile), 0o755); err != nil {
		return err
	}
	return os.WriteFile(remainderFile, text, 0o644)
}

// takeRemainder reads the file and removes it, so that a later make long cannot miss a test that is new.
func takeRemainder() (r remainder, err error) {
	text, err := os.ReadFile(remainderFile)
	if errors.Is(err, fs.ErrNotExist) {
		return r, errors.New("make long runs what make test has left out: let make test pass first, or run make gate")
	}
	if err != nil {
		return r, err
	}

	if err := json.Unmarshal(text, &r); err != nil {
		return r, fmt.Errorf("%s: %w: run make test again", remainderFile, err)
	}
	return r, os.Remove(remainderFile)
}
