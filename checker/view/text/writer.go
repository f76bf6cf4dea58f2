package text

import (
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// Writer is text that is wrapped at a number of columns where possible. All commands use it.
type Writer struct {
	Columns int
	b       strings.Builder
}

// Width is the default width of text in columns.
const Width = 100

// WriteTo writes the text without control characters.
func (s *Writer) WriteTo(w io.Writer) (int64, error) {
	n, err := io.WriteString(w, format.Plain(s.b.String()))
	return int64(n), err
}

// Line writes one line as it is.
func (s *Writer) Line(format string, args ...any) {
	s.b.WriteString(strings.TrimRight(fmt.Sprintf(format, args...), " "))
	s.b.WriteByte('\n')
}

// Wrap writes text after a label that is padded to a column. It breaks the text at blanks and indents further lines to that column. A
// label that is too long gets a line of its own.
func (s *Writer) Wrap(label string, column int, text string) {
	line := label + strings.Repeat(" ", max(0, column-width(label)))
	if width(strings.TrimRight(label, " ")) >= column && strings.TrimSpace(label) != "" {
		for i, part := range Fold(label, s.Columns-6) {
			s.Line("%s%s", [...]string{"  ", "    "}[min(i, 1)], part)
		}
		line = strings.Repeat(" ", column)
	}
	for i, part := range Fold(text, s.Columns-column) {
		if i > 0 {
			line = strings.Repeat(" ", column)
		}
		s.Line("%s%s", line, part)
	}
}

// wordOrList matches a list of commands between backticks, with the punctuation after it, or else a word.
var wordOrList = lazyregexp.New("`[^` ][^`]*; [^`]*`\\S*|\\S+")

// unbreakable yields the words of a text. Each command of a list stays whole if it fits a line, so that the lines can be pasted.
func unbreakable(text string, columns int) iter.Seq[string] {
	if !strings.Contains(text, "`") || !strings.Contains(text, "; ") {
		return strings.FieldsSeq(text)
	}

	var parts []string
	for _, match := range wordOrList.FindAllString(text, -1) {
		for command := range strings.SplitAfterSeq(match, "; ") {
			words := strings.Fields(command)
			if whole := strings.Join(words, " "); width(whole) <= columns {
				words = []string{whole}
			}
			parts = append(parts, words...)
		}
	}

	return slices.Values(parts)
}

// Fold breaks text at blanks.
func Fold(text string, columns int) []string {
	var (
		lines []string
		words []string // of the last line
		used  int      // their width, with a blank after each
	)

	for word := range unbreakable(text, columns) {
		if len(words) > 0 && used+width(word) > columns {
			lines = append(lines, strings.Join(words, " "))
			words, used = words[:0], 0
		}

		words = append(words, word)
		used += width(word) + 1
	}
	return append(lines, strings.Join(words, " "))
}

// Table writes rows with aligned columns. It wraps the last column if the table is too wide. If that leaves too little room, it writes
// the first cell of each row on its own line, followed by the other cells, each after the name of its column.
func (s *Writer) Table(rows [][]string) {
	const least = 30 // the narrowest column that text is wrapped in
	last := len(rows[0]) - 1
	wide, all := format.ColumnWidths(rows), 0
	for _, w := range wide {
		all += w + 2
	}
	begin := all - 2 - wide[last]
	if all-2 > s.Columns && s.Columns-begin < least {
		for _, row := range rows[1:] {
			if row[0] != "" {
				s.Wrap("", 0, row[0])
			}
			var words []string
			for i, cell := range row[1:] {
				if cell != "" {
					words = append(words, rows[0][i+1]+" "+cell)
				}
			}
			s.Wrap("", 2, strings.Join(words, ", "))
		}
		return
	}
	for _, row := range rows {
		line := format.Pad(row[:last], wide, 2)
		for _, part := range Fold(row[last], max(least, s.Columns-begin)) {
			s.Line("%s%s", line, part)
			line = strings.Repeat(" ", begin)
		}
	}
}

func width(s string) int { return utf8.RuneCountInString(s) }

// list writes an empty line, a title and the lines beside it.
func (s *Writer) list(title string, lines []string) {
	for i, l := range lines {
		if i == 0 {
			s.Line("")
		}
		s.Wrap(title, labels, l)
		title = ""
	}
}

// labels is the width of the first column.
const labels = 10
