package config

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"gopkg.in/yaml.v3"

	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// typographicQuotes are what word processors and web pages make of quotes. To YAML they are letters.
const typographicQuotes = "“”„‟‘’‚«»"

func oddCharacter(c rune) bool { return input.OddSpace(c) || input.Invisible(c) }

// scalar returns a value without the typographic quotes and no-break spaces that surround it. A value in YAML's own quotes
// is taken as it is.
func (w *walker) scalar(n *yaml.Node, path string) string {
	if n.Style != 0 {
		return n.Value
	}

	value := strings.TrimFunc(n.Value, func(c rune) bool { return c == ' ' || oddCharacter(c) })
	first, size := utf8.DecodeRuneInString(value)
	if !strings.ContainsRune(typographicQuotes, first) {
		return value
	}

	rest := value[size:]
	last, size := utf8.DecodeLastRuneInString(rest)
	switch {
	case strings.ContainsRune(typographicQuotes+`"'`, last):
		return rest[:len(rest)-size]
	case !strings.ContainsAny(rest, typographicQuotes):
		// YAML has ended the value at a comma or a comment inside the quotes.
		w.report(n, path, problem(`write plain quotes: "..."`, "the value begins with the typographic quote %c, which YAML treats as part of the value", first))
	}

	return value
}

// oddClass has the characters of oddCharacter.
const oddClass = `(?:[^\P{Zs} ]|[\x{feff}\x{200b}\x{2060}])`

// oddLine matches a line up to an odd character that is neither in a comment nor inside a word.
var oddLine = lazyregexp.New(`(?m)^[^#\n]*?(?:\B` + oddClass + `|` + oddClass + `\B)`)

// oddProblem returns a Problem about the first line that oddLine matches, or nil.
func oddProblem(text, name string) *Problem {
	at := oddLine.FindStringIndex(text)
	if at == nil {
		return nil
	}

	c, _ := utf8.DecodeLastRuneInString(text[:at[1]])
	what, plain := "a no-break space", " "
	if input.Invisible(c) {
		what, plain = "an invisible character", ""
	}
	escaped := strings.ReplaceAll(fmt.Sprintf(" % x", string(c)), " ", `\x`)
	hint := "it comes from copying out of a web page or a document; replace all with: sed -i 's/" + escaped + "/" + plain + "/g' FILE"
	place := fmt.Sprintf("%s:%d", name, 1+strings.Count(text[:at[0]], "\n"))

	return problem(hint, "the line has %s (%U), which YAML treats as an ordinary character", what, c).at(place, "")
}
