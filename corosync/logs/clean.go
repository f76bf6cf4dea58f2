package logs

import (
	"bytes"
	"html"
	"io"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

const escape = 0x1b

// withoutColours removes a terminal's control sequences: colours and cursor movements (CSI), titles and links (OSC).
func withoutColours(line []byte) []byte {
	if bytes.IndexByte(line, escape) < 0 {
		return line
	}

	out := make([]byte, 0, len(line))
	for {
		text, rest, found := bytes.Cut(line, []byte{escape})
		out = append(out, text...)
		if !found || len(rest) == 0 {
			return out
		}

		end := -1
		switch rest[0] {
		case '[':
			end = 1 + bytes.IndexFunc(rest[1:], func(c rune) bool { return c >= '@' && c <= '~' })
		case ']':
			end = bytes.IndexAny(rest, "\a\\")
		case '(':
			end = min(1, len(rest)-1)
		}
		line = rest[end+1:]
	}
}

// writtenColour is a colour whose escape character was written out or lost, as by cat -v, less, rsyslog or a browser.
var writtenColour = lazyregexp.New(`(\^\[|ESC|#033|\\x1[bB]|\\033|\\e|␛|\x{FFFD})?\[[0-9][0-9;:]*m`)

// typography undoes what editors and web pages do to a text.
var typography = strings.NewReplacer(
	"\u00a0", " ", "\u202f", " ", "\u2007", " ", "‘", "'", "’", "'", "“", `"`, "”", `"`, "…", "...", "–", "-", "—", "--",
)

// ordinary tells for each byte that it is printable ASCII, and neither begins an entity nor ends a colour.
var ordinary = func() (table [256]bool) {
	for c := ' '; c <= '~'; c++ {
		table[c] = c != '&' && c != 'm'
	}
	return table
}()

// clean returns a line as printable text. It keeps the spaces at the end, which tell how a line was wrapped.
func clean(line string) string {
	line = trimEnd(line[:min(len(line), maxLine)], '\r', '\n')

	plain := true
	coloured := false
	for i := range len(line) {
		switch c := line[i]; {
		case ordinary[c]:
		case c != 'm':
			plain = false
		case i > 1 && isDigit(line[i-1]) && strings.Contains(line[max(0, i-14):i], "["):
			coloured = true
		}
	}

	if coloured {
		line = writtenColour.ReplaceAllString(line, "")
	}
	if plain {
		return line
	}
	line = html.UnescapeString(strings.ToValidUTF8(line, " ")) // A space, because the no-break space of Latin-1 is invalid.
	return strings.TrimSuffix(printable(typography.Replace(line)+"."), ".")
}

// trimEnd is strings.TrimRight for two bytes. That builds a set at each call, which shows in the time for each line.
func trimEnd(s string, a, b byte) string {
	for s != "" && (s[len(s)-1] == a || s[len(s)-1] == b) {
		s = s[:len(s)-1]
	}
	return s
}

// margin are the characters with which people and their programs indent or quote lines.
const margin = " >|│"

// isDecoration reports whether the text before a time stamp is no more than a margin and the prefix of grep or cat -n.
func isDecoration(before string) bool {
	return before == "" || !strings.Contains(strings.Trim(before, margin+"[`*-"), " ")
}

// grepPrefix is "FILE:" or "FILE:LINE:", and the same with hyphens for the lines around a match.
var grepPrefix = lazyregexp.New(`^([^ :]*[A-Za-z][^ :]*?)(?:[:-][0-9]+)?[:-] ?$`)

// sourceOf returns the name of the file in the text before a time stamp, or "".
func sourceOf(before string) string {
	if before == "" {
		return ""
	}
	m := grepPrefix.FindStringSubmatch(strings.TrimLeft(before, margin))
	if m != nil && !strings.HasSuffix(m[1], "]") { // "corosync[3120]:" is a program.
		return m[1]
	}
	return ""
}

// crLines turns carriage returns into line feeds, for a text that has no others.
type crLines struct{ from io.Reader }

func (r crLines) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	for i, c := range p[:n] {
		if c == '\r' {
			p[i] = '\n'
		}
	}
	return n, err
}
