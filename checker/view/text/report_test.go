package text_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
)

// load reads one of the Reports in the test data of package checker.
func load(t *testing.T, file string) *checker.Report {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var r checker.Report
	if err := json.Unmarshal(b, &r); err != nil {
		t.Fatal(err)
	}
	return &r
}

func TestText(t *testing.T) {
	files, err := filepath.Glob("../../testdata/*.json")
	if err != nil || len(files) == 0 {
		t.Fatal("no reports", err)
	}
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".json")
		t.Run(name, func(t *testing.T) {
			var got bytes.Buffer
			if err := text.Text(&got, load(t, file)); err != nil {
				t.Fatal(err)
			}
			for line := range strings.Lines(got.String()) {
				if n := utf8.RuneCountInString(strings.TrimSuffix(line, "\n")); n > text.Width {
					t.Errorf("%d columns: %s", n, line)
				}
			}
			golden.Check(t, filepath.Join("testdata", name+".txt"), got.String())
		})
	}
}

// TestJSON checks that a Report survives decoding and encoding unchanged.
func TestJSON(t *testing.T) {
	var got bytes.Buffer
	if err := text.JSON(&got, load(t, "../../testdata/cut.json")); err != nil {
		t.Fatal(err)
	}
	want, err := os.ReadFile("../../testdata/cut.json")
	if err != nil || !bytes.Equal(got.Bytes(), want) {
		t.Errorf("not the same: %v", err)
	}
}

// TestEmpty checks that an empty Report causes no panic and is shown as unknown.
func TestEmpty(t *testing.T) {
	var b bytes.Buffer
	if err := text.Text(&b, &checker.Report{}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"TIMEOUTS  unknown", "QUORUM    unknown", "no findings"} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("%q is not in\n%s", want, b.String())
		}
	}
}

// TestWide checks that long names and 32 nodes do not exceed the width.
func TestWide(t *testing.T) {
	r := checker.Report{}
	for i := range 32 {
		ref := checker.NodeRef{ID: uint32(i + 1), Name: strings.Repeat("long-name-", 4) + string(rune('a'+i))}
		r.Cluster.Nodes = append(r.Cluster.Nodes, checker.Node{NodeRef: ref, Addresses: []string{"fd00::1", "fd00::2", "fd00::3"}})
		for l := range 3 {
			r.Paths = append(r.Paths, checker.Path{Peer: ref, Link: l})
			r.Mesh = append(r.Mesh, checker.MeshRow{From: ref, To: checker.NodeRef{ID: 1}, Link: l})
		}
		r.Findings = append(r.Findings, checker.Finding{Code: "x", Title: format.TextOf(strings.Repeat("word ", 60)), Severity: checker.Critical, Key: ref.Name})
	}
	r.Cluster.Links = make([]checker.Link, 3)
	var b bytes.Buffer
	if err := text.Text(&b, &r); err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(b.String()) {
		if n := utf8.RuneCountInString(strings.TrimSuffix(line, "\n")); n > text.Width {
			t.Errorf("%d columns: %s", n, line)
		}
	}
}

type broken struct{}

func (broken) Write([]byte) (int, error) { return 0, errors.New("disk full") }

func TestWriteError(t *testing.T) {
	if text.Text(broken{}, &checker.Report{}) == nil || text.JSON(broken{}, &checker.Report{}) == nil {
		t.Error("an error of the writer was lost")
	}
}

// TestControlCharacters checks that names and messages cannot send control characters to a terminal.
func TestControlCharacters(t *testing.T) {
	r := &checker.Report{
		Node: checker.NodeRef{Name: "a1\x1b]0;owned\a"}, Cluster: checker.Cluster{Name: "\x1b[2J"},
		Findings: []checker.Finding{{Code: "x", Severity: checker.Warning, Title: format.TextOf("API error: \u009b31m\u202ered"), Key: "x:y"}},
	}
	var got bytes.Buffer
	if err := text.Text(&got, r); err != nil {
		t.Fatal(err)
	}
	if strings.ContainsAny(got.String(), "\x1b\a\u009b\u202e") || !strings.Contains(got.String(), "owned") {
		t.Errorf("%q", got.String())
	}
}
