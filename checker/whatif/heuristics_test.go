package whatif

import (
	"slices"
	"strings"
	"testing"
)

// TestHeuristicsChooseTheWinner cuts the line between two equal sites, of which the tie breaker prefers a.
func TestHeuristicsChooseTheWinner(t *testing.T) {
	for _, test := range []struct {
		algorithm string
		failing   []uint32
		winner    string
	}{
		{"ffsplit", nil, "a"},
		{"ffsplit", []uint32{1}, "b"},
		{"ffsplit", []uint32{3}, "a"},
		{"ffsplit", []uint32{1, 3}, "a"},
		{"ffsplit", []uint32{1, 2, 3}, "b"},
		{"lms", []uint32{2}, "b"},
	} {
		c := clusterOf("a1 a2 b1 b2", 1, test.algorithm)
		c.Present = &Present{HeuristicsFail: test.failing}

		p, err := Stand(c, nil)
		if err != nil {
			t.Fatal(err)
		}

		i := slices.IndexFunc(p.Next, func(f NextFailure) bool { return f.Name == "link 0 between a and b" })
		if i < 0 {
			t.Fatalf("%+v: no failure of the line in %+v", test, p.Next)
		}

		line := p.Next[i]
		if !strings.Contains(line.Now.Text, "site "+test.winner+" will keep quorum") {
			t.Errorf("%+v: now %s", test, line.Now.Text)
		}
		if !strings.Contains(line.Healthy.Text, "site a will keep quorum") {
			t.Errorf("%+v: in the healthy cluster %s", test, line.Healthy.Text)
		}
		if named := strings.Contains(strings.Join(p.Faults, ";"), "heuristics"); named != (test.failing != nil) {
			t.Errorf("%+v: faults %q", test, p.Faults)
		}
	}
}
