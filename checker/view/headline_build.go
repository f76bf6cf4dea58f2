package view

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// NewHeadline returns the headline of a report, whatever its age.
func NewHeadline(r *checker.Report) Headline {
	now, _ := problemsOf(r)

	return headlineOf(r, now)
}

// CurrentHeadline returns the headline of a cluster for the present. Its state is unknown if the report is Unusable or
// has no cluster. The time must come from the clock of the report's agent.
func CurrentHeadline(r *checker.Report, agentNow time.Time) Headline {
	switch reason := Unusable(r, agentNow); {
	case reason != "":
		return UnknownHeadline(reason)
	case !r.Clustered():
		return UnknownHeadline("the agent monitors hosts without Corosync")
	}

	return NewHeadline(r)
}

// UnknownHeadline returns the headline for a cluster without a usable report.
func UnknownHeadline(reason string) Headline {
	h := headline(checker.SafetyUnknown, reason)
	h.report = &checker.Report{}

	return h
}

// Unusable returns why a report says nothing about the present, or "". The time must come from the clock of its agent.
func Unusable(r *checker.Report, agentNow time.Time) string {
	switch age := checker.AgeOf(r, agentNow); {
	case r.At.IsZero():
		return "the answer is not a report"
	case r.Schema > checker.SchemaVersion:
		return "the agent is too new for this command"
	case age.Outdated():
		return "the agent hangs: its report is " + format.Round(age.Duration()) + " old"
	case age.Ahead():
		return "the agent's report is dated in the future, so its age is unknown"
	}

	return ""
}

func headline(state checker.Safety, reason string, details ...string) Headline {
	return Headline{State: state, Word: (&checker.ClusterStatus{State: state}).Word(), reason: reason, details: details}
}

// headlineOf returns the headline of a report, given its problems.
func headlineOf(r *checker.Report, problems []problem) Headline {
	h := stateHeadline(r, slices.DeleteFunc(slices.Clone(problems), problem.isLapse))
	h.lapses, h.problems, h.report = lapses(r), problems, r

	return h
}

// stateHeadline returns the state, its reason, the instruction and the details.
func stateHeadline(r *checker.Report, problems []problem) Headline {
	switch {
	case !r.Clustered():
		return hostsHeadline(r, problems)
	case r.Standing == nil:
		return headlineWithoutStanding(r, problems)
	}

	s := r.Standing
	h := headline(s.State, s.Headline.String(), details(r, s, problems)...)
	h.summary = texts(s.Summary)
	if incident.Pressing(s.Instruction) {
		h.action, h.instruction = s.Instruction, s.Advice.String()
	}

	return h
}

// details returns what a headline says after its instruction. In a safe cluster, that includes what needs attention.
func details(r *checker.Report, s *checker.ClusterStatus, problems []problem) []string {
	detail := s.Detail.String()
	if s.Diagnosis != checker.DiagnosisSafe {
		return []string{detail}
	}

	nodes := len(r.Cluster.Nodes)
	down, unknown := unreached(r)

	switch n := len(problems); {
	case n > 1:
		return []string{detail, tally(problems) + " need attention"}
	case n == 1 && problems[0].Incident == nil:
		return []string{problems[0].Fault}
	case n == 1, detail != "":
		return []string{detail}
	case down+unknown > 0:
		return []string{fmt.Sprintf("%d of %d nodes do not answer probes", down+unknown, nodes)}
	}

	return []string{format.Plural(nodes, "this is the only node", fmt.Sprintf("all %d nodes reach each other", nodes))}
}

// tally counts the incidents among some problems, and the findings that belong to none.
func tally(problems []problem) string {
	findings := count(problems, func(p problem) bool { return p.Incident == nil })

	var parts []string
	if incidents := len(problems) - findings; incidents > 0 {
		parts = append(parts, format.Count(incidents, "incident"))
	}
	if findings > 0 {
		parts = append(parts, format.Count(findings, "finding"))
	}

	return format.List(parts)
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
func headlineWithoutStanding(r *checker.Report, problems []problem) Headline {
	if r.Severity >= checker.Critical && len(problems) > 0 {
		return headline(checker.NotSafe, problems[0].Fault)
	}

	return headline(checker.SafetyUnknown, "this report is too old to say what the cluster survives")
}

// hostsHeadline returns the headline for hosts without Corosync.
func hostsHeadline(r *checker.Report, problems []problem) Headline {
	down, unknown := unreached(r)
	all := max(len(r.Cluster.Nodes)-1, 0)
	answering := fmt.Sprintf("%d of %d %s", all-down-unknown, all, format.Plural(all, "host answers", "hosts answer"))

	switch {
	case down > 0:
		return Headline{State: checker.NotSafe, reason: answering}
	case unknown > 0:
		return Headline{State: checker.SafetyUnknown, reason: answering}
	case len(problems) == 0:
		return Headline{State: checker.Safe, reason: "nothing is wrong", details: []string{answering}}
	case problems[0].Severity >= checker.Critical:
		return Headline{State: checker.NotSafe, reason: problems[0].Fault, details: []string{answering}}
	}

	return Headline{State: checker.AtRisk, reason: problems[0].Fault, details: []string{answering}}
}
