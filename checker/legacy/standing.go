package legacy

import (
	"fmt"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Standing returns the standing of a report, which must have one, with its diagnosis and its headline.
func Standing(r *checker.Report) checker.ClusterStatus {
	s := *r.Standing
	if s.Diagnosis != "" {
		return s
	}

	s.Diagnosis = diagnosis(r)

	switch n := Counting(r); {
	case n != nil && len(s.Summary) == 0 && (n.Name == r.Node.Name || s.Ground == checker.ReasonReset):
		reason, remedy := Countdown(n)
		if incident.Pressing(s.Instruction) {
			remedy = ""
		}
		s.Diagnosis, s.State = checker.DiagnosisCountdown, checker.NotSafe
		s.Headline, s.Detail = format.TextOf(reason), format.TextOf(remedy)
	case !s.Headline.IsZero():
	case s.Ground == checker.ReasonTokenLoss: // Its reason is a title.
		fault, _, _ := strings.Cut(s.Reason.String(), separator)
		s.Headline = format.TextOf(fault)
	default:
		s.Headline = s.Reason
	}

	return s
}

// diagnoses has the nearest diagnosis for each ground. Those that are missing are DiagnosisExposed.
var diagnoses = map[checker.ReasonCode]checker.Diagnosis{
	checker.ReasonReset:      checker.DiagnosisCountdown,
	checker.ReasonSplit:      checker.DiagnosisSplit,
	checker.ReasonNoQuorum:   checker.DiagnosisPeerNoQuorum,
	checker.ReasonForming:    checker.DiagnosisForming,
	checker.ReasonLost:       checker.DiagnosisLost,
	checker.ReasonTokenLoss:  checker.DiagnosisTokenAtRisk,
	checker.ReasonDevice:     checker.DiagnosisDevice,
	checker.ReasonHA:         checker.DiagnosisHAStuck,
	checker.ReasonCalm:       checker.DiagnosisEnded,
	checker.ReasonNoCorosync: checker.DiagnosisNoCorosync,
	checker.ReasonUnobserved: checker.DiagnosisUnobserved,
	checker.ReasonLimit:      checker.DiagnosisLimit,
}

// diagnosis returns the diagnosis that is nearest to the state and the ground of a report.
func diagnosis(r *checker.Report) checker.Diagnosis {
	s := r.Standing

	switch d, known := diagnoses[s.Ground]; {
	case s.State == checker.Safe:
		return checker.DiagnosisSafe
	case s.Ground == checker.ReasonNoQuorum && r.Quorum.Known && !r.Quorum.Quorate:
		return checker.DiagnosisNoQuorum
	case known:
		return d
	}

	return checker.DiagnosisExposed
}

// Counting returns the reporting node if its watchdog counts down, or else the node that resets first, or nil.
func Counting(r *checker.Report) (first *checker.HANode) {
	if r.HA == nil {
		return nil
	}

	for k := range r.HA.Nodes {
		switch n := &r.HA.Nodes[k]; {
		case n.Counting != checker.Yes:
		case n.Name == r.Node.Name:
			return n
		case first == nil || first.Reset == nil || n.Reset != nil && n.Reset.Likely < first.Reset.Likely:
			first = n
		}
	}

	return first
}

// Countdown returns the headline for a node whose watchdog counts down, and what prevents its reset.
func Countdown(n *checker.HANode) (reason, remedy string) {
	if n.Cause != "" || n.Reset == nil {
		return n.Countdown(), n.Instruction()
	}

	// The first release knows neither the cause nor the time that a repair takes.
	when := "a moment"
	if n.Reset.Latest > 0 {
		when = n.Reset.String()
	}

	remedy = "the fence can no longer be prevented"
	if n.NoReturn != nil && n.NoReturn.Earliest > 0 {
		remedy = "to prevent that, restore its network within " + format.Whole(n.NoReturn.Earliest.Duration().Truncate(time.Second))
	}

	return fmt.Sprintf("%s has no quorum and will be fenced in %s", n.Name, when), remedy
}
