package text

import (
	"io"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// siteSummary writes the verdict on a site, and a last line that says where the rest is.
func siteSummary(w io.Writer, r *whatif.Report, columns int, more string) error {
	a := &answerWriter{Report: r, Columns: columns}
	a.site()
	a.list("more", []string{more})

	_, err := a.WriteTo(w)
	return err
}

// site writes the verdict on a site: what to do, each criterion, the order of the move, and what the verdict does not cover.
func (a *answerWriter) site() {
	a.Wrap(a.Label(), labels, a.Text)
	label := "NEXT"
	for _, step := range a.Site.NextSteps() {
		a.Wrap(label, labels, step.Text+strings.Repeat(":", min(1, len(step.Commands))))
		for _, command := range step.Commands {
			a.Line("%*s%s", labels, "", command)
		}
		label = ""
	}

	a.Line("")
	const column = labels + 10
	for _, c := range a.Site.Criteria {
		a.Wrap(labelOf(c.Status), labels, c.Name)
		row := func(name, text string) { a.Wrap(strings.Repeat(" ", labels)+name, column, text) }

		name := "found"
		for _, text := range c.Measured {
			row(name, text)
			name = ""
		}
		row("limit", c.Limit)
		row("source", c.Source)
	}

	a.steps("ORDER OF THE MOVE, once the verdict is GO", a.Site.Order)

	a.Line("\nNOT COVERED BY THIS VERDICT")
	for _, text := range a.Site.NotCovered {
		a.Wrap("  -", 4, text)
	}

	a.Line("")
	for _, fact := range SiteFacts(a.Report) {
		a.Wrap(fact[0], labels, fact[1])
	}
}

// SiteFacts returns what a verdict on a site is about, as pairs of a label and a text.
func SiteFacts(r *whatif.Report) (facts [][2]string) {
	for _, fact := range (&answerWriter{Report: r}).clusterFacts() {
		if fact.label == "cluster" || fact.label == "ceph" || fact.label == "state" {
			facts = append(facts, [2]string{fact.label, fact.text})
		}
	}

	for _, note := range r.Notes {
		facts = append(facts, [2]string{"note", note})
	}

	if r.Check == nil {
		for _, text := range r.Measured {
			facts = append(facts, [2]string{"measured", text})
		}
		return facts
	}

	text := "until " + r.Check.At.UTC().Format("2006-01-02 15:04 UTC") + ", for " + format.Round(r.Check.Length.Duration())
	return append(facts, [2]string{"measured", text})
}
