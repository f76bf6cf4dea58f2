package logs

import (
	"strings"
	"unicode/utf8"
)

// layout describes how the lines of a text were broken.
type layout struct {
	width   int  // of the longest line that has a time stamp
	wrapped bool // long lines go on in the next line
	hard    bool // they are broken at the last column, as a terminal does, and not between words
}

// layoutOf finds the layout from the beginning of a text.
func layoutOf(sample string) layout {
	type joint struct{ upper, lower string }
	var (
		l      layout
		joints []joint
		upper  string // the previous line, if it has a time stamp
	)
	for raw := range strings.Lines(sample) {
		line := clean(string(withoutColours([]byte(raw))))
		if s, ok := findStamp(line); ok && (s.dated() || isDecoration(s.before)) {
			l.width = max(l.width, columns(line))
			upper = line
			continue
		}
		if upper != "" && !endsMessage(line) && indent(line) < indent(upper)+messageIndent {
			joints = append(joints, joint{upper, line})
		}
		upper = ""
	}

	var plausible, nearlyFull, full int
	for _, j := range joints {
		if l.overflows(j.upper, j.lower) {
			plausible++
		}
		if columns(j.upper) >= l.width-3 { // spaces at the end may be gone, and Corosync writes three in a row
			nearlyFull++
		}
		if columns(j.upper) == l.width {
			full++
		}
	}
	l.wrapped = plausible >= 2 && plausible*2 > len(joints)
	l.hard = l.wrapped && nearlyFull*10 >= len(joints)*9 && full*2 > len(joints)

	// A short paste may have one long line only. What follows it is its rest, unless that begins like a sentence.
	if len(joints) == 1 && full == 1 {
		rest := strings.TrimLeft(joints[0].lower, margin)
		l.hard = strings.ToLower(rest[:1]) == rest[:1] && !continuesList(rest)
		l.wrapped = l.hard
	}
	return l
}

// messageIndent is the least by which journalctl indents the further lines of a message.
const messageIndent = 16

func columns(line string) int { return utf8.RuneCountInString(line) }

func indent(line string) int {
	if line != "" && isDigit(line[0]) { // Most lines begin with their date.
		return 0
	}
	return len(line) - len(strings.TrimLeft(line, margin))
}

// overflows reports whether the first word of the lower line had no room on the upper one.
func (l layout) overflows(upper, lower string) bool {
	const slack = 4 // programs that wrap mails prefer even lines
	word, _ := cutWord(strings.TrimLeft(lower, margin))
	return columns(upper)+1+columns(word)+slack > l.width
}

// endsMessage reports whether a line cannot be the rest of the message above it.
func endsMessage(line string) bool {
	text := strings.Trim(line, margin)
	return text == "" || strings.HasPrefix(text, "-- ") || strings.HasPrefix(text, "```") ||
		sectionStart.MatchString(text) || prompt.MatchString(text)
}

// joinings returns the ways to put the lines of a message together again, the most probable first.
func (l layout) joinings(lines []string) []string {
	quote := lines[0][:indent(lines[0])]
	var asWords, atColumn, afterHyphen strings.Builder
	for i, line := range lines {
		if i > 0 {
			line = strings.TrimPrefix(line, quote)
			upper := lines[i-1]
			asWords.WriteByte(' ')
			if columns(upper) < l.width {
				atColumn.WriteByte(' ')
			}
			if !strings.HasSuffix(upper, "-") || strings.HasSuffix(upper, " -") {
				afterHyphen.WriteByte(' ')
			}
		}

		words := strings.TrimRight(line, " ")
		if i > 0 {
			words = strings.TrimLeft(words, " ")
		}
		asWords.WriteString(words)
		afterHyphen.WriteString(words)
		atColumn.WriteString(line)
	}

	if l.hard {
		return []string{atColumn.String(), asWords.String()}
	}
	return []string{afterHyphen.String(), asWords.String(), atColumn.String()}
}

// continuesList reports whether a line is the rest of a list of node ids.
func continuesList(line string) bool {
	for word := range strings.FieldsSeq(strings.TrimLeft(line, margin)) {
		if number(word) == 0 && word != "joined:" && word != "left:" {
			return false
		}
	}
	return true
}
