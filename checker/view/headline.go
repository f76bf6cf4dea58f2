package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Headline is the answer to "is my cluster safe?".
type Headline struct {
	State checker.Safety

	// Word is the state as people read it. It is empty for hosts without Corosync.
	Word string

	// Reason is why the cluster has this state.
	Reason string

	// Summary is Reason in clauses that are sentences of their own. It is empty if Reason is one.
	Summary []string

	// Instruction is the one thing to do. It is empty if no fault lasts.
	Instruction string

	// Action is the value behind Instruction.
	Action incident.Instruction

	// Details are the time left to act, or what needs attention.
	Details []string

	// Lapses are the missing protection that Reason does not name.
	Lapses []Lapse
}

// Title returns the word and the reason as sentences.
func (h Headline) Title(r *checker.Report) string { return strings.Join(h.TitleLines(r), " ") }

// TitleLines returns Title in the parts between which a line may best be broken.
func (h Headline) TitleLines(r *checker.Report) []string {
	if len(h.Summary) == 0 {
		return []string{sentencesAbout(r, h.Word, h.Reason)}
	}

	lines := []string{sentencesAbout(r, h.Word, h.Summary[0])}
	for _, clause := range h.Summary[1:] {
		lines = append(lines, SentenceAbout(r, clause))
	}

	return lines
}

// Detail returns the instruction, the details and the lapses as sentences.
func (h Headline) Detail(r *checker.Report) string {
	clauses := append([]string{h.Instruction}, h.Details...)
	for _, l := range h.Lapses {
		clauses = append(clauses, l.Text)
	}

	return sentencesAbout(r, clauses...)
}

// Says reports whether the headline has a piece of advice, which a view then need not repeat.
func (h Headline) Says(advice string) bool {
	ofLapse := slices.ContainsFunc(h.Lapses, func(l Lapse) bool { return l.Advice == advice })

	return advice != "" && (advice == h.Instruction || slices.Contains(h.Details, advice) || ofLapse)
}

// Subject returns clauses as the subject of a message: as sentences, without the last full stop.
func Subject(r *checker.Report, clauses []format.Text) string {
	return strings.TrimSuffix(sentencesAbout(r, texts(clauses)...), ".")
}

func texts(clauses []format.Text) []string {
	all := make([]string, len(clauses))
	for k, clause := range clauses {
		all[k] = clause.String()
	}

	return all
}

func sentencesAbout(r *checker.Report, clauses ...string) string {
	var all []string
	for _, clause := range clauses {
		if clause != "" {
			all = append(all, SentenceAbout(r, clause))
		}
	}

	return strings.Join(all, " ")
}

func headline(state checker.Safety, reason string, details ...string) Headline {
	return Headline{State: state, Word: (&checker.ClusterStatus{State: state}).Word(), Reason: reason, Details: details}
}

// NewHeadline returns the headline of a report, given its problems.
func NewHeadline(r *checker.Report, problems []Problem) Headline {
	h := stateHeadline(r, slices.DeleteFunc(slices.Clone(problems), Problem.isLapse))
	h.Lapses = lapses(r)

	return h
}

// stateHeadline returns the headline without its lapses.
func stateHeadline(r *checker.Report, problems []Problem) Headline {
	switch {
	case !r.Clustered():
		return hostsHeadline(r, problems)
	case r.Standing == nil:
		return headlineWithoutStanding(r, problems)
	}

	s := *r.Standing
	h := headline(s.State, s.Headline.String(), details(r, &s, problems)...)
	if len(s.Summary) > 0 {
		h.Summary = texts(s.Summary)
	}
	if incident.Pressing(s.Instruction) {
		h.Action, h.Instruction = s.Instruction, s.Advice.String()
	}

	if len(problems) == 0 || problems[0].Incident == nil {
		return h
	}

	// Under Safe, a step needs its subject. What the cluster survives then comes last.
	first := problems[0]
	if s.Diagnosis == checker.DiagnosisSafe && incident.Pressing(first.Instruction) {
		h.Reason, h.Action, h.Instruction = first.Fault, first.Instruction, first.Advice
		h.Details = []string{s.Headline.String(), s.Detail.String()}
	}
	if first.Incident.Tolerated && (s.State == checker.Safe || s.State == checker.Recovering) {
		h.Details = slices.Insert(h.Details, 0, "the fault has not ended: repair it this week")
	}

	return h
}

