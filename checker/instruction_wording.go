package checker

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// A wording is an instruction in words. Steps and notes have no full stop at their end.
type wording struct {
	// steps are the actions, in their order. They begin in lower case.
	steps []string

	// notes help with the steps, or warn. They begin with a capital letter.
	notes []string
}

// step returns a wording with one action.
func step(format string, args ...any) wording { return wording{}.then(format, args...) }

// then adds an action.
func (w wording) then(format string, args ...any) wording {
	w.steps = append(slices.Clip(w.steps), fmt.Sprintf(format, args...))

	return w
}

// note adds a note, unless it is empty.
func (w wording) note(format string, args ...any) wording {
	if text := fmt.Sprintf(format, args...); text != "" {
		w.notes = append(slices.Clip(w.notes), text)
	}

	return w
}

// closed makes the notes a part of the last action, so that they are not taken for notes on a later one.
func (w wording) closed() wording {
	last := len(w.steps) - 1

	return wording{steps: append(slices.Clone(w.steps[:last]), strings.Join(slices.Concat(w.steps[last:], w.notes), ". "))}
}

// numbered returns the steps. Several get numbers.
func (w wording) numbered() []string {
	if len(w.steps) < 2 {
		return w.steps
	}

	lines := make([]string, len(w.steps))
	for k, text := range w.steps {
		lines[k] = fmt.Sprintf("%d. %s", k+1, format.Capital(text))
	}

	return lines
}

// String returns the steps and the notes in one line.
func (w wording) String() string { return strings.Join(slices.Concat(w.numbered(), w.notes), ". ") }

// InstructionLines divides the advice of an incident or a Standing into its steps and its notes. Advice in the words of
// another release stays one step.
func InstructionLines(in incident.Instruction, advice string) (steps, notes []string) {
	if w := InstructionWords(in).wording(); w.String() == advice {
		return w.numbered(), w.notes
	}
	if advice == "" {
		return nil, nil
	}

	return []string{advice}, nil
}
