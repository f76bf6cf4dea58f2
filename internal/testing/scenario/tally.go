package scenario

import (
	"errors"
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// A series of drills may excuse these shares.
const (
	MaxExcusedPercent = 15 // of the promises
	MaxLimitedPercent = 15 // of the sides, which owe no result after a message that stands for further rings
)

// Tally adds up a series of generated runs, of which a few may break a rule.
type Tally struct {
	Runs int

	// False counts the runs with a certain statement about quorum that was false.
	False int

	// Wrong counts the other runs that broke a rule.
	Wrong int

	Checked  Checked
	Compared Compared
}

// Add counts a run.
func (t *Tally) Add(r Result) {
	t.Runs++
	t.Checked.Add(r.Checked)

	switch {
	case slices.ContainsFunc(r.Violations, Violation.FalseAboutQuorum):
		t.False++
	case len(r.Violations) > 0:
		t.Wrong++
	}
}

// AddDrill counts a drill.
func (t *Tally) AddDrill(r DrillResult) {
	t.Add(r.Result)
	t.Compared.Add(r.Compared)
}

// Err returns an error if any run has made a false certain statement about quorum, more than mostWrong have broken another
// rule, or too many promises or results were excused.
func (t Tally) Err(mostWrong int) error {
	var errs []error
	if t.False > 0 {
		errs = append(errs, fmt.Errorf("%d of %d runs made %s, want none", t.False, t.Runs, tier.FalseNote))
	}
	if t.Wrong > mostWrong {
		errs = append(errs, fmt.Errorf("%d of %d runs broke another rule, want at most %d", t.Wrong, t.Runs, mostWrong))
	}

	excused := t.Compared.allExcused()
	if promises := excused + t.Compared.Followed; 100*excused > MaxExcusedPercent*promises {
		errs = append(errs, fmt.Errorf("%d of %d promises were excused, want at most %d %%", excused, promises, MaxExcusedPercent))
	}
	return errors.Join(append(errs, t.LimitedErr())...)
}

// LimitedErr returns an error if a series has passed because too many sides owed no result.
func (t Tally) LimitedErr() error {
	if c := t.Compared; 100*c.Limited > MaxLimitedPercent*(c.Limited+c.Results) {
		return fmt.Errorf("%d of %d sides owed no result, want at most %d %%", c.Limited, c.Limited+c.Results, MaxLimitedPercent)
	}
	return nil
}

// String returns the counts in one line. Those of the parts of a series add up.
func (t Tally) String() string {
	text := fmt.Sprintf("runs=%d false-certain=%d other-violations=%d predictions=%d guesses=%d wrong-guesses=%d",
		t.Runs, t.False, t.Wrong, t.Checked.Predictions, t.Checked.Guesses, t.Checked.WrongGuesses)
	if t.Compared.Views == 0 {
		return text
	}

	text += fmt.Sprintf(" results=%d limited-sides=%d", t.Compared.Results, t.Compared.Limited)
	text += fmt.Sprintf(" flickers=%d promises-checked=%d deadlines=%d waived=%d excused=%d",
		t.Compared.Flickers, t.Compared.Followed, t.Compared.Deadlines, t.Compared.Waived, t.Compared.allExcused())
	for excuse, count := range t.Compared.Excused {
		text += fmt.Sprintf(" excused-%v=%d", Excuse(excuse), count)
	}
	return text
}

// maxWaivedPercent is the share of the instructions that save nodes whose deadline may be 0. In the gate's drills,
// most of which have several faults, it is half.
const maxWaivedPercent = 75

// DeadlinesErr returns an error if a series with HA has passed because the agents promised too little.
func (t Tally) DeadlinesErr() error {
	c := t.Compared
	if c.Deadlines == 0 || 100*c.Waived > maxWaivedPercent*(c.Waived+c.Deadlines) {
		return fmt.Errorf("%d deadlines were tried, and %d were 0: want at most %d %% of those", c.Deadlines, c.Waived, maxWaivedPercent)
	}
	return nil
}
