package text

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// Summary writes the answer of check on one screen: the verdict, what was measured, the limits that do not pass, and
// the next step. Its last line is more, which says where the rest is. WhatIf writes all of it.
func Summary(w io.Writer, r *whatif.Report, columns int, more string) error {
	if r.Check == nil { // Corosync refuses the file.
		return WhatIf(w, r, columns, false)
	}

	s := &summary{Report: r, screen: screen{columns: columns}}

	s.text(vital, strings.ToUpper(r.Answer.String()), s.verdict())
	s.text(usual, "question", checkQuestion)
	s.basis()
	s.line("")
	s.limits()
	s.comparison()

	// The table of paths is shown whole or not at all, and only after everything else has its room.
	paths := &answerWriter{Report: r, Writer: Writer{Columns: columns}}
	paths.pathTable()
	s.table(minor, &paths.Writer)
	table := s.parts[len(s.parts)-1]

	s.line("")
	s.next()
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

// limitTexts say in plain words what it means that a limit does not pass.
var limitTexts = map[string]string{
	whatif.LimitPause:  "this host stalls",
	whatif.LimitMTU:    "full-size packets do not pass",
	whatif.LimitOneWay: "one direction loses packets",
	whatif.LimitLoss:   "lost or late packets put the token at risk",
	whatif.LimitDelay:  "the round trip is long for Corosync",
	whatif.LimitLinks:  "the links do not stand in for each other",
	whatif.LimitVotes:  "a single failure puts the quorum at risk",
	whatif.LimitFence:  "a failure would stop the cluster for a long time",
	whatif.LimitConfig: "the configuration has serious weak points",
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

// needsRepair reports whether a present fault is the main thing to change.
func (s *summary) needsRepair() bool {
	return s.Answer == whatif.Change && s.firstStep().Repair
}

// verdict returns the answer without the figures that the limits repeat.
func (s *summary) verdict() string {
	switch text := limitTexts[s.Check.Decisive]; {
	case s.needsRepair():
		return s.firstStep().Text
	case text == "":
		return s.Text
	case s.Answer == whatif.Bad:
		return text + ", and that needs a repair"
	default:
		return text
	}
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

	long := answerWriter{Report: s.Report}
	for _, fact := range long.clusterFacts(s.withoutFaults(s.State, s.Check.StateWithoutFaults)) {
		s.text(usual, fact.label, fact.text)
	}
	if s.Check.Where != "" {
		s.text(usual, "margin", long.margin())
	}
	if now := s.Last().Tolerance; now != nil {
		text := now.LossText() + " loss on the last link"
		if better := s.Recommendation.Tolerance; better != nil {
			text += "; " + better.LossText() + " with the timers of 'quorumwatch advise'"
		}
		s.optional(minor, "tolerance", text)
	}
}

// withoutFaults returns the short form of a text, which leaves out the present faults, if the verdict has named them.
func (s *summary) withoutFaults(text, short string) string {
	if s.needsRepair() && short != "" {
		return short
	}
	return text
}

// limits adds the limits that fail or warn, and names the others.
func (s *summary) limits() {
	weights := map[whatif.Status]weight{whatif.Fail: vital, whatif.Warn: usual}

	for _, status := range []whatif.Status{whatif.Fail, whatif.Warn} {
		for _, l := range s.limitsWith(status) {
			s.text(weights[status], labelOf(status), l.Title()+": "+s.withoutFaults(l.Text, l.WithoutFaults))
			if l.Cure != "" && l.Name != whatif.LimitConfig { // The findings follow.
				s.optional(weights[status], "", "fix: "+l.Cure)
			}
		}
	}

	label := "findings"
	serious, _ := (&answerWriter{Report: s.Report}).findings()
	for _, text := range serious {
		s.optional(usual, label, text)
		label = ""
	}

	for _, status := range []whatif.Status{whatif.NotKnown, whatif.Pass} {
		var names []string
		for _, l := range s.limitsWith(status) {
			names = append(names, l.Title())
		}
		if len(names) > 0 {
			s.text(usual, labelOf(status), strings.Join(names, ", "))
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
		case name == "token", subject == "worst token delay":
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

// next adds the next steps. A command is not wrapped, so that it can be copied.
func (s *summary) next() {
	if len(s.Next) == 0 {
		return
	}

	switch first := s.firstStep(); {
	case s.needsRepair():
		s.text(major, "NEXT", "repair that, and check again")
	case first.Command != "":
		s.text(major, "NEXT", first.Text+":")
		s.line(strings.Repeat(" ", labels) + first.Command)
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
