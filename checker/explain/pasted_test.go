package explain_test

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

var (
	//go:embed testdata/pasted.yaml
	pastedAnswers []byte

	//go:embed testdata/invented.txt
	inventedCases string
)

// truth is the true answer of a case; testdata/pasted.yaml describes it.
type truth struct {
	Is          string
	Resets      map[string]string
	Says, Never string
}

// logCase is the files of one incident.
type logCase struct {
	name  string
	files map[string][]byte
	truth truth
}

// latest is later than all lines of all cases, in the zone of the captured journals.
var latest = time.Date(2026, 12, 31, 0, 0, 0, 0, time.FixedZone("", 3600))

// pastedFolders returns the files in testdata/pasted, by folder and name.
func pastedFolders(t testing.TB) map[string]map[string][]byte {
	names, err := filepath.Glob("testdata/pasted/*/*")
	if err != nil {
		t.Fatal(err)
	}

	all := map[string]map[string][]byte{}
	for _, name := range names {
		dir := filepath.Base(filepath.Dir(name))
		if all[dir] == nil {
			all[dir] = map[string][]byte{}
		}
		if all[dir][filepath.Base(name)], err = os.ReadFile(name); err != nil {
			t.Fatal(err)
		}
	}
	return all
}

func pasted(t testing.TB) (out []logCase) {
	var answers map[string]truth
	if err := yaml.Unmarshal(pastedAnswers, &answers); err != nil {
		t.Fatal(err)
	}
	folders := pastedFolders(t)
	if len(folders) != len(answers) {
		t.Fatalf("%d cases, but %d answers", len(folders), len(answers))
	}
	for _, dir := range slices.Sorted(maps.Keys(folders)) {
		out = append(out, logCase{dir, folders[dir], answers[dir]})
	}
	return out
}

func invented(t testing.TB) (out []logCase) {
	for _, text := range strings.Split(inventedCases, "\n== ")[1:] {
		head, lines, _ := strings.Cut(text, "\n")
		name, answer, _ := strings.Cut(head, " ")
		c := logCase{name: name}
		if err := yaml.Unmarshal([]byte(answer), &c.truth); err != nil {
			t.Fatal(name, err)
		}

		var log []byte
		for line := range strings.Lines(strings.TrimSpace(lines) + "\n") {
			field := strings.SplitN(line, " ", 4)
			seconds, _ := strconv.Atoi(field[0])
			at := time.Date(2026, 5, 3, 11, 0, seconds, 0, latest.Location())
			log = fmt.Appendf(log, "%s %s %s[15]: %s", at.Format(time.RFC3339), field[1], strings.TrimSuffix(field[2], ":"), field[3])
		}
		c.files = map[string][]byte{"all.log": log}
		out = append(out, c)
	}
	return out
}

// read reads files as the command does.
func read(t testing.TB, files map[string][]byte) *explain.Logs {
	l := &explain.Logs{}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if path.Ext(name) == ".yaml" {
			continue
		}
		// The command reports a damaged corosync.conf, and goes on without it.
		if content, err := l.Read(name, bytes.NewReader(files[name]), latest); err != nil && !content.Config {
			t.Fatal(name, err)
		}
	}
	return l
}

// verdict returns cause, confidence and resets in the form of truth.
func verdict(r *explain.Report) (string, map[string]string) {
	resets := map[string]string{}
	for node, reset := range r.Resets {
		resets[node] = string(reset.By)
		if reset.Likely {
			resets[node] = "likely " + resets[node]
		}
	}
	return fmt.Sprint(r.Cause, " ", r.Confidence), resets
}

// words returns all sentences of a report.
func words(r *explain.Report) string {
	texts := slices.Concat(r.Answer, r.Why, r.Unknown, r.Advice)
	for _, i := range r.Incidents[min(1, len(r.Incidents)):] {
		texts = append(texts, i.Text)
	}
	for _, e := range r.Timeline {
		texts = append(texts, e.Text)
	}
	return strings.Join(texts, "\n")
}

func TestPasted(t *testing.T) {
	for _, c := range slices.Concat(pasted(t), invented(t)) {
		t.Run(c.name, func(t *testing.T) {
			r := read(t, c.files).Explain()
			text := words(r)

			if is, resets := verdict(r); is != c.truth.Is || !maps.Equal(resets, c.truth.Resets) {
				t.Errorf("%s %v, want %s %v\n%s", is, resets, c.truth.Is, c.truth.Resets, r.Answer)
			}
			if !regexp.MustCompile("(?s)" + c.truth.Says).MatchString(text) {
				t.Errorf("does not say %q:\n%s", c.truth.Says, text)
			}
			for _, never := range []string{c.truth.Never, `\{\w+\}|not in the line|%!|\b(was|were) (was|were)\b`} {
				if found := regexp.MustCompile(never).FindString(text); found != "" {
					t.Errorf("says %q:\n%s", found, text)
				}
			}
		})
	}
}

// TestRedactAll gives the nodes of all cases awkward names. None may remain, and the answer has to stay.
func TestRedactAll(t *testing.T) {
	tier.Long(t)

	for _, c := range allCases(t) {
		want := read(t, c.files).Explain()
		hosts := []string{"oak"} // a fenced node whose log is missing
		for _, cover := range want.Covers {
			hosts = append(hosts, regexp.QuoteMeta(cover.Node))
		}
		if len(want.Obstacles) > 0 {
			continue
		}

		names := regexp.MustCompile(`(^|[^a-z0-9])(` + strings.Join(hosts, "|") + `)([^a-z0-9]|$)`)
		files := map[string][]byte{}
		for name, text := range c.files {
			files[name] = names.ReplaceAll(text, []byte("${1}${2}_Acme-x${3}"))
		}
		l := read(t, files)
		l.Redact()
		got := l.Explain()

		out, err := json.Marshal(got)
		if left := regexp.MustCompile(`(?i).{0,30}(acme|\d+\.\d+\.\d+\.\d+).{0,30}`).Find(out); err != nil || left != nil {
			t.Errorf("%s: %v, %s remains", c.name, err, left)
		}
		if got.Cause != want.Cause || got.Confidence != want.Confidence || len(got.Resets) != len(want.Resets) {
			t.Errorf("%s: %s (%s), want %s (%s)", c.name, got.Cause, got.Confidence, want.Cause, want.Confidence)
		}
	}
}
