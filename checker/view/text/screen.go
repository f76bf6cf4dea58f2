package text

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// screenLines is the height of a small terminal without the line for its prompt.
const screenLines = 23

// weight says how much a part of a screen matters. Parts give up lines in the proportion of length to weight.
type weight int

const (
	minor weight = 1 + iota
	usual
	major
	vital
)

// screen is text that is shortened until it fits on a small terminal.
type screen struct {
	columns int
	parts   []*part
}

// part is a text beside a label, or some lines as they are.
type part struct {
	label  string
	lines  []string
	isText bool

	weight weight
	least  int // It keeps at least this many lines.
	shown  int
}

// text adds a text that keeps at least its first line.
func (s *screen) text(w weight, label, text string) {
	lines := Fold(text, s.columns-labels)
	s.parts = append(s.parts, &part{label: label, lines: lines, isText: true, weight: w, least: 1, shown: len(lines)})
}

// optional adds a text that may be left out.
func (s *screen) optional(w weight, label, text string) {
	s.text(w, label, text)
	s.parts[len(s.parts)-1].least = 0
}

// line adds a line that stays as it is.
func (s *screen) line(text string) {
	s.parts = append(s.parts, &part{lines: []string{text}, least: 1, shown: 1})
}

// table adds an empty line and a table, which may lose its last rows.
func (s *screen) table(w weight, t *Writer) {
	lines := strings.Split("\n"+strings.Trim(t.b.String(), "\n"), "\n")
	s.parts = append(s.parts, &part{lines: lines, weight: w, shown: len(lines)})
}

func (s *screen) height() (lines int) {
	for _, p := range s.parts {
		lines += p.shown
	}
	return lines
}

// shorten takes one line from the part that needs it least. It returns false if no part can give one.
func (s *screen) shorten() bool {
	const tableHead = 2 // These are the empty line and the names of the columns.

	var loser *part
	for _, p := range slices.Backward(s.parts) {
		if p.shown > p.least && (loser == nil || p.shown*int(loser.weight) > loser.shown*int(p.weight)) {
			loser = p
		}
	}
	if loser == nil {
		return false
	}

	loser.shown--
	if !loser.isText && loser.shown <= tableHead {
		loser.shown = 0
	}

	return true
}

// writer returns as much of the text as fits.
func (s *screen) writer() *Writer {
	for s.height() > screenLines {
		if !s.shorten() {
			break
		}
	}

	out := &Writer{Columns: s.columns}
	for _, p := range s.parts {
		for i, line := range p.lines[:p.shown] {
			if p.isText && i == p.shown-1 && p.shown < len(p.lines) {
				line = brokenOff(line, s.columns-labels)
			}
			if p.isText {
				line = fmt.Sprintf("%-*s%s", labels, p.label, line)
				p.label = ""
			}
			out.Line("%s", line)
		}
	}

	return out
}

// brokenOff returns the last line of a shortened text. It ends after a clause if the line has one, else after a word.
func brokenOff(line string, columns int) string {
	const mark = " …"

	padded := line + " "
	if end := max(strings.LastIndex(padded, "; "), strings.LastIndex(padded, ". ")); end > 0 {
		line = line[:end]
	}

	return format.Clip(strings.TrimRight(Fold(line, columns-width(mark))[0], ",:")+mark, columns)
}
