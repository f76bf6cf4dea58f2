package text

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// TestSummaryFits generates answers with texts of any length. Each fits on a screen, and has the first things to change
// with their commands, and the question.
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
		for name := range strings.FieldsSeq("one two three four five six seven eight nine") {
			r.Check.Limits = append(r.Check.Limits, whatif.Limit{Name: name, Status: statuses[random.IntN(len(statuses))], Text: text(), Cure: text()})
		}
		for k := range random.IntN(20) {
			r.Check.Todo = append(r.Check.Todo, whatif.Todo{Text: fmt.Sprint("Thing ", k, " ", text()), Step: text(), Command: fmt.Sprint("command ", k)})
		}
		r.Check.Todo = append(r.Check.Todo, whatif.Todo{Text: "One room? " + text(), Step: text(), Question: true})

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

		changes, most := len(r.Check.Todo)-1, mostTodo+1-len(r.Settings)
		want := []string{"One room?", "1 question"}
		for k := range min(changes, most) {
			want = append(want, fmt.Sprint("Thing ", k, " "), fmt.Sprint(" command ", k, "\n"))
		}
		if changes > most {
			want = append(want, fmt.Sprintf("and %d more", changes-most))
		}
		for _, words := range want {
			if !strings.Contains(out.String(), words) {
				t.Fatalf("%q is missing:\n%s", words, &out)
			}
		}
	}
}
