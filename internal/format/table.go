package format

import (
	"strings"
	"unicode/utf8"
)

// This file aligns the columns of a table in plain text.

// Table returns rows with aligned columns, which are gap blanks apart.
func Table(rows [][]string, gap int) []string {
	widths := ColumnWidths(rows)

	lines := make([]string, len(rows))
	for i, row := range rows {
		lines[i] = strings.TrimRight(Pad(row, widths, gap), " ")
	}

	return lines
}

// ColumnWidths returns the width of each column, in characters.
func ColumnWidths(rows [][]string) (widths []int) {
	for _, row := range rows {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}

	return widths
}

// Pad joins cells. It fills each up to the width of its column, and adds gap blanks.
func Pad(cells []string, widths []int, gap int) string {
	var b strings.Builder
	for i, cell := range cells {
		b.WriteString(cell)
		b.WriteString(strings.Repeat(" ", widths[i]-utf8.RuneCountInString(cell)+gap))
	}

	return b.String()
}
