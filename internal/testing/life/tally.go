package life

import "fmt"

// Result is what playing a Life has shown.
type Result struct {
	Tally

	// Violations are the breaches of rules that every life must keep.
	Violations []string

	// Differences are the faults that were not told as on fresh agents.
	Differences []string

	// Story has what was done and said in the steps that have either.
	Story []string
}

// Tally counts what lives have compared, and what they have found.
type Tally struct {
	Lives, Steps int

	// Same counts those of Faults that were told as on fresh agents.
	Faults, Same int

	// Unstable counts the other faults, for which the alert of an unstable cluster has stood.
	Unstable int

	// HeldBack counts the first messages and all-clears that had to wait, because an agent had reached its limit.
	HeldBack int

	// Alarms counts the faults that needed an all-clear, Works the pieces of planned work, and Rests the comparisons of a calm cluster.
	Alarms, Works, Rests int

	// These count the violations: of the oracle's rules, of "nothing sticks", of "the last message is true", and of silence during work.
	False, Stuck, Untrue, Loud int
}

// Add adds the counts of another life.
func (t *Tally) Add(o Tally) {
	t.Lives += o.Lives
	t.Steps += o.Steps
	t.Faults += o.Faults
	t.Same += o.Same
	t.Unstable += o.Unstable
	t.HeldBack += o.HeldBack
	t.Alarms += o.Alarms
	t.Works += o.Works
	t.Rests += o.Rests
	t.False += o.False
	t.Stuck += o.Stuck
	t.Untrue += o.Untrue
	t.Loud += o.Loud
}

// leastSame is the share of faults that must be told as on fresh agents.
const leastSame = 0.97

// Err returns an error if too many faults were told differently, or if nothing was compared.
func (t Tally) Err() error {
	if t.Faults == 0 || t.Rests == 0 || float64(t.Same) < leastSame*float64(t.Faults) {
		return fmt.Errorf("want %.0f %% of the faults told as on fresh agents: %+v", 100*leastSame, t)
	}
	return nil
}
