package judge

import (
	"math/rand/v2"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/judge/rules"
)

// Stages lets the tests run the stages of a Step one by one.
type Stages struct {
	prev, next State
	facts      *facts.Facts
}

// Read runs the first stage.
func Read(prev State, in checker.Input) Stages {
	f, next := facts.Read(&prev.State, &in)

	return Stages{prev: prev, next: State{State: next}, facts: f}
}

// Facts returns a pointer to the facts.
func (s Stages) Facts() any { return s.facts }

// Rules returns each rule, bound to the facts.
func (s Stages) Rules() []func() []checker.Finding {
	var bound []func() []checker.Finding
	for _, r := range rules.All {
		bound = append(bound, func() []checker.Finding { return r(s.facts) })
	}
	return bound
}

// Conclude runs the other stages, with the rules in a random order.
func (s Stages) Conclude(rng *rand.Rand) (State, checker.Report) {
	shuffled := slices.Clone(rules.All)
	rng.Shuffle(len(shuffled), func(a, b int) { shuffled[a], shuffled[b] = shuffled[b], shuffled[a] })

	report := conclude(s.facts, shuffled, &s.prev, &s.next)
	return s.next, report
}
