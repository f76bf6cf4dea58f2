package checker

import (
	"math/rand/v2"
	"slices"
)

// Stages lets the tests run the stages of a Step one by one.
type Stages struct {
	prev, next State
	facts      *facts
}

// Read runs the first stage.
func Read(prev State, in Input) Stages {
	f, next := read(&prev.readerState, &in)

	return Stages{prev: prev, next: State{readerState: next}, facts: f}
}

// Facts returns a pointer to the facts.
func (s Stages) Facts() any { return s.facts }

// Rules returns each rule, bound to the facts.
func (s Stages) Rules() []func() []Finding {
	var bound []func() []Finding
	for _, r := range rules {
		bound = append(bound, func() []Finding { return r(s.facts) })
	}
	return bound
}

// Conclude runs the other stages, with the rules in a random order.
func (s Stages) Conclude(rng *rand.Rand) (State, Report) {
	shuffled := slices.Clone(rules)
	rng.Shuffle(len(shuffled), func(a, b int) { shuffled[a], shuffled[b] = shuffled[b], shuffled[a] })

	report := conclude(s.facts, shuffled, &s.prev, &s.next)
	return s.next, report
}
