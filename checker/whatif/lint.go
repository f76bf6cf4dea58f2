package whatif

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// Linted is the result for the corosync.conf of one or more nodes.
type Linted struct {
	Schema      int          `json:"schema"`
	Answer      Answer       `json:"answer"` // the worst of the files: Good, Change, or Bad if Corosync does not start with one, or never has quorum
	Files       []LintedFile `json:"files"`
	Differences []Difference `json:"differences,omitempty"`
}

// LintedFile is the result for one file.
type LintedFile struct {
	Name     string            `json:"name"`
	Answer   Answer            `json:"answer"`
	Text     string            `json:"text"` // the answer in a sentence
	Findings []finding.Finding `json:"findings"`
	Unknown  []string          `json:"unknown,omitempty"` // what a good answer does not cover, in sentences
	Cure     *Proposal         `json:"cure,omitempty"`    // it corrects lines, and removes as many serious findings as possible
	Absent   []string          `json:"absent,omitempty"`  // nodes that must be members again before the file is changed
	config   *corosync.Config
}

// Difference is a key that does not have the same value in all files.
type Difference struct {
	Key    string   `json:"key"`
	Values []string `json:"values"` // in the order of the files; "": the key is absent
}

// Lint examines a corosync.conf. host is what is known about the host that it belongs to.
func Lint(name string, text []byte, host lint.Input) LintedFile {
	if m := printCommand.FindStringSubmatch(string(text[:min(len(text), 1024)])); m != nil {
		f := Lint(name, slices.Concat([]byte(m[1]), text[len(m[0]):]), host)
		line := 1 + strings.Count(m[1], "\n")
		f.Text = fmt.Sprintf("line %d is the command that printed the file: remove it. Without it: %s", line, f.Text)
		if f.Answer == Good {
			f.Answer = Change
		}

		return f
	}

	f := LintedFile{Name: name}
	var problems []corosync.Problem
	f.Findings, problems, f.config = examine(name, text, host)
	serious := slices.DeleteFunc(slices.Clone(f.Findings), func(x finding.Finding) bool { return !x.Serious() })
	older := f.config != nil && f.config.HasKeysOfCorosync2()
	switch noQuorum := neverQuorate(f.config); {
	case len(serious) > 0 && serious[0].Severity == incident.Critical:
		f.Answer, f.Text = Bad, refusal(problems)
	case noQuorum != "":
		f.Answer, f.Text = Bad, "the cluster will never have quorum, even with all nodes: "+noQuorum
	case len(serious) == 0:
		f.Text = "no serious problem was found"
		if slices.ContainsFunc(f.Findings, func(x finding.Finding) bool { return x.Code == lint.CodeSingleLink }) {
			f.Text = "the file has no serious problem, but it has only one link; 'quorumwatch plan' shows what will happen if that link fails"
		}
		if slices.ContainsFunc(f.Findings, func(x finding.Finding) bool { return x.Code == lint.CodeCorosyncVersion }) {
			f.Text = "the file has no serious problem, but the running Corosync lacks a fix that affects quorum; see the notes"
		}
		if f.config != nil && len(f.config.Nodes) > 1 && len(host.Sites) == 0 {
			f.Unknown = []string{SitesUnknown + "; 'quorumwatch plan --site a=NODE,NODE' checks it"}
		}
		if host.Config = f.config; f.config != nil {
			f.Unknown = append(f.Unknown, lint.Unknown(host)...)
		}
	default:
		f.Answer, f.Text = Change, format.Count(len(serious), "serious weak point")
	}
	if f.Answer != Bad { // Otherwise the file is why they are absent.
		f.Absent = corosync.AbsentNodes(f.config, host.Status.Members)
	}
	if i := slices.IndexFunc(problems, func(p corosync.Problem) bool { return p.Builds != "" }); i >= 0 && f.Answer != Bad {
		f.Text += "; " + problems[i].Builds
	}
	if older && f.Answer != Bad {
		f.Text += "; the file is written for Corosync 2, and the advice is for Corosync 3"
	}
	if len(serious) > 0 && !slices.ContainsFunc(problems, func(p corosync.Problem) bool { return p.Corosync2 }) {
		f.correct(text, problems, host)
	}
	return f
}

// neverQuorate says why all nodes of a file together have no quorum, or returns "". c may be nil.
func neverQuorate(c *corosync.Config) string {
	if c == nil {
		return ""
	}
	q, _, err := c.Quorum.Effective()
	if err != nil || q.Provider == "" || len(q.NodeVotes) == 0 {
		return ""
	}
	if all := q.Outcome(votequorum.History{}, q.Nodes(), q.Device != nil); !all.Quorate {
		return all.Reason
	}
	return ""
}

