package metrics

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
)

// TestDocumented checks the table of metrics in docs/prometheus.md; -update rewrites it.
func TestDocumented(t *testing.T) {
	const file, begin, end = "../../../docs/prometheus.md", "<!-- metrics -->\n", "<!-- end -->\n"
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, found := strings.Cut(string(text), begin)
	_, after, ended := strings.Cut(rest, end)
	if !found || !ended {
		t.Fatalf("%s: no table between %q and %q", file, begin, end)
	}
	table := "| metric | meaning |\n|---|---|\n" + strings.Join(rows(t), "")
	golden.Check(t, file, before+begin+table+end+after)
}

var described = regexp.MustCompile(`^\t\w+ += (\w+)\("(\w+)", "(.*?)"((?:, "\w+")*)\)$`)

// asMeaning makes a cell of a metric's help. The page says once that unknown values have no series.
var asMeaning = strings.NewReplacer("|", `\|`, "; absent if unknown.", ".")

// rows returns a row of the table for each metric that names.go describes.
func rows(t *testing.T) []string {
	text, err := os.ReadFile("names.go")
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for line := range strings.Lines(string(text)) {
		if !strings.Contains(line, " = ") {
			continue
		}
		m := described.FindStringSubmatch(strings.TrimSuffix(line, "\n"))
		if m == nil {
			t.Fatalf("names.go: not a description: %s", line)
		}
		name, labels := "quorumwatch_"+m[2], m[4]
		switch m[1] {
		case "pathDesc":
			name, labels = "quorumwatch_path_"+m[2], `, "peer", "link"`+labels
		case "haDesc":
			name = "ha_cluster_corosync_" + m[2]
		}
		if labels != "" {
			name += "{" + strings.NewReplacer(`"`, "", " ", "").Replace(strings.TrimPrefix(labels, ", ")) + "}"
		}
		out = append(out, fmt.Sprintf("| `%s` | %s |\n", name, asMeaning.Replace(m[3])))
	}
	slices.Sort(out)
	return out
}
