package preflight

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// This file lays out an answer for people: the verdict, the guests that do not move, one way to go on, and the evidence.

// A Tip is a sentence, or the label of a command that can be copied.
type Tip struct{ Text, Command string }

func (t Tip) String() string {
	if t.Command == "" {
		return t.Text
	}

	return t.Text + ": " + t.Command
}

// Word returns the verdict as people read it.
func (a *Answer) Word() string { return []string{"YES", "YES, BUT", "NO", "UNKNOWN"}[a.Verdict] }

// Write prints the answer for people.
func (a *Answer) Write(w io.Writer) error {
	head := slices.Concat([]string{a.Word() + "  " + a.Headline}, a.NotMoved(), []string{a.Reason}, stepLines(a.Steps))

	var evidence []string
	if len(a.Steps) == 0 {
		for _, c := range a.Checks {
			evidence = append(evidence, fmt.Sprintf("  %-2s  %-7s  %s", c.Mark.Symbol(), c.Topic, c.Text))
		}
	}

	return WriteParagraphs(w, head, TipLines(a.Tips()), evidence)
}

// TipLines returns a line for each tip.
func TipLines(tips []Tip) (lines []string) {
	for _, t := range tips {
		lines = append(lines, t.String())
	}

	return lines
}

// WriteParagraphs writes those that have lines, without the control characters that names may contain.
func WriteParagraphs(w io.Writer, all ...[]string) error {
	var paragraphs []string
	for _, lines := range all {
		var b strings.Builder
		for _, line := range lines {
			b.WriteString(strings.TrimRight(strings.ReplaceAll(format.Plain(line), "\n", " "), " ") + "\n")
		}
		if b.Len() > 0 {
			paragraphs = append(paragraphs, b.String())
		}
	}

	_, err := io.WriteString(w, strings.Join(paragraphs, "\n"))

	return err
}

// Tips returns one way to go on, in its order. If something comes before the work, that is the way.
func (a *Answer) Tips() (tips []Tip) {
	add := func(label, command string) {
		if command != "" {
			tips = append(tips, Tip{label, command})
		}
	}

	if a.Repair != "" {
		tips = append(tips, Tip{Text: "Repair first: " + a.Repair + ". Then run this check again."})
	} else if a.First != "" {
		tips = append(tips, Tip{Text: "Do this first, then run this check again: " + a.First})
	}

	if waits := len(tips) > 0 && a.Verdict != Yes && !a.All; !waits {
		for _, c := range a.Commands {
			add(c.Label(), c.Command)
		}
		add("Next", a.Next)
		add("Afterwards", a.Afterwards)

		if len(a.MustHold) > 0 {
			tips = append(tips, Tip{Text: a.Dependence()})
		}
	} else if a.Next != "" || len(a.Commands) > 0 {
		tips = append(tips, Tip{Text: "If the work cannot wait, add --all to print the commands for it."})
	}

	if a.Page != "" {
		tips = append(tips, Tip{Text: "Incident: " + a.Page})
	}

	return tips
}

// NotMoved says what will happen to the guests that no command moves.
func (a *Answer) NotMoved() []string {
	var down, unsure []placement.Move
	for _, p := range a.Guests {
		switch m := (placement.Move{ID: p.ID, Obstacle: p.Obstacle}); {
		case slices.Contains(a.ShutDown, p.ID):
			down = append(down, m)
		case slices.Contains(a.Stays, p.ID):
			unsure = append(unsure, m)
		}
	}

	return slices.Concat(NotMoved(down, "will be shut down", a.names), NotMoved(unsure, "may not get to another node", a.names))
}

// NotMoved returns lines about guests with one fate: one for each obstacle, with their names. Scripts look for its label.
func NotMoved(moves []placement.Move, fate string, names map[string]string) (lines []string) {
	const most = 6

	var order []string
	alike := map[string][]string{}
	for _, m := range moves {
		why, who := "", m.ID
		if m.Obstacle.Reason != "" {
			why = ": " + m.Obstacle.String()
		}
		if name := names[m.ID]; name != "" {
			who += " (" + name + ")"
		}

		if alike[why] == nil {
			order = append(order, why)
		}
		alike[why] = append(alike[why], who)
	}

	unnamed := len(moves)
	for _, why := range order[:min(len(order), most)] {
		lines = append(lines, fmt.Sprintf("Not moved: %s %s%s.", format.Few(alike[why]), fate, why))
		unnamed -= len(alike[why])
	}
	if unnamed > 0 {
		lines = append(lines, fmt.Sprintf("Not moved: %d more %s.", unnamed, fate))
	}

	return lines
}
