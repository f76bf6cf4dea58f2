package view

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// Improvements is the list of a Report in sentences. It has the points of the command check, in their order.
type Improvements struct {
	Counts         string    // It also says if the list is missing or outdated.
	At             time.Time // It is zero until the agent has computed the list.
	Open, Accepted []Improvement

	HowToAccept string // It introduces the AcceptLine of the open points, and is empty if none has one.
}

// Improvement is one point of that list.
type Improvement struct {
	Text, Step, Command string
	Question            bool

	Acceptance string // why it is accepted, or no longer is
	AcceptLine string // the setting that accepts it; "" if it is a fault
	Runbook    string

	findings []string // the keys of the findings that it stands for
}

// improvementsOf returns nil without a cluster, and while that is not safe: the usual advice can do harm then.
func improvementsOf(r *checker.Report) *Improvements {
	if r.Standing == nil || len(r.Cluster.Nodes) == 0 || r.Standing.State == checker.NotSafe {
		return nil
	}

	list := r.Improvements
	if list == nil {
		return &Improvements{Counts: list.Counts()}
	}

	v := &Improvements{Counts: list.Counts(), At: list.At, Open: pointsOf(r, list.Open), Accepted: pointsOf(r, list.Accepted)}
	if slices.ContainsFunc(list.Open, func(t whatif.Todo) bool { return !t.IsFault() }) {
		v.HowToAccept = Sentence(whatif.HowToAccept)
	}

	return v
}

func pointsOf(r *checker.Report, list []whatif.Todo) (all []Improvement) {
	for _, t := range list {
		p := Improvement{
			Text: SentenceAbout(r, t.Text), Step: Sentence(strings.TrimSuffix(t.Step, ":")), Command: t.Command, Question: t.Question,
			Acceptance: Sentence(t.AcceptanceText()), AcceptLine: t.AcceptLine(), findings: t.Findings,
		}
		if p.Command != "" {
			p.Step = strings.TrimSuffix(p.Step, ".") + ":"
		}
		if k := slices.IndexFunc(r.Findings, func(f checker.Finding) bool { return p.StandsFor(f.Key) }); k >= 0 {
			p.Runbook = r.Findings[k].Runbook
		}
		all = append(all, p)
	}

	return all
}

// StandsFor reports whether the point says what the finding with a key says.
func (p Improvement) StandsFor(key string) bool { return slices.Contains(p.findings, key) }

// unlisted returns the hints for which the list has no point. l may be nil.
func (l *Improvements) unlisted(hints []Trouble) []Trouble {
	if l == nil {
		return hints
	}

	listed := map[string]bool{}
	for _, p := range slices.Concat(l.Open, l.Accepted) {
		for _, key := range p.findings {
			listed[key] = true
		}
	}

	return slices.DeleteFunc(hints, func(t Trouble) bool { return listed[t.Key] })
}
