package agree

import (
	"fmt"
	"time"
)

// Rule is one rule of the oracle.
type Rule string

// The rules. The comment of the package explains them.
const (
	True             Rule = "true"
	QuietAfterRepair Rule = "no alarm after the repair"
	NoEarlyAllClear  Rule = "no early all-clear"
	TakenBack        Rule = "taken back"
	Steady           Rule = "steady"
	OneFigure        Rule = "one figure"
	OneAnswer        Rule = "one answer"
)

// Rules returns all rules.
func Rules() []Rule {
	return []Rule{True, QuietAfterRepair, NoEarlyAllClear, TakenBack, Steady, OneFigure, OneAnswer}
}

// Count is how often a rule has applied, and how often it was broken. A view counts once for each second and node.
type Count struct {
	Checked int `json:"checked"`
	Broken  int `json:"broken,omitempty"`
}

// Counts has a Count for each rule that has applied.
type Counts map[Rule]Count

// Add adds the counts of another run.
func (c Counts) Add(other Counts) {
	for rule, n := range other {
		c[rule] = Count{c[rule].Checked + n.Checked, c[rule].Broken + n.Broken}
	}
}

// Breach is the beginning of a time in which a rule was broken in one way.
type Breach struct {
	Rule Rule
	At   time.Duration
	Text string
}

func (b Breach) String() string { return fmt.Sprintf("%.1f s: %s: %s", b.At.Seconds(), b.Rule, b.Text) }

// Result is what the oracle has found.
type Result struct {
	Counts   Counts
	Breaches []Breach
}

// repeatsWithin is how long the same flaw counts as one Breach after it was last seen.
const repeatsWithin = 5 * time.Second

// check counts that a rule has applied to a node. The flaw is empty if it has held.
func (o *Oracle) check(rule Rule, at time.Duration, node uint32, flaw string) {
	count := o.result.Counts[rule]
	if count.Checked++; flaw != "" {
		count.Broken++

		key := Breach{Rule: rule, Text: flaw}
		if last, seen := o.lastSeen[key]; !seen || (at-last).Abs() > repeatsWithin {
			o.result.Breaches = append(o.result.Breaches, Breach{rule, at, o.cluster.Node(node).Name + " " + flaw})
		}
		o.lastSeen[key] = at
	}
	o.result.Counts[rule] = count
}
