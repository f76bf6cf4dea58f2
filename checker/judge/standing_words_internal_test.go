package judge

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// TestRepairedFaultUnderRisk checks that "nothing needs repair" does not stand under a headline that names a risk.
func TestRepairedFaultUnderRisk(t *testing.T) {
	repaired := checker.Incident{Key: "3", Severity: checker.Warning, Instruction: incident.Instruction{Action: incident.ActionFindCause}}

	for name, want := range map[checker.Diagnosis]bool{checker.DiagnosisEnded: true, checker.DiagnosisExposed: false, checker.DiagnosisForming: false} {
		found := situation{Facts: &facts.Facts{}}
		d := &diagnoses[slices.IndexFunc(diagnoses, func(d diagnosis) bool { return d.name == name })]

		if got := found.instruction(d, &repaired).Action; (got == incident.ActionFindCause) != want {
			t.Errorf("%s: the instruction is %q", name, got)
		}
	}
}

// TestLastSeconds checks that a countdown never says "in 0 s".
func TestLastSeconds(t *testing.T) {
	for left, want := range map[time.Duration]string{
		5 * time.Second:        "pve2 will be fenced in 5 s,",
		300 * time.Millisecond: "pve2 will be fenced at any moment,",
		-time.Second:           "pve2 was probably fenced,",
	} {
		n := checker.HANode{Reset: &checker.Until{Earliest: checker.Seconds(left), Likely: checker.Seconds(left), Latest: checker.Seconds(left)}}
		n.Name = "pve2"

		if got := n.Countdown(); !strings.HasPrefix(got, want) {
			t.Errorf("%v before the reset: %q, want %q", left, got, want)
		}
	}
}
