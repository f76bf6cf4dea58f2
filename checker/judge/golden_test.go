package judge_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/risk/margin"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// scenes are the Reports whose JSON is kept in checker/testdata. The tests of the views use them too.
var scenes = map[string]func(*testing.T) checker.Report{
	"healthy": func(t *testing.T) checker.Report {
		s := newScene(t, 3375*time.Millisecond, 2, "a1", "a2", "a3", "b1", "b2")
		addWindows(s)
		s.run(20 * time.Second)
		return s.last
	},
	"cut": func(t *testing.T) checker.Report {
		s := newScene(t, 3375*time.Millisecond, 1, "a1", "a2", "a3", "b1", "b2")
		addWindows(s)
		s.run(20 * time.Second)
		s.cutSite()
		s.run(4 * time.Second)
		return s.last
	},
	"split": func(t *testing.T) checker.Report {
		s := newScene(t, 3375*time.Millisecond, 1, "a1", "a2", "a3", "b1", "b2")
		addWindows(s)
		s.run(20 * time.Second)
		s.cutSite()
		s.run(9 * time.Second)
		return s.last
	},
	"fence": func(t *testing.T) checker.Report {
		s := newScene(t, 3375*time.Millisecond, 1, "a1", "a2", "a3", "b1", "b2")
		addWindows(s)
		withHA(s, proxmox.HAArmed, "a2 b1")
		s.in.Lint = []checker.Finding{{
			Code: "bond-lacp-slow", Severity: checker.Warning, Subject: "bond0", Title: format.TextOf("link 0 runs over bond bond0 with the slow LACP rate"), Advice: "set bond-lacp-rate fast",
		}}
		s.run(20 * time.Second)
		s.cutSite()
		s.run(25 * time.Second)
		return s.last
	},
	"link-down": func(t *testing.T) checker.Report {
		s := newScene(t, 3375*time.Millisecond, 2, "a1", "a2", "a3", "b1", "b2")
		addWindows(s)
		s.run(20 * time.Second)
		s.cut("b1 b2", 0)
		s.run(4 * time.Second)
		return s.last
	},
	"low-margin": func(t *testing.T) checker.Report {
		s := newScene(t, 3375*time.Millisecond, 2, "a1", "a2", "a3", "b1", "b2")
		addWindows(s)
		m := withMargin(s, 2500*time.Millisecond, 3600*time.Millisecond, margin.Window{
			LinkDowns: 31, Near: 0.4, Spells: 3, Losses: 0.25, LossShare: 0.25,
			Cause: "link-down", From: checker.NodeRef{ID: 3, Name: "a3"}, To: checker.NodeRef{ID: 4, Name: "b1"}, Link: 1,
		})
		m.Coverage = 0.95
		m.Trend = &margin.Trend{
			Before: 1 - 700.0/3375, Now: 1 - 2400.0/3375, Falling: true, GapBefore: 700 * time.Millisecond, GapNow: 2400 * time.Millisecond,
		}
		s.run(20 * time.Second)
		return s.last
	},
	"forecast": func(t *testing.T) checker.Report {
		s := newScene(t, 3375*time.Millisecond, 1, "a1", "a2", "a3", "b1", "b2")
		addWindows(s)
		s.in.Forecast = forecastScene(s.start)
		s.run(200 * time.Second)
		return s.last
	},
	"unknown": func(t *testing.T) checker.Report {
		s := newScene(t, 3375*time.Millisecond, 1, "a1", "b1")
		s.knetOff = true
		s.node("b1").noAgent = true
		s.linesTo("b1", nil)[0].noAnswer = true
		s.run(12 * time.Second)
		return s.last
	},
}

func addWindows(s *scene) {
	for _, l := range s.lines {
		l.windows = windows(1200, 0)
		l.full.Size, l.full.Sent, l.full.Received = 1472, 20, 20
	}
	s.in.Status.Software = "3.1.10"
}

// TestGolden checks the JSON form of a Report, which docs/report-schema.md documents.
func TestGolden(t *testing.T) {
	for name, make := range scenes {
		t.Run(name, func(t *testing.T) {
			r := make(t)
			var got bytes.Buffer
			enc := json.NewEncoder(&got)
			enc.SetEscapeHTML(false)
			enc.SetIndent("", "  ")
			if err := enc.Encode(r); err != nil {
				t.Fatal(err)
			}
			golden.Check(t, filepath.Join("../testdata", name+".json"), got.String())
			var back checker.Report
			if err := json.Unmarshal(got.Bytes(), &back); err != nil {
				t.Fatal(err)
			}
			var again bytes.Buffer
			enc = json.NewEncoder(&again)
			enc.SetEscapeHTML(false)
			enc.SetIndent("", "  ")
			if err := enc.Encode(back); err != nil || !bytes.Equal(again.Bytes(), got.Bytes()) {
				t.Errorf("reading the JSON back gives another Report: %v", err)
			}
		})
	}
}

