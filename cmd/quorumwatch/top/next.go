package top

import (
	"fmt"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
)

// nextPage is the page with the cost of the next failures.
func (x *screen) nextPage(r *checker.Report, v *view.View) {
	switch {
	case len(v.Next) > 0:
		x.nextFailures(v.Next, all, true)
	case !r.Clustered():
		x.wrap("", "  ", "Hosts without Corosync have no quorum to lose.")
	case r.Standing == nil:
		x.wrap("", "  ", "This version of the agent does not predict the next failure.")
	default:
		x.wrap("", "  ", "The next failure can be predicted again when this node has quorum in a stable ring.")
	}
}

// nextFailures writes the first rows of the table of next failures, at most limit. With details it has the notes, and the
// cost in the healthy cluster if that is lower.
func (x *screen) nextFailures(rows []view.Next, limit int, details bool) {
	const margin = 4 // the selection and the mark

	heading := "predicted impact"
	if len(rows) > limit {
		heading += fmt.Sprintf(" (the worst %d of %d: press n)", limit, len(rows))
		rows = rows[:limit]
	}

	nameWidth := len("If this fails")
	for _, row := range rows {
		nameWidth = max(nameWidth, width(row.Name), width(row.Note)+2)
	}
	nameWidth = min(nameWidth, x.columns/4)
	textWidth := max(x.columns-margin-nameWidth-2, 10)

	x.add("", "    %s  %s", pad("If this fails", nameWidth), heading)
	for _, row := range rows {
		if !x.matches(row.Name + " " + row.Now) {
			continue
		}

		names := text.Fold(row.Name, nameWidth)
		if row.Note != "" && details {
			names = append(names, text.Fold("("+row.Note+")", nameWidth)...)
		}

		texts := text.Fold(row.Cost(), textWidth)
		if row.Healthy != "" && row.Mark != "" && details {
			texts = append(texts, text.Fold("When healthy: "+row.Healthy, textWidth)...)
		}

		at := func(lines []string, i int) string {
			if i < len(lines) {
				return lines[i]
			}
			return ""
		}

		text := fmt.Sprintf("%s %s  %s", pad(row.Mark.Sign(), 1), pad(first(names), nameWidth), first(texts))
		if x.page == next {
			x.selectable(row.Mark, "%s", text)
		} else {
			x.add(row.Mark, "  %s", text)
		}

		for i := 1; i < max(len(names), len(texts)); i++ {
			x.add(row.Mark, "    %s  %s", pad(at(names, i), nameWidth), at(texts, i))
		}
	}
}
