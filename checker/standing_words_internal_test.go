package checker

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// TestRepairedFaultUnderRisk checks that "nothing needs repair" does not stand under a headline that names a risk.
func TestRepairedFaultUnderRisk(t *testing.T) {
	repaired := Incident{Key: "3", Severity: Warning, Instruction: incident.Instruction{Action: incident.ActionFindCause}}

	for diagnosis, want := range map[Diagnosis]incident.Action{DiagnosisEnded: incident.ActionFindCause, DiagnosisExposed: "", DiagnosisForming: ""} {
		found := symptoms{facts: &facts{}}

		if got := found.instruction(diagnosis, &repaired).Action; got != want {
			t.Errorf("%s: the instruction is %q, want %q", diagnosis, got, want)
		}
	}
}

// TestLastSeconds checks that a countdown never says "in 0 s".
func TestLastSeconds(t *testing.T) {
	for left, want := range map[time.Duration]string{
		5 * time.Second:        "pve2 will be fenced in 5 s,",
		300 * time.Millisecond: "pve2 will be fenced any moment,",
		-time.Second:           "pve2 has probably been fenced by now,",
	} {
		n := HANode{Reset: &Until{Earliest: Seconds(left), Likely: Seconds(left), Latest: Seconds(left)}}
		n.Name = "pve2"

		if got := n.Countdown(); !strings.HasPrefix(got, want) {
			t.Errorf("%v before the reset: %q, want %q", left, got, want)
		}
	}
}