// TestSchemaDocumented checks that docs/report-schema.md, or a design that it links to, has every field of a Report.
func TestSchemaDocumented(t *testing.T) {
	sections := map[string]string{}
	for _, file := range []string{"docs/report-schema.md", "checker/risk/DESIGN.md", "proxmox/placement/DESIGN.md"} {
		for text := range strings.SplitSeq(readText(t, "../../"+file), "\n## ") {
			title, body, _ := strings.Cut(text, "\n")
			sections[title] = body
		}
	}
	// These sections have the name of a JSON key.
	keys := map[string]string{"ClusterStatus": "Standing", "PersistentFault": "Line", "Assessment": "Verdict"}

	// sectionOf returns the section of a type (MarginWindow for margin.Window), or that of the type that contains it.
	sectionOf := func(ty reflect.Type, of string) string {
		pkg := path.Base(ty.PkgPath())
		for _, title := range []string{strings.ToUpper(pkg[:1]) + pkg[1:] + ty.Name(), ty.Name(), strings.TrimSuffix(ty.Name(), "Row"), keys[ty.Name()]} {
			if _, ok := sections[title]; ok && title != "" {
				return title
			}
		}
		return of
	}
	var walk func(ty reflect.Type, section, prefix string)
	seen := map[reflect.Type]bool{}
	walk = func(ty reflect.Type, section, prefix string) {
		for ty.Kind() == reflect.Pointer || ty.Kind() == reflect.Slice {
			ty = ty.Elem()
		}
		if ty.Kind() != reflect.Struct || ty.PkgPath() == "time" || ty.PkgPath() == "net/netip" || seen[ty] {
			return
		}
		seen[ty] = true
		section = sectionOf(ty, section)
		text := sections[section]
		for f := range ty.Fields() {
			if !f.IsExported() && !f.Anonymous || f.Tag.Get("json") == "-" { // It is not in the JSON.
				continue
			}

			tag, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			if tag != "" && tag != "-" && !strings.Contains(text, "`"+tag+"`") && !strings.Contains(text, "`"+tag+"[]`") {
				t.Errorf("field %s%s is not in section %s of docs/report-schema.md", prefix, tag, section)
			}
			walk(f.Type, section, prefix+tag+".")
		}
	}
	walk(reflect.TypeFor[checker.Report](), "Report", "")
}

// TestFindingsDocumented checks that the sections of docs/findings.md are the codes of the catalogue.
func TestFindingsDocumented(t *testing.T) {
	doc, err := os.ReadFile("../../docs/findings.md")
	if err != nil {
		t.Fatal(err)
	}
	declared := map[string]bool{}
	for _, e := range checker.Catalogue() {
		declared[e.Code] = true
		if strings.HasPrefix(e.Runbook(), lint.RunbookBase+"#") {
			continue // package lint has its own page
		}
		if !strings.Contains(string(doc), "\n## "+e.Code+"\n") {
			t.Errorf("docs/findings.md has no section %q", e.Code)
		}
		if want := checker.RunbookBase + "#" + e.Code; e.Runbook() != want {
			t.Errorf("runbook %s, want %s", e.Runbook(), want)
		}
	}
	for line := range strings.Lines(string(doc)) {
		if code, ok := strings.CutPrefix(strings.TrimSpace(line), "## "); ok && !declared[code] {
			t.Errorf("docs/findings.md has section %q, which is not a code of the catalogue", code)
		}
	}
}

// TestPure checks that equal arguments give equal Reports, and that Step does not change its State argument.
func TestPure(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, "a1", "a2", "a3", "b1", "b2")
	addWindows(s)
	s.run(20 * time.Second)
	s.cutSite()
	s.run(time.Second)
	in, before := s.input(), s.state
	var first []byte
	for range 3 {
		_, r := judge.Step(before, in)
		got, err := json.Marshal(r)
		if err != nil {
			t.Fatal(err)
		}
		if first == nil {
			first = got
		}
		if !bytes.Equal(got, first) {
			t.Fatal("a second Step from the same State gave another Report")
		}
	}
}

func TestSeconds(t *testing.T) {
	for _, tt := range []struct {
		d    time.Duration
		want string
	}{{0, "0"}, {15 * time.Microsecond, "0.000015"}, {3375 * time.Millisecond, "3.375"}, {time.Nanosecond, "0.000000001"}, {-time.Second, "-1"}, {time.Hour, "3600"}} {
		got, err := json.Marshal(checker.Seconds(tt.d))
		if err != nil || string(got) != tt.want {
			t.Errorf("%v: %s, %v", tt.d, got, err)
		}
		var back checker.Seconds
		if err := json.Unmarshal(got, &back); err != nil || back.Duration() != tt.d {
			t.Errorf("%s: %v, %v", got, back, err)
		}
	}
	var s checker.Seconds
	for _, bad := range []string{`"x"`, `1e300`, `true`} {
		if json.Unmarshal([]byte(bad), &s) == nil {
			t.Errorf("%s was accepted", bad)
		}
	}
}
