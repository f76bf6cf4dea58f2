package view

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
)

// problem is an incident, a noted fault, or a finding that belongs to none. Its texts are clauses: a view makes
// sentences of them, or joins them, and never takes them apart.
type problem struct {
	// Incident is nil for a finding.
	Incident *checker.Incident

	// Findings are the evidence of the incident, or the finding itself.
	Findings []*checker.Finding

	Severity checker.Severity
	Fault    string
	Advice   string

	// Instruction is the value behind Advice. It is zero for a finding.
	Instruction incident.Instruction

	// Details are the effects of the fault, and what explains it.
	Details []string

	// Quiet is the time since the last sign of an open incident whose fault has ended. It is 0 while the fault lasts.
	Quiet time.Duration
}

// problemsOf returns the problems in the order of repair, and those that can wait. A tolerated fault has not ended, so it is
// among the first. Any other noted fault can wait.
func problemsOf(r *checker.Report) (now, later []problem) {
	moment := incident.Moment{Now: r.At, Divided: r.Outcome != nil, Resetting: Resetting(r)}
	for _, i := range moment.Order(r.Incidents) {
		p := openProblem(r, i)
		if !i.Tolerated {
			p.Quiet = moment.Quiet(i)
		}
		now = append(now, p)
	}
	if r.Standing != nil {
		now = followHeadline(r, now)
	}

	for k := range r.Noted {
		if p := openProblem(r, &r.Noted[k]); p.Incident.Tolerated {
			p.Severity = checker.Warning
			now = append(now, p)
		} else {
			p.Instruction, p.Advice = incident.Instruction{}, ""
			later = append(later, p)
		}
	}

	later = slices.Grow(later, len(r.Findings))
	for k := range r.Findings {
		switch f := &r.Findings[k]; {
		case f.Incident != "":
		case addCountdown(now, f):
		case f.Severity >= checker.Warning:
			now = append(now, findingProblem(f))
		default:
			later = append(later, findingProblem(f))
		}
	}

	return now, later
}

// followHeadline makes the list of incidents begin with that of the headline, and with its instruction. The others keep
// their own if it asks for a further repair.
func followHeadline(r *checker.Report, list []problem) []problem {
	s := r.Standing
	pressing := incident.Pressing(s.Instruction)

	for k := range list {
		p := &list[k]
		i := p.Incident

		ended := s.State == checker.Recovering && r.At.After(i.LastEvidence)
		if past := i.Fault.Past.String(); past != "" && (ended || p.Quiet > 0) && !i.Traits().Condition {
			p.Fault = past
		}

		idle := i.Instruction.Action != "" && !incident.AsksForWork(i.Instruction)
		switch {
		case i.Key == s.Incident && p.Quiet == 0 && !s.Advice.IsZero():
			p.Instruction, p.Advice = s.Instruction, s.Advice.String()
		case pressing && idle, ended && p.Quiet == 0:
			p.Advice = ""
		}
	}

	if k := slices.IndexFunc(list, func(p problem) bool { return p.Incident.Key == s.Incident }); k > 0 {
		return slices.Concat(list[k:k+1], list[:k], list[k+1:])
	}

	return list
}

// addCountdown adds the finding about a countdown to the incident that has this countdown, and reports whether one has.
func addCountdown(list []problem, f *checker.Finding) bool {
	if f.Code != checker.CodeFence {
		return false
	}

	runs := func(r outage.Reset) bool { return r.Name == f.Subject && r.Running() }
	k := slices.IndexFunc(list, func(p problem) bool { return p.Incident != nil && slices.ContainsFunc(p.Incident.Resets, runs) })
	if k >= 0 {
		list[k].Findings = append(list[k].Findings, f)
	}

	return k >= 0
}

// incidentProblem returns an incident, open or past, without its findings and its advice.
func incidentProblem(i *checker.Incident) problem {
	p := problem{Incident: i, Severity: i.Severity, Fault: i.Fault.Text.String()}
	if !i.Ended.IsZero() {
		p.Severity, p.Fault = i.Worst, cmp.Or(i.Fault.Past.String(), p.Fault)
	}
	for _, e := range i.Effects {
		p.Details = append(p.Details, e.Text.String())
	}
	if i.Reason != "" {
		p.Details = append(p.Details, i.Reason)
	}

	return p
}

// Fault returns the fault of an incident, open or past, as a clause.
func Fault(i *checker.Incident) string { return incidentProblem(i).Fault }

// openProblem returns an open incident with its findings. It leaves out the outcome of a cut, which has its own place
// in every view.
func openProblem(r *checker.Report, open *checker.Incident) problem {
	i := *open
	i.Effects = slices.DeleteFunc(slices.Clone(i.Effects), func(e incident.Effect) bool { return e.Kind == incident.EffectOutcome })

	p := incidentProblem(&i)
	p.Incident, p.Instruction, p.Advice = open, i.Instruction, i.Advice.String()
	if i.Traits().Condition && r.At.After(i.LastEvidence) { // The incident is in its recovery period.
		p.Details = nil
		if p.Fault != i.Fault.Past.String() {
			p.Fault = "no longer true: " + p.Fault
		}
	}

	for k := range r.Findings {
		if f := &r.Findings[k]; f.Incident == i.Key {
			p.Findings = append(p.Findings, f)
			p.Advice = cmp.Or(p.Advice, f.Advice)
		}
	}

	return p
}

func findingProblem(f *checker.Finding) problem {
	p := problem{Findings: []*checker.Finding{f}, Severity: f.Severity, Fault: cmp.Or(f.Headline.String(), f.Title.String()), Advice: f.Advice}
	for _, detail := range f.Details {
		p.Details = append(p.Details, detail.String())
	}

	return p
}

// Resetting reports whether the watchdog of any node counts down.
func Resetting(r *checker.Report) bool {
	return r.HA != nil && slices.ContainsFunc(r.HA.Nodes, func(n checker.HANode) bool { return n.Counting == checker.Yes })
}
