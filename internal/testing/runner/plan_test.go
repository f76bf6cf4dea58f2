package main

import (
	"slices"
	"strings"
	"testing"
)

const labPackage = module + "/corosync/lab"

var smallTree = tree{packages: []pkg{
	{path: "plain", seeded: []string{"TestSeries"}},
	{path: "pure", pure: true},
	{path: "real", imports: []string{labPackage}},
	{path: "calibrated", pure: true, imports: []string{labPackage}},
	{path: labPackage},
	{path: agent},
	{path: compat},
	{path: battery, imports: []string{labPackage}},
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

	for name, p := range map[string]plan{"test": testPlan(smallTree), "long": longPlan(smallTree, everywhere), "night": nightPlan(smallTree, 1), "full": fullPlan(smallTree, 1)} {
		runs, labLanes := map[string]int{}, map[int]bool{}
		for k, lane := range p {
			for _, s := range lane {
				for _, path := range s.packages {
					if s.name != "race" && !s.informs {
						runs[path]++
					}
					if slices.Contains(smallTree.where(usesLab), path) {
						labLanes[k] = true
					}
				}
			}
		}

		for _, p := range smallTree.packages {
			if runs[p.path] != 1 && (name != "night" || !is(battery, machine)(p)) {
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
		"":                           "agents packages pure scorecard seeds seeds race fuzz daemons courses compatibility",
		"fuzz agents":                "agents fuzz",
		"-run TestCells ./probe/...": "tests",
		"agent":                      "",
	} {
		p, err := nightPlan(smallTree, 1).only(strings.Fields(part))

		var names []string
		for _, s := range slices.Concat(p...) {
			names = append(names, s.name)
		}
		if got := strings.Join(names, " "); got != want || (err != nil) != (want == "") {
			t.Errorf("PART=%q: %q, %v; want %q", part, got, err, want)
		}
	}
}

// TestPureIsCached: no plan keeps go test from using the stored result of a pure package.
func TestPureIsCached(t *testing.T) {
	left := remainder{Tests: map[string][]string{"pure": {"TestLong"}}}

	for _, s := range slices.Concat(slices.Concat(testPlan(smallTree), longPlan(smallTree, left), nightPlan(smallTree, 1))...) {
		if slices.Contains(s.packages, "pure") && slices.Contains(s.flags, "-count=1") {
			t.Errorf("%+v", s)
		}
	}
}

func TestSeededTests(t *testing.T) {
	if got, err := seededTests("testdata/cases"); err != nil || !slices.Equal(got, []string{"TestWrongOnNewSeed", "TestLiesOnNewSeed"}) {
		t.Errorf("%q, %v", got, err)
	}
}
