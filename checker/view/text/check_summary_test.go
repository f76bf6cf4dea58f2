package text

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// TestSummaryFits generates answers with texts of any length. Each fits on a screen, and names every limit that fails
// or warns.
func TestSummaryFits(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	text := func() string {
		return strings.Repeat([]string{"some words ", "a clause; ", "größer, "}[random.IntN(3)], 1+random.IntN(40))
	}

	for range 300 {
		setting := func(token format.Seconds) whatif.Setting {
			s := whatif.Setting{Name: text(), Layout: &whatif.Layout{Device: text()}}
			s.Timers.Token = token
			return s
		}
		r := &whatif.Report{
			Answer: whatif.Change, Text: text(), State: text(),
			Reasons:  []string{text(), text(), text()},
			Next:     []string{"measure: quorumwatch check", text(), text()},
			Settings: []whatif.Setting{setting(3e9), setting(5e9)}[:1+random.IntN(2)],
			Check:    &whatif.Checked{Where: text(), Paths: make([]whatif.Path, random.IntN(60))},
		}

		r.Check.Steps = []whatif.NextStep{{Text: "measure", Command: "quorumwatch check"}}

		statuses := []whatif.Status{whatif.Fail, whatif.Warn, whatif.Pass, whatif.NotKnown}[:1+random.IntN(4)]
		for _, name := range strings.Fields("one two three four five six seven eight nine") {
			r.Check.Limits = append(r.Check.Limits, whatif.Limit{Name: name, Status: statuses[random.IntN(len(statuses))], Text: text(), Cure: text()})
		}
		for range random.IntN(20) {
			r.Check.Findings = append(r.Check.Findings, finding.Finding{Severity: incident.Warning, Title: format.TextOf(text())})
		}

		var out strings.Builder
		if err := Summary(&out, r, 80, "the rest"); err != nil {
			t.Fatal(err)
		}

		lines := strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
		if len(lines) > screenLines {
			t.Fatalf("%d lines:\n%s", len(lines), &out)
		}
		for _, line := range lines {
			if width(line) > 80 {
				t.Fatalf("%d columns: %s", width(line), line)
			}
		}

		for _, l := range r.Check.Limits {
			isBad := l.Status == whatif.Fail || l.Status == whatif.Warn
			if isBad && !strings.Contains(out.String(), labelOf(l.Status)+"    "+l.Name+": ") {
				t.Fatalf("the limit %s is missing:\n%s", l.Name, &out)
			}
		}
	}
}

// TestSummaryUsesFields gives the summary texts in other words than the engine's. It follows the fields all the same.
func TestSummaryUsesFields(t *testing.T) {
	for _, c := range []struct {
		step whatif.NextStep
		want []string
	}{
		{
			whatif.NextStep{Text: "look longer", Command: "qw --for 1h", Otherwise: "wait"},
			[]string{"CHANGE    this host stalls\n", "state     long state\n", "votes: long text\n", "look longer:\n          qw --for 1h\n"},
		},
		{
			whatif.NextStep{Text: "mend n2", Repair: true},
			[]string{"CHANGE    mend n2\n", "state     short state\n", "votes: short text\n", "NEXT      repair that, and check again\n"},
		},
	} {
		r := &whatif.Report{
			Answer: whatif.Change, Text: "other words", State: "long state", Next: []string{"a sentence"},
			Settings: []whatif.Setting{{Layout: &whatif.Layout{}}},
			Check: &whatif.Checked{
				Decisive: whatif.LimitPause, Steps: []whatif.NextStep{c.step}, StateWithoutFaults: "short state",
				Limits: []whatif.Limit{{Name: "votes", Status: whatif.Warn, Text: "long text", WithoutFaults: "short text"}},
			},
		}

		var out strings.Builder
		if err := Summary(&out, r, 80, "the rest"); err != nil {
			t.Fatal(err)
		}
		for _, want := range c.want {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%q is missing:\n%s", want, &out)
			}
		}
	}
}
