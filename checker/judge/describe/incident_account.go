package describe

import (
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// An account has the parts of an incident's title: the fault, its effects, and the evidence that explains it.
type account struct {
	Fault   incident.Fault
	Effects []incident.Effect
	reason  string

	// afterReason is the number of effects that follow the reason in the title.
	afterReason int
}

// add appends an effect, unless its text is empty.
func (a *account) add(kind incident.EffectKind, text format.Text) {
	if !text.IsZero() {
		a.Effects = append(a.Effects, incident.Effect{Kind: kind, Text: text})
	}
}

func (a account) effectTexts() []format.Text {
	texts := make([]format.Text, len(a.Effects))
	for k, e := range a.Effects {
		texts[k] = e.Text
	}

	return texts
}

// title returns all parts in one sentence, which is made when somebody reads it.
func (a account) title() format.Text { return format.Textf("%s", a) }

func (a account) String() string {
	clauses := []string{a.Fault.Text.String()}
	for _, e := range a.Effects {
		clauses = append(clauses, e.Text.String())
	}
	if a.reason != "" {
		clauses = slices.Insert(clauses, len(clauses)-a.afterReason, a.reason)
	}

	return strings.Join(clauses, "; ")
}

// describe stores an account in an incident, and sets the title from it.
func describe(i *checker.Incident, a account) {
	i.Fault, i.Effects, i.Title = a.Fault, a.Effects, a.title()
}

// instruct stores the recommended action in an incident, together with its text.
func instruct(f *facts.Facts, i *checker.Incident, in incident.Instruction) {
	in = Completed(f, in)
	i.Instruction, i.Advice = in, checker.InstructionText(in)
}
