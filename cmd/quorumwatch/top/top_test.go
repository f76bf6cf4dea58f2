package top

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
)

// readReport reads a Report from the golden files of package checker.
func readReport(t *testing.T, name string) *checker.Report {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../../../checker/testdata", name+".json"))
	if err != nil {
		t.Fatal(err)
	}
	var r checker.Report
	if err := json.Unmarshal(text, &r); err != nil {
		t.Fatal(err)
	}
	r.At = r.At.UTC()
	return &r
}

// TestPages compares each page on the smallest terminal and on a wide one.
func TestPages(t *testing.T) {
	time.Local = time.UTC
	for name, c := range map[string]struct {
		report, keys   string
		columns, lines int
	}{
		"healthy":      {"healthy", "", 80, 24},
		"fence":        {"fence", "", 80, 24},
		"fence-wide":   {"fence", "d", 120, 40},
		"cut-selected": {"cut", "ddddd", 80, 24},
		"cut-filter":   {"cut", "/b1\r", 80, 24},
		"matrix":       {"split", "m", 80, 24},
		"paths":        {"link-down", "p", 80, 24},
		"link-down":    {"link-down", "", 80, 24},
		"log":          {"split", "ld", 80, 24},
		"history":      {"link-down", "h", 80, 24},
		"help":         {"healthy", "?", 80, 24},
	} {
		t.Run(name, func(t *testing.T) {
			r := readReport(t, c.report)
			x := screen{Report: func() *checker.Report { return r }}
			var text strings.Builder
			for _, key := range append(strings.Split(c.keys, ""), "") {
				if key != "" && x.press(key) {
					t.Fatal("quit")
				}
				lines := x.frame(r.At, c.columns, c.lines)
				if len(lines) != c.lines {
					t.Errorf("%d lines on a screen of %d", len(lines), c.lines)
				}
				text.Reset()
				for _, l := range lines {
					text.WriteString(strings.TrimRight(format.Clip(l.text, c.columns), " ") + "\n")
				}
			}
			golden.Check(t, filepath.Join("testdata", name+".txt"), text.String())
		})
	}
}

// TestKeys: keys in the filter are not commands, but arrow keys are.
func TestKeys(t *testing.T) {
	r := readReport(t, "healthy")
	resized := 0
	x := screen{Report: func() *checker.Report { return r }, Resize: func(step int) { resized += step }}
	for _, key := range []string{"/", "q", "m", "\x7f", "\r", "+", "+", "-", "\x1b[B", "\x1b[B", "\x1b[A"} {
		x.frame(r.At, 80, 24)
		if x.press(key) {
			t.Fatalf("%q quits", key)
		}
	}
	if x.filter != "q" || x.page != overview || resized != 100 {
		t.Errorf("filter %q, page %q, resized by %d", x.filter, x.page, resized)
	}
	x.press("\x1b")
	x.frame(r.At, 80, 24)
	x.press("\x1b[B")
	if x.filter != "" || x.selected != 1 || !x.press("q") {
		t.Errorf("filter %q, selected %d", x.filter, x.selected)
	}
}

// TestLines: foreign text in the title of an incident has no effect on a terminal.
func TestLines(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	stop()
	r := &checker.Report{Incidents: []checker.Incident{{Key: "1", Title: format.TextOf("b1\x1b[2J is unreachable")}}}
	var out strings.Builder
	err := Lines(ctx, Source{Report: func() *checker.Report { return r }}, &out)
	if err != nil || strings.Contains(out.String(), "\x1b") || !strings.Contains(out.String(), "is unreachable") {
		t.Errorf("%q, error %v", out.String(), err)
	}
}

func TestMatrixIsPlain(t *testing.T) {
	r := readReport(t, "healthy")
	r.Cluster.Nodes[1].Name = "a\x1b[2J"
	x := screen{Report: func() *checker.Report { return r }, page: matrix}
	for _, l := range x.frame(r.At, 80, 24) {
		if strings.Contains(l.text, "\x1b") {
			t.Errorf("control character in %q", l.text)
		}
	}
}

func TestASCIIMicroseconds(t *testing.T) {
	if got := paint([]line{{text: format.Time(200 * time.Microsecond)}}, 80, true); !strings.Contains(got, "200 us") {
		t.Errorf("got %q", got)
	}
}

func TestFilterBackspace(t *testing.T) {
	var x screen
	for _, key := range []string{"/", "\x7f", "k", "ö", "\x7f"} {
		x.press(key)
	}
	if x.filter != "k" {
		t.Errorf("filter %q, want k", x.filter)
	}
}
