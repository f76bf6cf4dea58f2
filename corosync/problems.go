package corosync

import (
	"fmt"
	"strings"
)

// Problem is an error or a warning about one place in a file. Error returns `file:line: key: reason`; the hint belongs
// on a line of its own.
type Problem struct {
	File   string
	Line   int // starts at 1; 0: the file as a whole
	Key    string
	Reason string
	Hint   string // what to do; may be empty
	Weight Weight
	Cure   string // edits that certainly remove the problem, in the form of Config.ReadEdits: "KEY=VALUE KEY=VALUE"; "" if there are none

	Proxmox bool // a warning that matters only with Proxmox VE: Corosync itself accepts the file

	// Builds says in a clause which builds of Corosync 3 do not start with the file. It is empty if all of them do.
	Builds string

	Corosync2 bool // Corosync 3 does not start because of it, but Corosync 2 does, and the file is written for that.
}

// removable makes the removal of the key the cure. That is for a key whose default is right: any other problem must not
// cost the setting that the line is there for.
func (p *Problem) removable() *Problem {
	p.Cure = p.Key + "="
	return p
}

// Weight is the importance of a problem, in ascending order.
type Weight int

// The weights.
const (
	Note    Weight = iota // without consequences for the cluster
	Serious               // the cluster does not behave as the file suggests
	Refusal               // Corosync does not start with the file
)

// Error implements error.
func (p Problem) Error() string {
	text := p.Reason
	if p.Key != "" {
		text = p.Key + ": " + text
	}
	switch {
	case p.File == "":
		return text
	case p.Line == 0:
		return p.File + ": " + text
	}
	return fmt.Sprintf("%s:%d: %s", p.File, p.Line, text)
}

// ParseError contains the reasons why Corosync would not start with a file, at least one.
type ParseError struct {
	Problems []Problem
	Config   *Config // result in spite of the errors; nil after a syntax error
}

// Error implements error: one problem per line.
func (e *ParseError) Error() string {
	lines := make([]string, len(e.Problems))
	for i, p := range e.Problems {
		lines[i] = p.Error()
	}
	return strings.Join(lines, "\n")
}

// Unwrap returns the problems for errors.As.
func (e *ParseError) Unwrap() []error {
	errs := make([]error, len(e.Problems))
	for i, p := range e.Problems {
		errs[i] = p
	}
	return errs
}

// excerpt shortens a piece of a file and makes it printable.
func excerpt(s string) string {
	const longest = 60
	if len(s) > longest {
		s = s[:longest] + "..."
	}
	return fmt.Sprintf("%q", s)
}
