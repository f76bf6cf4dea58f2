package logs

import "strings"

// withoutCutMark returns the part of a message before the place where a pager or systemctl shortened it.
func withoutCutMark(text string) (string, bool) {
	if head, ok := strings.CutSuffix(text, ">"); ok && strings.Count(text, "<") < strings.Count(text, ">") {
		return head, true
	}

	// systemctl puts its dots near the end of the line, and keeps a tenth of it after them.
	const longestTail = 24
	tail := max(0, len(text)-longestTail)
	if !strings.Contains(text[tail:], "...") {
		return text, false
	}
	if i := strings.LastIndex(text, "..."); i > 0 {
		return strings.TrimRight(text[:i], "."), true
	}
	return text, false
}

// remarkMarks begin what people write behind a line. Programs hardly use the arrows, which come first.
var remarkMarks = [...]string{" <-", " <=", " <<", " ←", "  ", " #", " //", " -- ", " ("}

// dropRemark removes a remark behind a message of the catalogue.
func (e *Event) dropRemark() {
	const arrows = 4

	marks := remarkMarks[:]
	if e.Kind != "" || DaemonOf(e.Program) == NoDaemon {
		marks = marks[:arrows]
	}

	for _, mark := range marks {
		if head, _, found := strings.Cut(e.Text, mark); found {
			if plain := New(e.At, e.Host, e.Program, strings.TrimRight(head, " ")); plain.Kind != "" {
				e.Text, e.Kind, e.Message, e.values = plain.Text, plain.Kind, plain.Message, plain.values
				return
			}
		}
	}
}

// identifyCut finds the message of which head is the beginning. It leaves the event without a Kind if messages of
// several kinds begin like that.
func (e *Event) identifyCut(head string) {
	const shortest = 12 // characters of a pattern that have to be there

	e.Kind, e.Message, e.values = "", nil, nil
	e.Cut = true

	word, _ := firstWord(head)
	var best *Message
	var bestValues []string
	most := 0
	rivals := 0 // the most that a pattern of another kind matches
	for _, at := range [...]indexKey{{e.Program, word}, {e.Program, ""}, {"", word}} {
		for _, p := range index[at] {
			values, matched := p.matchStart(head)
			switch {
			case matched > most:
				if best != nil && best.Kind != p.Kind {
					rivals = most
				}
				best, bestValues, most = p.Message, values, matched
			case best != nil && best.Kind != p.Kind:
				rivals = max(rivals, matched)
			}
		}
	}

	if most >= shortest && most > rivals {
		e.Kind, e.Message, e.values = best.Kind, best, bestValues
	}
}

// matchStart returns the values in the beginning of a message, and how many characters of the pattern it has; 0 if
// it is not the beginning of this message. Of a value that the cut goes through, only whole words are kept.
func (p *pattern) matchStart(head string) (values []string, matched int) {
	if strings.HasPrefix(p.literals[0], head) {
		return nil, len(head)
	}
	rest, ok := strings.CutPrefix(head, p.literals[0])
	if !ok || len(p.literals) == 1 {
		return nil, 0
	}

	matched = len(p.literals[0])
	for _, literal := range p.literals[1:] {
		value, after, found := strings.Cut(rest, literal)
		if found && literal != "" {
			values = append(values, value)
			matched += len(literal)
			rest = after
			continue
		}

		for n := len(literal) - 1; n > 0; n-- {
			if value, ok := strings.CutSuffix(rest, literal[:n]); ok {
				return append(values, value), matched + n
			}
		}
		if i := strings.LastIndexByte(rest, ' '); i > 0 {
			values = append(values, rest[:i])
		}
		return values, matched
	}

	if rest != "" {
		return nil, 0
	}
	return values, matched
}