// refusal returns the answer about a file with which Corosync does not start.
func refusal(problems []corosync.Problem) string {
	if slices.ContainsFunc(problems, func(p corosync.Problem) bool { return p.Corosync2 }) {
		return "the file is written for Corosync 2, and Corosync 3 does not start with it"
	}
	return "Corosync does not start with this file"
}

// edited returns the text of the file with edits in the form of Changes.Set.
func (f *LintedFile) edited(text []byte, set []string) ([]byte, error) {
	edits, err := f.config.ReadEdits(set...)
	if err != nil {
		return nil, err
	}
	text, _, err = corosync.Rewrite(f.Name, text, edits)
	return text, err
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
	switch threat := lint.ThreatOf(f.Code); {
	case !f.Serious():
		return 0
	case f.Severity == incident.Critical:
		return 4
	case threat == lint.SplitBrain:
		return 3
	case threat == lint.QuorumLoss, f.Code == lint.CodeMistake:
		return 2
	}
	return 1
}

// weigh converts the serious findings to weak points.
func weigh(found []finding.Finding) []WeakPoint {
	var out []WeakPoint
	for i := range found {
		if f := &found[i]; f.Serious() {
			name := f.Subject
			if f.Code != lint.CodeMistake {
				name += " " + f.Code
			}
			out = append(out, WeakPoint{Name: name, harm: harmOf(f), cases: 1, layout: true})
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

// Report returns the answer to any question about the file: Bad, with the mistakes and a correction. If the edits in set, in the form
// of Changes.Set, make Corosync accept the file, the answer is Change with these as the proposal.
func (e *RefusedError) Report(set []string) *Report {
	f := Lint(e.Name, e.Text, lint.Input{})
	r := &Report{Schema: Schema, Answer: Bad, Text: e.Name + ": " + refusal(e.Problems), Settings: []Setting{}}
	for _, x := range f.Findings {
		if x.Serious() {
			place := ""
			if x.Line > 0 {
				place = fmt.Sprintf("line %d: ", x.Line)
			}
			r.Reasons = append(r.Reasons, place+x.Sentence())
		}
	}
	if len(set) > 0 && f.config != nil {
		text, err := f.edited(e.Text, set)
		if after := Lint(e.Name, text, lint.Input{}); err == nil && after.Answer != Bad {
			r.Answer, r.Text = Change, r.Text+", but does with the change"
			f.Cure = &Proposal{Text: "as requested", Change: Changes{Set: set}.String(), Before: e.Text, After: text}
			f.Cure.add(weigh(f.Findings), weigh(after.Findings))
		}
	}
	if f.Cure != nil {
		r.Proposals = []Proposal{*f.Cure}
	}
	r.Next = []string{"correct the file, and try again"}
	if slices.ContainsFunc(e.Problems, func(p corosync.Problem) bool { return p.Corosync2 }) {
		r.Next = []string{"quorumwatch models Corosync 3: make these changes in a copy of the file, and try again with that"}
	}
	return r
}

// printCommand matches a command above a pasted file, with or without a prompt.
var printCommand = lazyregexp.New(`\A(\s*)(?:[^\s#][^\n{]*[#$] +|\$ +)?(?:sudo +)?(?:cat|less|more) +\S*corosync[^\n]*`)

// The words by which a text shows what it is, however damaged it may be.
var (
	corosyncWords = lazyregexp.New(`(?im)\b(totem|nodelist|quorum|logging|interface|node)\s*\{|` +
		`^\s*(totem|nodelist|quorum)\s*$|\b(ring\d_addr|nodeid|cluster_name|config_version|token|provider)\s*:`)
	interfacesWords = lazyregexp.New(`(?m)^\s*iface \S+ inet`)
)

// CheckKind returns an error if a text that Corosync refuses is not a corosync.conf at all. An empty file may be one.
func CheckKind(name string, text []byte) error {
	content := input.Unix(string(text))
	hasSettings := slices.ContainsFunc(strings.Split(content, "\n"), func(line string) bool {
		line = strings.TrimSpace(line)
		return line != "" && line[0] != '#'
	})

	switch {
	case !hasSettings, corosyncWords.MatchString(content):
		return nil
	case interfacesWords.MatchString(content):
		return refuse("run 'quorumwatch lint' on the node without a file: it then checks the bonds and bridges of Corosync's links too",
			"%s is a network configuration like /etc/network/interfaces, not a corosync.conf", name)
	}

	return refuse("pass /etc/pve/corosync.conf or /etc/corosync/corosync.conf; 'quorumwatch explain' reads logs",
		"%s is not a corosync.conf: it has none of the sections totem, nodelist and quorum", name)
}
