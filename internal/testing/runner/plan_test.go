package main

import (
	"slices"
	"testing"
)

// TestPlans: each plan tests every kind of package as often as it should, and no two lanes use the laboratory.
func TestPlans(t *testing.T) {
	const tier, lab, bubble = module + "/internal/testing/tier", module + "/corosync/lab", "testing/synctest"

	tr := tree{hasCompiler: true, packages: []pkg{
		{path: "plain"},
		{path: "pure", pure: true},
		{path: "tiered", imports: []string{tier}},
		{path: "bubbled", imports: []string{tier, bubble}},
		{path: "real", imports: []string{tier, lab, bubble}},
		{path: lab},
	}}

	for name, want := range map[string]struct{ pure, others int }{
		"test": {1, 1}, "shuffled": {1, 1}, "race": {0, 1}, "test-all": {1, 2},
	} {
		runs, labLanes := map[string]int{}, map[int]bool{}
		for k, lane := range plans(tr)[name] {
			for _, r := range lane {
				for _, path := range r.packages {
					runs[path]++
				}
				if slices.Contains(r.packages, "real") || slices.Contains(r.packages, lab) {
					labLanes[k] = true
				}
			}
		}

		for _, p := range tr.packages {
			if p.pure && runs[p.path] != want.pure || !p.pure && runs[p.path] != want.others {
				t.Errorf("%s tests %s %d times", name, p.path, runs[p.path])
			}
		}
		if len(labLanes) != 1 {
			t.Errorf("%s uses the laboratory in %d lanes", name, len(labLanes))
		}
	}
}
