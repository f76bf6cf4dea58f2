package view

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Headline is the answer to "is my cluster safe?". The pages, the terminal, the login banner, the monitoring plug-in and
// the table of clusters each lay out some of its forms.
type Headline struct {
	State checker.Safety

	// Word is the state as people read it. It is empty for hosts without Corosync.
	Word string

	// These are clauses.
	reason      string   // is why the cluster has this state
	summary     []string // is the reason in several sentences; it is empty if one is enough
	instruction string   // is the one thing to do; it is empty if no fault lasts
	details     []string // are the time left to act, or what needs attention

	action   incident.Instruction // is the value behind instruction
	lapses   []lapse
	problems []problem
	report   *checker.Report
}

// Mark grades the state.
func (h Headline) Mark() Mark {
	marks := map[checker.Safety]Mark{checker.NotSafe: Critical, checker.AtRisk: Warning, checker.Recovering: Recovering, checker.Safe: Fine}

	return cmp.Or(marks[h.State], Unknown)
}

// Title returns the word and the reason as sentences.
func (h Headline) Title() string { return strings.Join(h.TitleLines(), " ") }

// TitleLines returns Title in the parts between which a line may best be broken.
func (h Headline) TitleLines() []string {
	if len(h.summary) == 0 {
		return []string{sentencesAbout(h.report, h.Word, h.reason)}
	}

	lines := []string{sentencesAbout(h.report, h.Word, h.summary[0])}
	for _, clause := range h.summary[1:] {
		lines = append(lines, SentenceAbout(h.report, clause))
	}

	return withoutEmpty(lines)
}

// Detail returns the instruction, the details and the missing protection as sentences. Todo, Risk and Lapses have them apart.
func (h Headline) Detail() string {
	clauses := append([]string{h.instruction}, h.details...)
	for _, l := range h.lapses {
		clauses = append(clauses, l.text)
	}

	return sentencesAbout(h.report, clauses...)
}

// Todo returns the instruction in steps.
func (h Headline) Todo() checker.Wording { return checker.WordingOf(h.action, h.instruction) }

// Risk returns the details as sentences, or "".
func (h Headline) Risk() string { return sentencesAbout(h.report, h.details...) }

// Lapses returns a line for each missing protection that Title does not name, with what to do about it.
func (h Headline) Lapses() (lines []string) {
	for _, l := range h.lapses {
		lines = append(lines, strings.TrimSpace(SentenceAbout(h.report, l.text)+" "+Sentence(l.advice)))
	}

	return lines
}

// Line returns Title and Detail as one line. It begins with the word for the state, which monitors may match. It has no
// control characters, which names may contain.
func (h Headline) Line() string {
	return strings.Join(strings.Fields(format.Plain(h.Title()+" "+h.Detail())), " ")
}

// Brief returns the state of the cluster and its reason for a row of a table. Hosts without Corosync have no such state.
func (h Headline) Brief() (state checker.Safety, why string) {
	fault := ""
	if len(h.problems) > 0 {
		fault = h.problems[0].Fault
	}
	if len(h.problems) > 0 && h.problems[0].Incident != nil && !h.problems[0].isLapse() { // A safe headline names it.
		fault = ""
	}

	switch r := h.report; {
	case !r.Clustered():
		return checker.SafetyUnknown, "hosts without Corosync: " + joinClauses(h.reason)
	case h.State == checker.NotSafe:
		return h.State, joinClauses(append([]string{h.reason}, h.details...)...)
	case h.State == checker.Safe:
		return h.State, joinClauses(h.reason, fault)
	}

	return h.State, joinClauses(h.reason)
}

// Advice returns what to do about the worst problem, or "".
func (h Headline) Advice() string {
	if len(h.problems) == 0 {
		return ""
	}

	return Sentence(h.problems[0].Advice)
}

// says reports whether the headline has a piece of advice, which a view then need not repeat.
func (h Headline) says(advice string) bool {
	ofLapse := slices.ContainsFunc(h.lapses, func(l lapse) bool { return l.advice == advice })

	return advice == h.instruction || slices.Contains(h.details, advice) || ofLapse
}

// Emergency returns the sentences about the emergency step, and its line for a shell. Both may be empty.
func (h Headline) Emergency() (text, command string) {
	if s := h.report.Standing; s != nil && s.Emergency != nil {
		return Sentence(s.Emergency.Text.String()), format.Plain(s.Emergency.Command)
	}

	return "", ""
}
