package scorecard

import (
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestWilson(t *testing.T) {
	samples := append(slices.Repeat([]sample{{1, 1}}, 81), slices.Repeat([]sample{{0, 1}}, 182)...)

	if e := wilson(samples); math.Abs(e.low-0.2553) > 1e-4 || math.Abs(e.high-0.3662) > 1e-4 {
		t.Errorf("81 of 263: %+v", e)
	}
}

// TestChanceOfRise compares with the sign test: n cases that all rise do so once in 2^n.
func TestChanceOfRise(t *testing.T) {
	for _, n := range []int{1, 3, 6} {
		before := slices.Repeat([]sample{{0, 1}}, 20)
		after := append(slices.Repeat([]sample{{1, 1}}, n), before[n:]...)

		if got, want := chanceOfRise(before, after), math.Pow(0.5, float64(n)); math.Abs(got-want) > want/5 {
			t.Errorf("%d cases: %v, want %v", n, got, want)
		}
		if got := chanceOfRise(after, before); got != 1 {
			t.Errorf("a fall in %d cases: %v", n, got)
		}
	}
}

// cuts returns results of cuts, of which the first ones were paged too late.
func cuts(late int) (all []Result) {
	for k := range 20 {
		r := Result{Case: fmt.Sprint(k, " cut"), Kind: Cut, Split: 20, Paged: 17, Watched: 100}
		if k < late {
			r.Paged = 21
		}
		all = append(all, r)
	}
	return all
}

func renamed(all []Result) []Result {
	for k := range all {
		all[k].Case = "new" + all[k].Case
	}
	return all
}

// TestChanceOfHigherRate compares with Fisher's exact test: 3 of 3 after 0 of 3 come once in 20 deals.
func TestChanceOfHigherRate(t *testing.T) {
	before, after := []sample{{0, 1}, {0, 1}, {}, {0, 1}}, slices.Repeat([]sample{{1, 1}}, 3)

	if got := chanceOfHigherRate(before, after); math.Abs(got-0.05) > 0.01 || chanceOfHigherRate(after, before) != 1 {
		t.Errorf("the chance is %v", got)
	}
}

func TestReport(t *testing.T) {
	lie := cuts(0)
	lie[7].False = []string{"b1 has quorum"}

	for name, x := range map[string]struct {
		results, stored []Result
		failure         string
	}{
		"the same":        {cuts(2), cuts(2), ""},
		"nothing stored":  {cuts(12), nil, ""},
		"worse by chance": {cuts(4), cuts(2), ""},
		"better":          {cuts(0), cuts(12), ""},
		"worse":           {cuts(12), cuts(2), "paged before the split, as in the cases 2 3 4"},
		"false statement": {lie, lie, "false statement in case 7"},
		"new cases":       {renamed(cuts(4)), cuts(2), ""},
		"worse new cases": {renamed(cuts(14)), cuts(2), "paged before the split, as in the cases new0 new1"},
		"another kind":    {cuts(0), []Result{{Kind: Gaps}}, "nothing was compared"},
	} {
		failures := append(Report(io.Discard, x.results, x.stored), FalseStatements(x.results)...)
		if got := strings.Join(failures, "\n"); len(failures) > 1 || (got == "") != (x.failure == "") || !strings.Contains(got, x.failure) {
			t.Errorf("%s: %q, want %q", name, got, x.failure)
		}
	}
}

func TestAppendAndLoad(t *testing.T) {
	file := filepath.Join(t.TempDir(), "results.jsonl")

	want := cuts(1)[:3]
	for _, r := range want {
		if err := Append(file, r); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := Load(file); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v", got, err)
	}

	if err := os.WriteFile(file, []byte("{}\n{\"case\":"), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := Load(file); err == nil || !strings.Contains(err.Error(), "results.jsonl:2") {
		t.Errorf("a damaged line: %v", err)
	}
}

// TestStored fails if a change of the generator has left the stored results without their cases.
func TestStored(t *testing.T) {
	for _, set := range Sets() {
		stored, err := set.Stored()
		if err != nil {
			t.Fatal(err)
		}

		for _, c := range set.Cases(1, set.Size, nil) {
			if !slices.ContainsFunc(stored, func(r Result) bool { return r.Case == c.String() }) {
				t.Fatalf("%s lacks this case:\n%v\nPlay the cases anew with 'make scorecard STORE=1'.", set.File(), c)
			}
		}
	}
}
