package checker

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Wording is an instruction in words. Its texts have no full stop at their end.
type Wording struct {
	// Steps are the actions, in their order.
	Steps []Step

	// Cautions hold for all steps. They begin with a capital letter.
	Cautions []string
}

// Step is one action.
type Step struct {
	// Text begins in lower case, and introduces the command if there is one.
	Text    string
	Command string

	// Help has sentences that a short view leaves out. Their commands are between backquotes.
	Help []string

	// long says that Command has IP addresses and is too long to type. Text then ends in "run".
	long bool
}

// WithoutLongCommands returns the wording for a reader who must not get IP addresses, or cannot copy a long line. It refers to
// `quorumwatch status` in place of such a command.
func (w Wording) WithoutLongCommands() Wording {
	w.Steps = slices.Clone(w.Steps)
	for k := range w.Steps {
		if s := &w.Steps[k]; s.long {
			s.Text, s.Command, s.long = s.Text+" the command that this prints", "quorumwatch status", false
		}
	}

	return w
}

// WordingOf words an instruction. Advice is the only step if the action is not known here, as that of a finding.
func WordingOf(in incident.Instruction, advice string) Wording {
	if advice == "" {
		return Wording{}
	}
	if w := InstructionWords(in).wording(); w.Steps != nil {
		return w
	}

	return step("%s", advice)
}

// step returns a wording with one action.
func step(format string, args ...any) Wording { return Wording{}.then(format, args...) }

// then adds an action.
func (w Wording) then(format string, args ...any) Wording {
	w.Steps = append(slices.Clip(w.Steps), Step{Text: fmt.Sprintf(format, args...)})

	return w
}

// last returns the last action of a wording that is being made.
func (w Wording) last() *Step { return &w.Steps[len(w.Steps)-1] }

// run gives the last action its command.
func (w Wording) run(command any) Wording {
	w.last().Command = fmt.Sprint(command)

	return w
}

// help adds to the last action, unless the text is empty.
func (w Wording) help(format string, args ...any) Wording {
	if text := fmt.Sprintf(format, args...); text != "" {
		w.last().Help = append(w.last().Help, text)
	}

	return w
}

// mind adds a caution, unless it is empty.
func (w Wording) mind(format string, args ...any) Wording {
	if text := fmt.Sprintf(format, args...); text != "" {
		w.Cautions = append(slices.Clip(w.Cautions), text)
	}

	return w
}

// Sentences returns the steps as a view shows them. Several get numbers, and one with a command ends in a colon.
func (w Wording) Sentences() []Step {
	steps := slices.Clone(w.Steps)
	for k := range steps {
		s := &steps[k]
		if s.Text = strings.TrimSuffix(format.Capital(s.Text), "."); len(steps) > 1 {
			s.Text = fmt.Sprintf("%d. %s", k+1, s.Text)
		}

		if s.Command == "" {
			s.Text += "."
		} else {
			s.Text += ":"
		}
	}

	return steps
}

// HelpText returns Help as one text, or "".
func (s Step) HelpText() string {
	if len(s.Help) == 0 {
		return ""
	}

	return strings.Join(s.Help, ". ") + "."
}

// String returns all in one line, with the commands between backquotes.
func (w Wording) String() string {
	var parts []string
	for k, s := range w.Steps {
		text := s.Text
		if len(w.Steps) > 1 {
			text = fmt.Sprintf("%d. %s", k+1, format.Capital(text))
		}
		if s.Command != "" {
			text += ": `" + s.Command + "`"
		}
		parts = append(append(parts, text), s.Help...)
	}

	return strings.Join(append(parts, w.Cautions...), ". ")
}
