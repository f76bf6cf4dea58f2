package text

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// Summary writes the answer of check on one screen: the verdict, the things to change, the next step, and what was
// measured. Its last line is more, which says where the rest is. WhatIf writes all of it.
func Summary(w io.Writer, r *whatif.Report, columns int, more string) error {
	if r.Site != nil {
		return siteSummary(w, r, columns, more)
	}
	if r.Check == nil { // Corosync refuses the file.
		return WhatIf(w, r, columns, false)
	}

	s := &summary{Report: r, columns: columns}
	s.text(vital, r.Label(), s.verdict())
	s.todo()
	s.next()

	s.line("")
	s.optional(minor, "question", checkQuestion)
	s.basis()
	s.otherLimits()
	s.comparison()

	// The table of paths is shown whole or not at all, and only after everything else has its room.
	paths := &answerWriter{Report: r, Columns: columns}
	paths.pathTable()
	s.table(minor, &paths.Writer)
	table := s.parts[len(s.parts)-1]

	s.text(vital, "more", more)

	if s.height() > screenLines {
		table.shown = 0
	}

	_, err := s.writer().WriteTo(w)
	return err
}

// summary is a short form of an answer of check.
type summary struct {
	*whatif.Report
	screen
}

// firstStep returns the first of the next steps in parts. An answer that was read from JSON has only the sentence.
func (s *summary) firstStep() whatif.NextStep {
	switch {
	case len(s.Check.Steps) > 0:
		return s.Check.Steps[0]
	case len(s.Next) > 0:
		return whatif.NextStep{Text: s.Next[0]}
	}
	return whatif.NextStep{}
}

// verdict counts the things to change. It adds the reason of an answer that does not follow from them.
func (s *summary) verdict() string {
	list := s.Check.Improvements()
	changes, counts := list.Changes(), list.Counts()

	switch {
	case changes > 0 && s.Answer == whatif.Change:
		return counts
	case changes > 0 && s.Answer == whatif.Bad:
		return counts + "; a repair is needed, because no setting is enough"
	case len(list.Open)+len(list.Accepted) == 0:
		return s.Text
	case s.Answer == whatif.Change && len(list.Accepted) > 0:
		return counts + "; an accepted point remains a risk, so the answer is not GOOD"
	case s.Answer == whatif.Good:
		return counts + "; " + s.Text
	}

	return counts + " so far; " + s.Text
}

// basis adds what the answer is about.
func (s *summary) basis() {
	for i, reason := range s.Reasons {
		switch i {
		case 0:
			s.text(minor, "measured", reason)
		case 1: // It says that the measurement was interrupted, or what it lacks.
			s.optional(usual, "", reason)
		default:
			s.optional(minor, "", reason)
		}
	}

	if len(s.Limited) > 0 {
		s.text(major, "note", strings.Join(s.Limited, "; "))
	}

	long := answerWriter{Report: s.Report}
	for _, fact := range long.clusterFacts() {
		if fact.label == "cluster" {
			s.optional(major, fact.label, fact.text)
		} else if fact.label != "state" || !s.firstStep().Repair { // The list has the faults.
			s.optional(minor, fact.label, fact.text)
		}
	}
	if s.Check.Where != "" {
		s.optional(minor, "margin", long.margin())
	}
}

// mostTodo is how many things to change fit on the screen with their steps.
const mostTodo = 4

// todo adds the things to change, and the questions.
func (s *summary) todo() {
	most, hidden := mostTodo, 0
	if len(s.Settings) > 1 { // The comparison needs room.
		most--
	}

	for k, t := range s.Check.Todo {
		if k >= most && !t.Question {
			hidden++
			continue
		}

		s.text(vital, todoLabel(k, t), todoText(t))
		if t.Step != "" {
			s.text(vital, "", t.Step)
		}
		if t.Command != "" {
			s.line(indented(t.Command))
		}
	}

	if hidden > 0 {
		s.text(usual, "", fmt.Sprintf("and %d more to change", hidden))
	}

	var accepted []string
	for _, t := range s.Check.Accepted {
		accepted = append(accepted, t.Name+": "+t.AcceptanceText())
	}
	if len(accepted) > 0 {
		s.text(major, "accepted", strings.Join(accepted, "; "))
	}
}

// todoText returns the text of a point, and what has become of its acceptance.
func todoText(t whatif.Todo) string {
	if t.Acceptance == nil {
		return t.Text
	}

	return t.Text + "; " + t.AcceptanceText()
}

// todoLabel returns the number of a thing to change, or the mark of a question.
func todoLabel(index int, t whatif.Todo) string {
	if t.Question {
		return "  ?"
	}

	return fmt.Sprintf("%3d.", index+1)
}

// indented returns a command as a line below a text with a label. It is not wrapped, so that it can be copied.
func indented(command string) string { return strings.Repeat(" ", labels) + command }

// otherLimits names the limits that are unknown, and those that pass.
func (s *summary) otherLimits() {
	for _, status := range []whatif.Status{whatif.NotKnown, whatif.Pass} {
		var names []string
		for _, l := range s.limitsWith(status) {
			names = append(names, l.Title())
		}
		if status == whatif.Pass && s.Last().Tolerance != nil {
			names = append(names, "tolerance ("+s.Last().Tolerance.LossText()+" loss on one link)")
		}

		if len(names) > 0 {
			s.optional(usual, labelOf(status), strings.Join(names, ", "))
		}
	}
}

func (s *summary) limitsWith(status whatif.Status) []whatif.Limit {
	return slices.DeleteFunc(slices.Clone(s.Check.Limits), func(l whatif.Limit) bool { return l.Status != status })
}

// comparison adds the figures that the user's change alters. Those about the token on this network come first.
func (s *summary) comparison() {
	rows := [][]string{{"", "current", "changed"}}
	after := figuresOf(s.Last())
	subject := ""
	var others [][]string

	for i, before := range figuresOf(&s.Settings[0]) {
		name := before.name
		if before.detail {
			name = subject + ": " + name
		} else {
			subject = name
		}

		switch row := []string{name, before.text, after[i].text}; {
		case before.text == after[i].text:
		case name == tokenFigure, subject == delayFigure:
			rows = append(rows, row)
		default:
			others = append(others, row)
		}
	}

	if rows = append(rows, others...); len(rows) > 1 {
		t := &Writer{Columns: s.columns}
		t.Table(rows)
		s.table(2*vital, t) // The user has asked for it, and two of its lines are no rows.
	}
}

// next adds the next steps.
func (s *summary) next() {
	if len(s.Next) == 0 {
		return
	}

	switch first := s.firstStep(); {
	case first.Repair:
		s.text(major, "NEXT", "repair the fault, then check again")
	case first.Command != "":
		s.text(major, "NEXT", first.Text+":")
		s.line(indented(first.Command))
	default:
		s.text(major, "NEXT", first.Text)
	}

	for _, step := range s.Next[1:] {
		s.optional(minor, "", step)
	}
}

// labelOf returns the label of a limit.
func labelOf(status whatif.Status) string {
	if status == whatif.NotKnown {
		return "[ ?? ]"
	}
	return fmt.Sprintf("[%s]", strings.ToUpper(string(status)))
}
