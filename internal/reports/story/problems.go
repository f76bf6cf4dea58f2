// Package story derives from a Report what all views tell: the headline, the problems in the order of repair, and the
// course of a cut. Its texts are clauses. A view makes sentences of them, or joins them, and never takes them apart.
package story

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/base/urgency"
	"github.com/quorumwatch/quorumwatch/internal/reports/legacy"
)

// Problem is an incident, or a finding that belongs to none.
type Problem struct {
	// Incident is nil for a finding.
	Incident *checker.Incident

	// Findings are the evidence of the incident, or the finding itself.
	Findings []*checker.Finding

	Severity checker.Severity
	Fault    string
	Advice   string

	// Details are the effects of the fault, and what explains it.
	Details []string

	// Quiet is the time since the last sign of an open incident whose fault has ended. It is 0 while the fault lasts.
	Quiet time.Duration
}

// Problems returns the problems in the order of repair, and the findings that can wait.
func Problems(r *checker.Report) (now, later []Problem) {
	moment := urgency.Moment{Now: r.At, Divided: r.Outcome != nil, Resetting: Resetting(r)}
	for _, i := range moment.Order(r.Incidents) {
		p := openProblem(r, i)
		p.Quiet = moment.Quiet(i)
		now = append(now, p)
	}

	for k := range r.Findings {
		switch f := &r.Findings[k]; {
		case f.Incident != "":
		case f.Severity >= checker.Warning:
			now = append(now, findingProblem(f))
		default:
			later = append(later, findingProblem(f))
		}
	}

	return now, later
}

// OfIncident returns an incident, open or past, without its findings and its advice.
func OfIncident(i *checker.Incident) Problem {
	whole := legacy.Incident(*i, nil)

	p := Problem{Incident: i, Severity: i.Severity, Fault: whole.Fault.Text.String()}
	if !i.Ended.IsZero() {
		p.Severity = i.Worst
	}
	for _, e := range whole.Effects {
		p.Details = append(p.Details, e.Text.String())
	}
	if whole.Reason != "" {
		p.Details = append(p.Details, whole.Reason)
	}

	return p
}

// openProblem returns an open incident with its findings. It leaves out the outcome of a cut, which has its own place
// in every view.
func openProblem(r *checker.Report, open *checker.Incident) Problem {
	i := legacy.Incident(*open, r.Outcome)
	i.Effects = slices.DeleteFunc(slices.Clone(i.Effects), func(e incident.Effect) bool { return e.Kind == incident.EffectOutcome })

	p := OfIncident(&i)
	p.Incident, p.Advice = open, i.Advice.String()
	if i.Traits().Condition && r.At.After(i.Warned) { // It is in its calm period.
		p.Details = nil
		if p.Fault != i.Fault.Past.String() || i.Instruction.Action == "" { // An older agent keeps the present tense.
			p.Fault = "no longer true: " + p.Fault
		}
	}

	for k := range r.Findings {
		if f := &r.Findings[k]; f.Incident == i.Key {
			p.Findings = append(p.Findings, f)
			p.Advice = cmp.Or(p.Advice, f.Advice) // An older agent gives no instruction.
		}
	}

	return p
}

func findingProblem(f *checker.Finding) Problem {
	whole := legacy.Finding(*f)

	p := Problem{Findings: []*checker.Finding{f}, Severity: f.Severity, Fault: whole.Headline.String(), Advice: f.Advice}
	for _, detail := range whole.Details {
		p.Details = append(p.Details, detail.String())
	}

	return p
}

// Resetting reports whether the watchdog of any node counts down.
func Resetting(r *checker.Report) bool {
	return r.HA != nil && slices.ContainsFunc(r.HA.Nodes, func(n checker.HANode) bool { return n.Counting == checker.Yes })
}
