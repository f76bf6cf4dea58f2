package explain

import (
	"slices"
	"time"
)

// Told is the account of an incident.
type Told struct {
	Cause      Cause
	Confidence Confidence
	From, To   time.Time

	// Summary and Rest are its statements, and Proof the lines that an answer would quote.
	Summary, Rest []Said
	Proof         []Line
}

// Said is a statement.
type Said struct {
	Text  string
	Lines []Line
}

// Accounts returns the accounts of all incidents, in place of Explain.
func (l *Logs) Accounts() (all []Told) {
	l.settle()
	if len(l.timeless) > 0 {
		return nil
	}

	said := func(statements []statement) (out []Said) {
		for _, s := range statements {
			out = append(out, Said{s.text, asLines(slices.Clone(s.lines))})
		}
		return out
	}
	for _, f := range l.find() {
		a := l.accountOf(f)
		all = append(all, Told{f.name, f.confidence, f.from, f.over(), said(a.summary), said(slices.Concat(a.outcome, a.reasons, a.advice)), a.proof(f)})
	}
	return all
}

// Texts returns the lines that an answer can quote.
func Texts(l *Logs) (all []string) {
	for _, s := range l.allSigns() {
		all = append(all, s.Text)
	}
	return all
}
