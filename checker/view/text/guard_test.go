package text

import (
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// TestPanicLeavesNoAssurance has a view that panics after it has called the cluster safe.
func TestPanicLeavesNoAssurance(t *testing.T) {
	row := guarded(OverviewRow{Name: "atlas", Status: int(whatif.Unknown)}, func(row *OverviewRow) {
		row.State = checker.Safe
		row.Status = int(whatif.Good)
		panic("no partition")
	})

	if row.Name != "atlas" || row.State != checker.SafetyUnknown || row.Status != int(whatif.Unknown) || !strings.Contains(row.Why, "no partition") {
		t.Errorf("%+v", row)
	}
}
