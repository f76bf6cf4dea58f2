package preflight

import (
	"errors"
	"math"
	"net/url"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/input"
)

// Kind is a row in the table of questions.
type Kind struct {
	// Name is the subcommand of preflight.
	Name string

	// Summary is its line in the help.
	Summary string

	// Example has arguments for the help.
	Example string

	// Heading names it on the page.
	Heading string

	// StopsNodes means that guests may go down.
	StopsNodes bool

	// Migration means that it is about a load on the network. All other kinds take something out of service.
	Migration bool

	// Offers returns the usual questions about a cluster, and whether any question of this kind applies to it.
	Offers func(*checker.Report) (offers []Offer, applies bool)

	parts []part

	// incomplete is the error about an address that has only some of the parts.
	incomplete string
}

// Offer is a question with a label.
type Offer struct {
	Label    string
	Question Question
}

// part is a field of a Question. Exactly one of text, list and flag points to it.
type part struct {
	// key names it in the address of the page.
	key string

	// word stands for it in the usage of the command. A flag has none, and takes no argument.
	word string

	optional bool

	// isLink means that the text is the number of a link, which people also write as link1.
	isLink bool

	text func(*Question) *string
	list func(*Question) *[]string
	flag func(*Question) *bool
}

// flagValue is the value of a flag in an address.
const flagValue = "stop"

// get returns the values of the part, or none if it is not set.
func (p part) get(q Question) []string {
	switch {
	case p.list != nil:
		return *p.list(&q)
	case p.flag != nil && *p.flag(&q):
		return []string{flagValue}
	case p.text != nil && *p.text(&q) != "":
		return []string{*p.text(&q)}
	}

	return nil
}

// set sets the part, and returns the values that it has not used.
func (p part) set(q *Question, values []string) (rest []string) {
	switch {
	case p.flag != nil:
		*p.flag(q) = true
	case len(values) == 0:
	case p.list != nil:
		*p.list(q) = values
	default:
		*p.text(q) = values[0]
		if p.isLink {
			*p.text(q) = input.LinkNumber(values[0])
		}
		return values[1:]
	}

	return nil
}

// Usage returns the subcommand with its arguments, such as "link N [NODE]".
func (k Kind) Usage() string {
	var usage strings.Builder
	usage.WriteString(k.Name)
	for _, p := range k.parts {
		switch {
		case p.flag != nil:
		case p.list != nil && p.optional:
			usage.WriteString(" [" + p.word + "...]")
		case p.list != nil:
			usage.WriteString(" " + p.word + "...")
		case p.optional:
			usage.WriteString(" [" + p.word + "]")
		default:
			usage.WriteString(" " + p.word)
		}
	}

	return usage.String()
}

// Arity returns the least and the greatest number of arguments. The latter is math.MaxInt if there is no limit.
func (k Kind) Arity() (least, most int) {
	for _, p := range k.parts {
		switch {
		case p.flag != nil:
		case p.list != nil && p.optional:
			return least, math.MaxInt
		case p.list != nil:
			return least + 1, math.MaxInt
		case p.optional:
			most++
		default:
			least++
			most++
		}
	}

	return least, most
}

// FromArguments returns the question in the arguments of the subcommand.
func (k Kind) FromArguments(args []string) (q Question) {
	for _, p := range k.parts {
		args = p.set(&q, args)
	}

	return q
}

// has reports whether any part of this kind is set.
func (k Kind) has(q Question) bool {
	return slices.ContainsFunc(k.parts, func(p part) bool { return len(p.get(q)) > 0 })
}

// KindOf returns the kind of a question, or the zero Kind for the zero Question.
func KindOf(q Question) Kind {
	for _, k := range Kinds() {
		if k.has(q) {
			return k
		}
	}

	return Kind{}
}

// Command returns the line for a shell that asks a question.
func Command(q Question) string {
	k := KindOf(q)

	var line strings.Builder
	line.WriteString("quorumwatch preflight " + k.Name)
	for _, p := range k.parts {
		if p.flag != nil {
			continue
		}
		for _, value := range p.get(q) {
			line.WriteString(" " + input.ShellWord(value))
		}
	}

	return line.String()
}

var errSeveral = errors.New("this URL contains several questions; ask one at a time")

// FromQuery reads a question from the query of a URL. It returns the zero Question if there is none.
func FromQuery(form url.Values) (q Question, err error) {
	var asked []Kind
	for _, k := range Kinds() {
		for _, p := range k.parts {
			if form.Has(p.key) && len(p.set(&q, form[p.key])) > 0 {
				return Question{}, errSeveral
			}
		}
		if k.has(q) {
			asked = append(asked, k)
		}
	}

	missing := func(p part) bool { return !p.optional && len(p.get(q)) == 0 }

	switch {
	case len(asked) > 1:
		return Question{}, errSeveral
	case len(asked) == 1 && slices.ContainsFunc(asked[0].parts, missing):
		return Question{}, errors.New(asked[0].incomplete)
	}

	return q, nil
}

// Query is the reverse of FromQuery.
func Query(q Question) url.Values {
	form := url.Values{}
	for _, p := range KindOf(q).parts {
		if values := p.get(q); len(values) > 0 {
			form[p.key] = values
		}
	}

	return form
}

// QuestionIncludes reports whether a question names all that another one names.
func QuestionIncludes(q, other Question) bool {
	form := Query(q)
	for key, values := range Query(other) {
		if slices.ContainsFunc(values, func(v string) bool { return !slices.Contains(form[key], v) }) {
			return false
		}
	}

	return true
}
