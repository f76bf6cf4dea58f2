package feedback

import (
	"cmp"
	_ "embed"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/internal/base/lazyregexp"
)

// ownWords are the words in the product's texts. TestOwnWords writes the file from the sources.
//
//go:embed words.txt
var ownWords string

// wordPattern matches a word. A host name, an address, a path and a mail address are one word each, so that no part of
// them can pass as a figure or as an English word.
const wordPattern = `[\pL\pM\pN]+(?:[._:/@+\\-]+[\pL\pM\pN]+)*`

// privatePattern matches what is private although its words may be harmless: a URL, and the numbers of guests.
const privatePattern = `[a-z]+://\S+|\b(?:guest|vm|ct)s? \d+(?:(?:, | and )\d+)*`

var (
	wholeWord = lazyregexp.New(`^` + wordPattern + `$`)

	// figure matches a number with or without a unit, a time, a date, and the numbers in the key of an incident.
	figure = lazyregexp.New(`^(\d{1,7}(\.\d{1,3})?(ms|s|m|h|d|st|nd|rd|th)?|\d\d:\d\d(:\d\d(\.\d{1,3})?)?|\d{4}-\d\d-\d\d|\d{1,3}(-\d{1,3})?(@\d)?)$`)
)

// censor lets only figures and the product's own words pass. It replaces the names that it was told with their
// pseudonyms, and any other word with "word-1", "word-2" and so on.
type censor struct {
	own     map[string]bool
	names   map[string]string // The keys are in lower case, as are those of unknown.
	unknown map[string]string
	count   map[string]int // of the pseudonyms of each kind
	pieces  *regexp.Regexp // It is nil after a new name.
}

func newCensor() *censor {
	c := &censor{own: map[string]bool{}, names: map[string]string{}, unknown: map[string]string{}, count: map[string]int{}}
	for word := range strings.FieldsSeq(ownWords) {
		c.own[word] = true
	}
	return c
}

// The pseudonyms are like those of 'report --redact'.
const clusterName = "cluster-1"

func hostName(id uint32) string { return fmt.Sprint("host-", id) }

func (c *censor) next(kind string) string {
	c.count[kind]++
	return fmt.Sprint(kind, c.count[kind])
}

// learn notes the pseudonym of a name, unless it has one. A single character stays, because "a" is also an article.
func (c *censor) learn(name, pseudonym string) string {
	name = strings.ToLower(strings.ToValidUTF8(name, "\uFFFD"))
	if utf8.RuneCountInString(name) <= 1 {
		pseudonym = name
	}

	if name != "" && c.names[name] == "" {
		c.names[name], c.pieces = pseudonym, nil
	}
	return c.names[name]
}

// learnHost notes the name of a node, with and without its domain.
func (c *censor) learnHost(id uint32, name string) {
	c.learn(name, hostName(id))
	if short, _, _ := strings.Cut(name, "."); !figure.MatchString(short) {
		c.learn(short, hostName(id))
	}
}

// site returns the pseudonym of a site.
func (c *censor) site(name string) string {
	if known := c.names[strings.ToLower(name)]; known != "" || name == "" {
		return known
	}
	return c.learn(name, c.next("s"))
}

// text returns what may be published of a text.
func (c *censor) text(text string) string {
	if c.pieces == nil {
		var patterns []string
		longestFirst := func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) }
		for _, name := range slices.SortedFunc(maps.Keys(c.names), longestFirst) {
			if !wholeWord.MatchString(name) {
				patterns = append(patterns, regexp.QuoteMeta(name))
			}
		}

		// The last pattern takes each character that is neither part of a word nor punctuation.
		patterns = append(patterns, privatePattern, wordPattern, `[^ -~\n±–×≥≤…]`)
		c.pieces = regexp.MustCompile("(?i)" + strings.Join(patterns, "|"))
	}

	return c.pieces.ReplaceAllStringFunc(text, func(piece string) string {
		if pseudonym := c.names[strings.ToLower(piece)]; pseudonym != "" {
			return pseudonym
		}
		if kind, _, ok := strings.Cut(piece, " "); ok && c.own[strings.ToLower(kind)] { // such as "guest 100"
			return kind + " " + c.word(piece)
		}
		return c.word(piece)
	})
}

// word returns a word if it is harmless, and else its replacement.
func (c *censor) word(word string) string {
	lower := strings.ToLower(word)
	if c.harmless(lower) {
		return word
	}

	if c.unknown[lower] == "" {
		c.unknown[lower] = c.next("word-")
	}
	return c.unknown[lower]
}

func (c *censor) harmless(word string) bool {
	nodes, kind, isKey := strings.Cut(word, "/") // such as 3/host
	return c.own[word] || figure.MatchString(nodes) && (!isKey || c.own[kind])
}

// fixed returns what may be published of a text that has no names, such as a key. A node that is called "loss" must not
// change the kind of an incident.
func (c *censor) fixed(text string) string {
	words := strings.Split(text, ",")
	for k, word := range words {
		if word != "" {
			words[k] = c.word(word)
		}
	}
	return strings.Join(words, ",")
}

// value censors a JSON value, which is in the field with the given name. Times become UTC.
func (c *censor) value(field string, v any) any {
	switch v := v.(type) {
	case string:
		if t, err := time.Parse(time.RFC3339, v); err == nil {
			return t.UTC()
		}
		if slices.Contains(fixedFields, field) {
			return c.fixed(v)
		}
		return c.text(v)

	case []any:
		out := make([]any, len(v))
		for k := range v {
			out[k] = c.value(field, v[k])
		}
		return out

	case map[string]any:
		out := map[string]any{}
		for _, name := range slices.Sorted(maps.Keys(v)) {
			if !slices.Contains(guestFields, name) {
				out[c.word(name)] = c.value(name, v[name])
			}
		}
		return out
	}

	return v
}

var (
	fixedFields = []string{"key", "former_keys", "kind", "cause", "severity", "worst", "level", "stands", "state", "action", "fate"}
	guestFields = []string{"names", "restarted", "guest"}
)
