package top

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/view"
)

// TestWhole checks that the first page has all its parts on the smallest terminal, in the order of the web page.
func TestWhole(t *testing.T) {
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

	for _, nodes := range []int{2, 5, 32} {
		for sites := 1; sites <= min(nodes, 4); sites++ {
			for _, device := range []bool{false, true} {
				for _, state := range checkertest.States() {
					c := checkertest.Cluster{Nodes: nodes, Sites: sites, Links: 1 + (nodes+sites)%3, Device: device}
					t.Run(fmt.Sprint(c, state), func(t *testing.T) { checkWhole(t, c.Report(at, state)) })
				}
			}
		}
	}
}

func checkWhole(t *testing.T, r *checker.Report) {
	x := screen{Report: func() *checker.Report { return r }, Caption: func(time.Time) string { return "caption" }}

	var b strings.Builder
	for _, l := range x.frame(r.At, 80, 24) {
		if width(strings.TrimRight(l.text, " ")) > 80 {
			t.Errorf("this line is too long: %s", l.text)
		}
		b.WriteString(l.text + "\n")
	}
	text := b.String()

	v := view.New(r)
	parts := []string{r.Standing.Word(), "quorum: "}
	if r.Outcome != nil {
		parts = append(parts, "~ in 51 s")
	}
	if len(v.Next) > 0 {
		parts = append(parts, "If this fails")
	}
	if len(v.Troubles) > 0 {
		parts = append(parts, v.Troubles[0].Title[:30])
	}

	rest := text
	for _, part := range append(parts, "Margin", "q quit") {
		var found bool
		if _, rest, found = strings.Cut(rest, part); !found {
			t.Fatalf("%q is missing, or out of order:\n%s", part, text)
		}
	}

	if strings.Count(text, "\n") != 24 || strings.Contains(text, "lines below") {
		t.Errorf("the page does not fit:\n%s", text)
	}
}

// TestScrolling checks that the keys reach every path, also if the first page has no room for any.
func TestScrolling(t *testing.T) {
	r := checkertest.Report(time.Now(), checkertest.Split, 5, 2)
	x := screen{Report: func() *checker.Report { return r }}

	reached := map[*checker.Path]bool{}
	for range len(r.Incidents) + len(r.Paths) {
		x.frame(r.At, 80, 24)
		x.press("d")

		visible := false
		for _, l := range x.frame(r.At, 80, 24) {
			visible = visible || strings.HasPrefix(l.text, "▸")
		}
		if !visible {
			t.Errorf("item %d is not on the screen", x.selected)
		}
		reached[x.path] = true
	}

	if len(reached) != len(r.Paths) {
		t.Errorf("reached %d of %d paths", len(reached), len(r.Paths))
	}
}

func TestOutdatedReportHasItsAge(t *testing.T) {
	r := checkertest.Report(time.Now(), checkertest.Healthy, 5, 2)
	x := screen{Report: func() *checker.Report { return r }}

	if l := x.frame(r.At.Add(42*time.Second), 80, 24)[1]; !strings.HasPrefix(l.text, "? 42 s ago: Safe.") || l.mark != view.Unknown {
		t.Errorf("%+v", l)
	}
}
