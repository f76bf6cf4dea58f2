package text

import (
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/view"
)

// headline writes the state of the standing, and its reason.
func (p *printer) headline() {
	if p.r.Standing == nil {
		return
	}

	h := view.NewHeadline(p.r)
	p.line("")
	p.wrap("STATE     ", h.Line())

	if text, command := h.Emergency(); text != "" {
		p.wrap("          ", text)
		p.Line("          %s", command)
	}
}

// nextFailures writes what each next failure would cost.
func (p *printer) nextFailures() {
	const column = 36

	for i, row := range view.New(p.r).Next {
		if i == 0 {
			p.line("")
			p.line("NEXT      the predicted impact of one more failure:")
		}

		text := row.Cost()
		if row.Worse {
			text += " When healthy: " + row.Healthy
		}
		p.Wrap("          "+strings.TrimSpace(row.Mark.Sign()+" "+row.Name), column, text)
	}
}
