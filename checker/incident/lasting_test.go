package incident

import (
	"testing"
	"time"
)

// TestCutKeepsLastingFault: the first seconds of a cut have reopened the incident of a tolerated line, whose analysis they do not fit.
func TestCutKeepsLastingFault(t *testing.T) {
	opened := time.Date(2000, 1, 1, 0, 0, 40, 0, time.UTC)
	cutAt := opened.Add(4 * time.Minute)

	reopened := Incident{
		Key: "3", Cause: Loss, Severity: Warning, Worst: Warning, Named: Place{Side: []uint32{3}},
		Since: cutAt, Opened: cutAt, Period: Period{From: opened, Opened: opened},
	}

	s := State{Open: []Incident{reopened}}
	s.beginCut(&Evidence{Now: cutAt.Add(3 * time.Second)}, reopened, cutAt)

	if len(s.Past) != 1 || s.lastingAt("3") < 0 {
		t.Errorf("the cut has ended the fault of the line: %+v", s.Past)
	}
}
