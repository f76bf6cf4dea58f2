package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const labPackage = module + "/corosync/lab"

var smallTree = tree{hasCompiler: true, packages: []pkg{
	{path: "plain"},
	{path: "pure", pure: true},
	{path: "real", imports: []string{labPackage}},
	{path: labPackage},
	{path: agent},
	{path: compat},
	{path: machine},
	{path: courses, imports: []string{labPackage}},
	{path: proof, imports: []string{labPackage}},
}}

// TestPlans: each kind of run tests every package once without the race detector, and has the laboratory in one lane.
func TestPlans(t *testing.T) {
	everywhere := remainder{Tests: map[string][]string{}}
	for _, p := range smallTree.packages {
		everywhere.Tests[p.path] = []string{"TestLong"}
	}

	for name, p := range map[string]plan{"test": testPlan(smallTree), "long": longPlan(smallTree, everywhere), "night": {nightParts(smallTree)}} {
		runs, labLanes := map[string]int{}, map[int]bool{}
		for k, lane := range p {
			for _, s := range lane {
				for _, path := range s.packages {
					if s.name != "race" {
						runs[path]++
					}
					if slices.Contains(smallTree.where(usesLab), path) {
						labLanes[k] = true
					}
				}
			}
		}

		for _, p := range smallTree.packages {
			if runs[p.path] != 1 {
				t.Errorf("%s tests %s %d times", name, p.path, runs[p.path])
			}
		}
		if len(labLanes) != 1 {
			t.Errorf("%s uses the laboratory in %d lanes", name, len(labLanes))
		}
	}
}

func TestPartsOfNight(t *testing.T) {
	for part, want := range map[string]string{
		"":                           "packages agents daemons courses models machine race fuzz",
		"fuzz agents":                "fuzz agents",
		"-run TestCells ./probe/...": "tests",
		"agent":                      "",
	} {
		p, err := nightPlan(smallTree, strings.Fields(part))

		var names []string
		for _, s := range slices.Concat(p...) {
			names = append(names, s.name)
		}
		if got := strings.Join(names, " "); got != want || (err != nil) != (want == "") {
			t.Errorf("PART=%q: %q, %v; want %q", part, got, err, want)
		}
	}
}

// TestRacedTestsExist tells a renamed test sooner than the gate does.
func TestRacedTestsExist(t *testing.T) {
	for folder, names := range raced {
		files, _ := filepath.Glob(filepath.Join("../../..", folder, "*_test.go")) // The pattern is valid.

		var sources []byte
		for _, file := range files {
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			sources = append(sources, source...)
		}

		for _, name := range strings.Fields(names) {
			quick := regexp.MustCompile(`(?m)^func ` + name + `\(.*\n\s*(\S+)`).FindSubmatch(sources)
			if quick == nil || slices.Contains([]string{"tier.Long(t)", "tier.Nightly(t)", "tier.NoRace(t)"}, string(quick[1])) {
				t.Errorf("%s has no quick test %s that the race detector may run", folder, name)
			}
		}
	}
}
