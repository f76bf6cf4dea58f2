package whatif

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file limits the work for an answer, spreads it over the CPUs, and says what the limits have left out.

// Parallel runs the pieces 0 to n-1 of some work, several at a time. Each piece returns a function that takes its result.
// These are called one by one and in order, until one returns false. So the results do not depend on the number of CPUs.
type Parallel func(n int, piece func(i int) (take func() (more bool)))

// run runs one piece at a time if p is nil.
func (p Parallel) run(n int, piece func(i int) func() bool) {
	if p != nil {
		p(n, piece)
		return
	}
	for i := 0; i < n && piece(i)(); i++ {
	}
}

// all runs some tasks, and returns the error of the first one that fails.
func (p Parallel) all(tasks ...func() error) (first error) {
	p.run(len(tasks), func(i int) func() bool {
		err := tasks[i]()
		return func() bool { first = err; return err == nil }
	})
	return first
}

// The limits are in the unit of totem.Ring.Work.
const (
	// mostReforming limits the work of one simulation while its ring has lost the token. Each node then sends joins to all others
	// many times a second, so a minute of a large ring can cost more than an hour of a whole one.
	mostReforming = 25_000_000

	// mostWhole limits the work for a run over all of a record of which only a sample was simulated.
	mostWhole = 80_000_000
)

// budget returns the budget of one simulation with some runs. It cannot end the simulation before the token is lost.
func budget(runs int, checkpoint func() error) *model.Budget {
	return &model.Budget{Limit: mostReforming * uint64(max(1, runs/DefaultRuns)), OnlyBroken: true, Rest: func() bool { return checkpoint() == nil }}
}

// Unfinished is the result of Input.Cure if a limit has shortened the search, and it has found nothing.
var Unfinished = new(incident.Mitigation)

// searchShortened is the note for that result.
const searchShortened = "the search for a setting was shortened to limit the CPU time, so it may have missed one that helps"

// cutShort reports whether a simulation of the setting has ended early, because the token was lost.
func (s *Setting) cutShort() bool { return s.expectedCutShort || s.Ring != nil && s.Ring.cutShort }

// sampled reports whether the simulation of the setting has left out a part of the record that could have cost the token.
func (s *Setting) sampled() bool { return s.Ring != nil && s.Ring.covered < s.Ring.disturbed }

// completeSample simulates all of the record once if a sample has shown no weak point, unless that is too much work.
func (j *judge) completeSample(s *Setting) error {
	if len(s.Weak) > 0 || !s.sampled() || s.Ring.workForAll > mostWhole {
		return nil
	}

	whole, err := j.record.replayOf(&s.cluster.Cluster, 1, s.Ring.disturbed)
	if err != nil {
		return err
	}
	whole.WorstGap = max(whole.WorstGap, s.Ring.WorstGap)
	s.Ring = whole
	s.Weak = j.weakPoints(s)

	return nil
}

// noteLimits says which limits have made the figures of a setting less precise.
func (r *Report) noteLimits(s *Setting) {
	if s.sampled() {
		r.noteLimit(s.Ring.coverage())
	}
	if s.cutShort() {
		r.noteLimit("the simulation ended early to limit the CPU time, after the token had timed out; its rates are rough")
	}
}

// noteLimit says once what a limit has left out.
func (r *Report) noteLimit(text string) {
	if !slices.Contains(r.Limited, text) {
		r.Limited, r.Notes = append(r.Limited, text), append(r.Notes, text)
	}
}

// coverage says how much of the record was simulated.
func (r *Ring) coverage() string {
	return fmt.Sprintf("to limit the CPU time, the simulation covered only %s of the %s with lost or late packets", format.Round(r.covered), format.Round(r.disturbed))
}

// withholdGood rules out a good answer that rests on a sample of the record.
func (r *Report) withholdGood() {
	if r.Answer == Good && slices.ContainsFunc(r.asked(), func(s Setting) bool { return s.sampled() }) {
		r.Answer, r.Text = Unknown, "no weak point was found, but only a part of the trace was simulated"
		r.Next = append(r.Next, "a shorter trace is simulated completely")
	}
}