// details returns what a headline says after its instruction.
func details(r *checker.Report, s *checker.ClusterStatus, problems []Problem) []string {
	detail := s.Detail.String()
	switch {
	case len(s.Summary) == 0:
	case s.Instruction.Deadline != nil: // The summary has said who runs, and the instruction who will be fenced.
		return nil
	default:
		return []string{ComingResets(r.Outcome)}
	}

	switch s.Diagnosis {
	case checker.DiagnosisUnsettled, checker.DiagnosisSplit, checker.DiagnosisCutComing:
		return []string{cmp.Or(NewCut(r).consequence(), detail)}
	case checker.DiagnosisNoQuorum:
		return []string{Votes(&r.Quorum)}
	case checker.DiagnosisSafe:
		return safeDetails(r, problems, detail)
	case checker.DiagnosisForming, checker.DiagnosisLost, checker.DiagnosisPeerNoQuorum, checker.DiagnosisChanging:
		if len(problems) > 0 && problems[0].Quiet == 0 && !incident.Pressing(s.Instruction) {
			return []string{problems[0].Advice}
		}
	}

	return []string{detail}
}

// safeDetails returns what needs attention in a safe cluster. faults describes those that the standing has allowed for.
func safeDetails(r *checker.Report, problems []Problem, faults string) []string {
	nodes := len(r.Cluster.Nodes)
	down, unknown := unreached(r)

	switch n := len(problems); {
	case n > 1:
		return []string{faults, fmt.Sprintf("%d problems need attention", n)}
	case n == 1:
		return []string{problems[0].Fault}
	case faults != "":
		return []string{faults}
	case down+unknown > 0:
		return []string{fmt.Sprintf("%d of %d nodes answer no probes", down+unknown, nodes)}
	}

	return []string{format.Plural(nodes, "this is the only node", fmt.Sprintf("all %d nodes reach each other", nodes))}
}

// unreached counts the nodes that are unreachable, and those whose state is unknown.
func unreached(r *checker.Report) (down, unknown int) {
	for _, n := range r.Cluster.Nodes {
		switch n.Reach {
		case checker.ReachDown:
			down++
		case checker.ReachUnknown:
			unknown++
		}
	}

	return down, unknown
}

// headlineWithoutStanding returns the headline for a report that release 0.2 has stored. It never says Safe.
func headlineWithoutStanding(r *checker.Report, problems []Problem) Headline {
	if r.Severity >= checker.Critical && len(problems) > 0 {
		return headline(checker.NotSafe, problems[0].Fault)
	}

	return headline(checker.SafetyUnknown, "this report is too old to say what the cluster survives")
}

// hostsHeadline returns the headline for hosts without Corosync.
func hostsHeadline(r *checker.Report, problems []Problem) Headline {
	down, unknown := unreached(r)
	all := max(len(r.Cluster.Nodes)-1, 0)
	answering := fmt.Sprintf("%d of %d %s", all-down-unknown, all, format.Plural(all, "host answers", "hosts answer"))

	switch {
	case down > 0:
		return Headline{State: checker.NotSafe, Reason: answering}
	case unknown > 0:
		return Headline{State: checker.SafetyUnknown, Reason: answering}
	case len(problems) == 0:
		return Headline{State: checker.Safe, Reason: "nothing is wrong", Details: []string{answering}}
	case problems[0].Severity >= checker.Critical:
		return Headline{State: checker.NotSafe, Reason: problems[0].Fault, Details: []string{answering}}
	}

	return Headline{State: checker.AtRisk, Reason: problems[0].Fault, Details: []string{answering}}
}
