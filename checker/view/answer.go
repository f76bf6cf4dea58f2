package view

import (
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
)

// Answer is the answer to "is my cluster safe?".
type Answer struct {
	Mark   Mark
	Title  string // a sentence or two
	Detail string // the time left to act, or what needs attention

	// These are Title and Detail in lines. They are no slices, so that Answers can be compared.
	title, steps, notes, lapses string
}

// Sentences returns Title in the parts between which a line may best be broken.
func (a Answer) Sentences() []string { return lines(a.title) }

// Steps returns the actions in Detail, each as a line. Several have numbers.
func (a Answer) Steps() []string { return lines(a.steps) }

// Notes returns the rest of Detail: a line for each note on the steps, and one for the risk.
func (a Answer) Notes() []string { return lines(a.notes) }

// Lapses returns a line for each missing protection that Title does not name, with what to do about it.
func (a Answer) Lapses() []string { return lines(a.lapses) }

func lines(text string) []string {
	return strings.FieldsFunc(text, func(c rune) bool { return c == '\n' })
}

// answer puts the headline of a report into sentences.
func answer(r *checker.Report, h Headline) Answer {
	a := Answer{Mark: markOfSafety(h.State), Title: h.Title(r), Detail: h.Detail(r)}
	a.title = strings.Join(h.TitleLines(r), "\n")
	risk := Headline{Details: h.Details}.Detail(r)

	steps, notes := checker.InstructionLines(h.Action, h.Instruction)
	a.steps = strings.Join(sentences(steps), "\n")
	a.notes = strings.Join(append(sentences(notes), risk), "\n")

	for _, l := range h.Lapses {
		a.lapses += strings.TrimSpace(SentenceAbout(r, l.Text)+" "+Sentence(l.Advice)) + "\n"
	}

	return a
}

// markOfSafety returns the mark of a state.
func markOfSafety(s checker.Safety) Mark {
	switch s {
	case checker.NotSafe:
		return Critical
	case checker.AtRisk:
		return Warning
	case checker.Recovering:
		return Recovering
	case checker.Safe:
		return Fine
	}

	return Unknown
}
