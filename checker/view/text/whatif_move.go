package text

import (
	"fmt"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// way lists the steps of a move, and what would make it safe.
func (a *answerWriter) way() {
	way := a.Way
	if way == nil {
		return
	}

	if way.Safe {
		a.Line("\nTHE MOVE, in a safe order")
	} else {
		a.Line("\nTHE MOVE, in the least harmful order; X marks what is not safe")
	}

	for i := range way.Steps {
		a.step(i+1, &way.Steps[i])
	}
	if len(way.Accepted) > 0 {
		a.Wrap("  ", 2, "Not counted, because the first or the last layout does not survive it either: "+someOf(way.Accepted, a.all)+".")
	}

	if len(way.Remedies) > 0 {
		a.Line("\nWHAT MAKES THE MOVE SAFE, each alone")
	}
	for _, r := range way.Remedies {
		a.Wrap("  ", 2, r.Change+": "+r.Text)
	}
}

func (a *answerWriter) step(number int, s *whatif.Step) {
	const column = 15

	row := func(unsafe bool, label, text string) {
		mark := " "
		if unsafe {
			mark = "X"
		}
		a.Wrap("  "+mark+"   "+label, column, text)
	}

	a.Wrap(fmt.Sprintf("  %d.", number), 6, fmt.Sprintf("%s from %s to %s", s.Node, s.From, s.To))

	travel := s.Travel
	if len(s.MustHold) > 0 {
		travel += "; during the move you depend on: " + someOf(s.MustHold, a.all)
	}
	row(s.Blocked, "off", travel)

	layout := s.LayoutText()
	if len(s.Exposed) > 0 {
		layout += "; does not survive the failure of " + someOf(s.Exposed, a.all)
	}
	row(len(s.Exposed) > 0, "arrived", layout)
}

// someOf lists all names, or the first few.
func someOf(names []string, all bool) string {
	if all {
		return format.List(names)
	}

	return format.Few(names)
}
