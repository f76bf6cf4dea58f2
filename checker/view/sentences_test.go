package view_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/view"
)

// TestTimelineAfterGuestsHaveMoved has fenced nodes whose guests HA has restarted elsewhere, so that none is left to count.
func TestTimelineAfterGuestsHaveMoved(t *testing.T) {
	r := checkertest.Report(at, checkertest.Split, 5, 2)
	r.Outcome.ResetCost.Guests, r.Outcome.ResetCost.Complete = 0, true

	if got := fmt.Sprint(view.NewTimeline(r).Predicted); !strings.Contains(got, "fenced") || strings.Contains(got, "0 guests will go down") {
		t.Errorf("the timeline predicts %s", got)
	}
}

// TestLinkWithGaps has a degraded path without a figure of loss or delay.
func TestLinkWithGaps(t *testing.T) {
	r := checkertest.Report(at, checkertest.Healthy, 5, 2)
	r.Paths[len(r.Paths)-1].State, r.Standing = checker.PathDegraded, nil

	if got := fmt.Sprintf("%+v", view.NewMap(r)); !strings.Contains(got, "is degraded") || strings.Contains(got, "is is") {
		t.Errorf("the map is %s", got)
	}
}
