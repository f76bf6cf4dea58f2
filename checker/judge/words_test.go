package judge_test

import (
	"encoding"
	"fmt"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// TestLaterWord checks that a word of a later version is accepted, and is never read as an assurance.
func TestLaterWord(t *testing.T) {
	problem, impact := new(checker.DeviceProblem), new(whatif.Impact)

	for value, want := range map[encoding.TextUnmarshaler]string{
		new(checker.Severity):     "warning",
		new(checker.Cause):        "unknown",
		new(checker.Tri):          "unknown",
		new(checker.Safety):       "unknown",
		new(checker.Reach):        "unknown",
		new(checker.Agent):        "unknown",
		new(checker.PathState):    "unknown",
		new(checker.KnetState):    "unknown",
		new(checker.Direction):    "unknown",
		new(checker.Basis):        "unknown",
		new(checker.DeviceDaemon): "unknown",
		new(whatif.Answer):        "unknown",
		problem:                   "unknown",
		impact:                    "unknown",
	} {
		if err := value.UnmarshalText([]byte("later")); err != nil || fmt.Sprint(value) != want {
			t.Errorf("%T: %v, %v; want %s", value, value, err, want)
		}
	}

	if *problem < checker.DeviceUnreachable || *impact < whatif.Stopped || !whatif.CephQuorum("later").AtStake() {
		t.Error("an unknown problem, impact or result for Ceph counts as harmless")
	}
}
