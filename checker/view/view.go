// Package view is the display model of a Report. It decides and words what people see, and the pages, the terminal and
// the report file only lay that out.
//
// A Headline says whether the cluster is safe. A View adds what happens next, and what is wrong.
// A Map has the sites and their lines, a Timeline the course of a cut, and a Matrix the state of every path.
package view

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// View is a Report prepared for people.
type View struct {
	Headline Headline
	Next     []Next    // the cost of each next failure, the worst first
	Steps    []Step    // from silence to reset
	Troubles []Trouble // in the order of repair
	Hints    []Trouble // findings that can wait and are not among the Improvements, the most useful first

	Improvements *Improvements // nil without a cluster, and while that is not safe
}

// Mark grades a statement.
type Mark string

// The marks. Each has a colour, a shape and a character.
const (
	Fine     Mark = "ok"
	Warning  Mark = "warning"
	Critical Mark = "critical"
	Unknown  Mark = "unknown"

	Recovering Mark = "recovering" // only of a Headline
)

// Sign returns the mark as a character.
func (m Mark) Sign() string {
	return map[Mark]string{Fine: "✓", Warning: "!", Critical: "✕", Unknown: "?", Recovering: "~"}[m]
}

// markOf returns the mark of a severity.
func markOf(s checker.Severity) Mark {
	switch {
	case s >= checker.Critical:
		return Critical
	case s == checker.Warning:
		return Warning
	}
	return Fine
}

// New returns the view of a report.
func New(r *checker.Report) View {
	problems, hints := problemsOf(r)
	headline := headlineOf(r, problems)

	v := View{Headline: headline, Troubles: troubles(problems), Improvements: improvementsOf(r)}
	v.Hints = v.Improvements.unlisted(troubles(byBenefit(hints)))
	for k, p := range problems {
		sameAdvice := func(other problem) bool { return other.Advice == p.Advice }
		if p.Advice != "" && !headline.says(p.Advice) && !slices.ContainsFunc(problems[:k], sameAdvice) {
			v.Troubles[k].Todo = checker.WordingOf(p.Instruction, p.Advice)
		}
	}
	if r.Clustered() {
		v.Next, v.Steps = nextFailures(r), steps(r)
	}
	return v
}

// Trouble is an incident, or a finding that belongs to none.
type Trouble struct {
	Mark     Mark
	Key      string
	Title    string
	More     []string // its consequences
	Since    time.Time
	Ended    time.Time // zero: it is open
	Advice   string
	Evidence []string
	Timeline []incident.Event
	Muted    string
	Rules    []string // the lines for a firewall that Advice quotes

	Todo    checker.Wording // Advice in steps; none if the headline or an earlier Trouble of the View has it
	Runbook string          // URL of the steps in the manual

	Quiet time.Duration // is the time since the last sign of an open incident whose fault has ended; 0 while it lasts
}

func troubles(problems []problem) (all []Trouble) {
	all = slices.Grow(all, len(problems))
	for _, p := range problems {
		all = append(all, trouble(p))
	}
	return all
}

// trouble puts a problem into sentences.
func trouble(p problem) Trouble {
	t := Trouble{
		Mark:   markOf(p.Severity),
		Title:  strings.TrimSuffix(Sentence(p.Fault), "."),
		More:   sentences(p.Details),
		Advice: Sentence(p.Advice),
		Quiet:  p.Quiet,
	}

	if i := p.Incident; i != nil {
		fault := incident.Recorded(*i)
		t.Key, t.Since, t.Ended, t.Timeline, t.Muted = i.Key, fault.Since, fault.Ended, fault.Timeline, i.Muted
		t.Runbook = Runbook(i)
		for _, f := range p.Findings {
			t.Evidence = append(t.Evidence, Sentence(f.Title.String()))
		}
		return t
	}

	f := p.Findings[0]
	t.Key, t.Since, t.Runbook = f.Key, f.Since, f.Runbook
	if f.Acknowledged != "" {
		t.Muted = "acknowledged: " + f.Acknowledged
	}
	if rules := f.Evidence.Strings()["rules"]; f.Code == checker.CodeFirewall && rules != "" {
		t.Rules = strings.Split(rules, "; ")
	}
	return t
}

// Incident returns an incident, open or past, without its findings.
func Incident(i *checker.Incident) Trouble { return trouble(incidentProblem(i)) }

// NoWatchdog reports whether it is known that nothing resets the nodes of a cluster. Its Report has no HA then.
func NoWatchdog(r *checker.Report) bool { return r.Standing != nil && r.Standing.NoWatchdog }

// armed returns the nodes that reset themselves when they lose quorum.
func armed(r *checker.Report) []checker.NodeRef {
	var out []checker.NodeRef
	if r.HA == nil {
		return nil
	}
	for _, n := range r.HA.Nodes {
		if n.Armed == checker.Yes {
			out = append(out, checker.NodeRef{Name: n.Name})
		}
	}
	return out
}
