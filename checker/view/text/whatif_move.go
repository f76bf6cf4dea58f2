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
		a.Line("\nTHE MOVE, in the least risky order; X marks the unsafe stages")
	}

	for i := range way.Steps {
		a.step(i+1, &way.Steps[i])
	}
	if len(way.Accepted) > 0 {
		a.Wrap("  ", 2, "These failures were ignored, because the cluster would not survive them before or after the move either: "+someOf(way.Accepted, a.all)+".")
	}

	if len(way.Remedies) > 0 {
		a.Line("\nANY ONE OF THESE CHANGES MAKES THE MOVE SAFE")
	}
	for _, r := range way.Remedies {
		a.Wrap("  -", 4, r.Text)
		a.Wrap("    ", 4, "flags for plan: "+r.Change)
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

	a.Wrap(fmt.Sprintf("  %d.", number), 6, fmt.Sprintf("move %s from site %s to site %s", s.Node, s.From, s.To))

	travel := s.Travel
	if len(s.MustHold) > 0 {
		travel += "; these failures must not happen meanwhile: " + someOf(s.MustHold, a.all)
	}
	row(s.Blocked, "off", travel)

	layout := s.LayoutText() + " (nodes per site)"
	if len(s.Exposed) > 0 {
		layout += "; the cluster would not survive these failures: " + someOf(s.Exposed, a.all)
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
