package view

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// lowMargin is the margin that gets a warning mark.
const lowMargin = 0.5

// Margins returns the lowest margin of the last ten seconds, minute and ten minutes, or nothing if they are unknown.
func Margins(r *checker.Report) []Statement {
	m := &r.Margin
	if !m.Known {
		return nil
	}

	figure := func(when string, margin float64) Statement {
		return Statement{Mark: MarkOfMargin(margin), When: when, Text: format.Margin(margin)}
	}

	return []Statement{figure("10 s", m.Now), figure("1 min", m.Minute), figure("10 min", m.TenMin)}
}

// MarkOfMargin grades a margin.
func MarkOfMargin(margin float64) Mark {
	switch {
	case margin <= 0:
		return Critical
	case margin <= lowMargin:
		return Warning
	}

	return Fine
}
