package checker

import (
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file has the one grammar for what happens to nodes. Headlines, messages and views make Statements, and lay them out.

// A Statement says what happens to some nodes, and how well that is known.
type Statement struct {
	Who   Subject
	Verb  Verb
	Hedge Hedge

	// Coming is true if it has yet to happen.
	Coming bool

	// In is the time until then, if that is known. Soon stands for a time that the reader must not take for a deadline.
	In   *Until
	Soon bool
}

// A Subject names some nodes. The zero value leaves them out of a Statement, as below the heading of a site.
type Subject struct {
	Name   string
	Plural bool
}

// SubjectOf names a few nodes, or counts many.
func SubjectOf(nodes []NodeRef) Subject { return Subject{ListNodes(nodes), len(nodes) != 1} }

// Verb is what happens in a Statement.
type Verb int

// The verbs.
const (
	KeepsQuorum Verb = iota
	LosesQuorum
	KeepsRunning
	IsFenced
)

// Hedge says how sure a Statement is.
type Hedge int

// The hedges.
const (
	Surely   Hedge = iota // observed, or certain unless something else fails or is repaired
	Probably              // predicted
	Possibly              // unknown
)

// ProbablyIf returns the hedge of what is either predicted or sure.
func ProbablyIf(predicted bool) Hedge {
	if predicted {
		return Probably
	}

	return Surely
}

// verbForms has the words of each verb. An underscore is the place of "probably".
var verbForms = [...]struct{ one, many, infinitive, perfect string }{
	KeepsQuorum:  {"_has quorum", "_have quorum", "keep quorum", "have kept quorum"},
	LosesQuorum:  {"_has no quorum", "_have no quorum", "lose quorum", "have lost quorum"},
	KeepsRunning: {"_keeps running", "_keep running", "keep running", "keep running"},
	IsFenced:     {"was _fenced", "were _fenced", "be fenced", "have been fenced"},
}

func (s Statement) String() string { return strings.TrimSpace(s.Who.Name + " " + s.predicate()) }

// Text returns the statement as a clause.
func (s Statement) Text() format.Text { return format.Textf("%s", s) }

// And returns a clause with a second statement. If that is about the same nodes, it names them once.
func (s Statement) And(next Statement) format.Text {
	if next.Who == s.Who {
		return format.Textf("%s and %s", s, next.predicate())
	}

	return format.Textf("%s, and %s", s, next)
}

func (s Statement) predicate() string {
	if s.Coming && !s.Soon && s.In != nil && s.In.Latest <= 0 {
		return Statement{Who: s.Who, Verb: s.Verb, Hedge: max(s.Hedge, Probably)}.predicate()
	}

	forms := verbForms[s.Verb]
	var adverbs string
	if s.Hedge == Probably {
		adverbs = "probably "
	}
	if s.Coming && s.Soon {
		adverbs += "soon "
	}

	switch {
	case s.Coming && s.Hedge == Possibly:
		return "may " + adverbs + forms.infinitive + s.when()
	case s.Coming:
		return "will " + adverbs + forms.infinitive + s.when()
	case s.Hedge == Possibly:
		return "may " + forms.perfect
	case s.Who.Plural:
		return strings.Replace(forms.many, "_", adverbs, 1)
	}

	return strings.Replace(forms.one, "_", adverbs, 1)
}

// when ends the predicate of what is coming.
func (s Statement) when() string {
	switch {
	case s.Soon, s.In == nil:
		return ""
	case s.In.Imminent():
		return " at any moment"
	}

	return " in " + s.In.String()
}

// Fence says that nodes whose watchdogs count down will be fenced. Beside the deadline of a step, it has no time of its own.
func Fence(who Subject, in *Until, hasDeadline bool) Statement {
	return Statement{Who: who, Verb: IsFenced, Coming: true, In: in, Soon: hasDeadline || in == nil}
}
