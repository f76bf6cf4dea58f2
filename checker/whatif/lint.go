package whatif

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// Linted is the result for the corosync.conf of one or more nodes.
type Linted struct {
	Schema      int          `json:"schema"`
	Answer      Answer       `json:"answer"` // the worst of the files: Good, Change, or Bad if Corosync does not start with one
	Files       []LintedFile `json:"files"`
	Differences []Difference `json:"differences,omitempty"`
}

// LintedFile is the result for one file.
type LintedFile struct {
	Name     string            `json:"name"`
	Answer   Answer            `json:"answer"`
	Text     string            `json:"text"` // the answer in a sentence
	Findings []finding.Finding `json:"findings"`
	Cure     *Proposal         `json:"cure,omitempty"` // smallest edit that removes as many serious findings as possible
	config   *corosync.Config
}

// Difference is a key that does not have the same value in all files.
type Difference struct {
	Key    string   `json:"key"`
	Values []string `json:"values"` // in the order of the files; "": the key is absent
}

// Lint examines a corosync.conf. host is what is known about the host that it belongs to.
func Lint(name string, text []byte, host lint.Input) LintedFile {
	f := LintedFile{Name: name}
	var problems []corosync.Problem
	f.Findings, problems, f.config = examine(name, text, host)
	serious := slices.DeleteFunc(slices.Clone(f.Findings), func(x finding.Finding) bool { return !x.Serious() })
	switch {
	case len(serious) == 0:
		f.Text = "nothing serious"
		return f
	case serious[0].Severity == incident.Critical:
		f.Answer, f.Text = Bad, "Corosync does not start with this file"
	default:
		f.Answer, f.Text = Change, units.Count(len(serious), "serious weak point")
	}
	if f.config == nil {
		return f
	}
	changed := func(x candidate) ([]byte, error) {
		edits, err := f.config.ReadEdits(x.Set...)
		if err != nil {
			return nil, err
		}
		out, _, err := corosync.Rewrite(name, text, edits)
		return out, err
	}
	proposals := search(corrections(f.config, problems), weigh(f.Findings), func(x candidate) ([]WeakPoint, error) {
		out, err := changed(x)
		found, _, _ := examine(name, out, host)
		return weigh(found), err
	})
	if len(proposals) == 0 {
		return f
	}
	best := slices.MaxFunc(proposals, func(a, b Proposal) int {
		return cmp.Or(cmp.Compare(len(a.Cures), len(b.Cures)), cmp.Compare(len(b.Change), len(a.Change)))
	})
	best.Before = text
	best.After, _ = changed(candidate{Changes: best.changes}) // it has succeeded before
	f.Cure = &best
	return f
}

// examine returns the findings about a file, the worst first. The configuration is nil after a syntax error.
func examine(name string, text []byte, host lint.Input) ([]finding.Finding, []corosync.Problem, *corosync.Config) {
	c, err := corosync.Parse(name, bytes.NewReader(text))
	if refused, ok := errors.AsType[*corosync.ParseError](err); ok {
		return lint.Mistakes(refused.Problems, true), refused.Problems, refused.Config
	}
	host.Config = c
	found := append(lint.Mistakes(c.Warnings, host.Proxmox), lint.Check(host)...)
	slices.SortStableFunc(found, func(a, b finding.Finding) int { return cmp.Compare(harmOf(&b), harmOf(&a)) })
	return found, c.Warnings, c
}

// harmOf ranks findings: a file that Corosync rejects is worse than a split brain, which is worse than a loss of quorum.
func harmOf(f *finding.Finding) float64 {
	switch {
	case !f.Serious():
		return 0
	case f.Severity == incident.Critical:
		return 4
	case f.Code == "start-apart":
		return 3
	case f.Code == "two-nodes", f.Code == lint.CodeMistake:
		return 2
	}
	return 1
}

// weigh converts the serious findings to weak points.
func weigh(found []finding.Finding) []WeakPoint {
	var out []WeakPoint
	for i := range found {
		if f := &found[i]; f.Serious() {
			out = append(out, WeakPoint{Name: f.Subject + " " + f.Code, harm: harmOf(f), cases: 1, layout: true})
		}
	}
	return out
}

// Compare combines the results for several files, and finds the keys in which they differ.
func Compare(files []LintedFile) Linted {
	out := Linted{Schema: Schema, Files: files}
	keys := map[string]bool{}
	for _, f := range files {
		out.Answer = max(out.Answer, f.Answer)
		if f.config != nil {
			for key := range f.config.Values {
				keys[key] = true
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		d := Difference{Key: key}
		for _, f := range files {
			value := ""
			if f.config != nil {
				value = f.config.Values[key].Text
			}
			d.Values = append(d.Values, value)
		}
		if slices.ContainsFunc(d.Values, func(v string) bool { return v != d.Values[0] }) {
			out.Differences = append(out.Differences, d)
		}
	}
	if len(out.Differences) > 0 {
		out.Answer = max(out.Answer, Change)
	}
	return out
}
