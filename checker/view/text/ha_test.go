package text_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
)

// TestResetCostUnknown checks that unknown watchdogs and guests are not reported as none.
func TestResetCostUnknown(t *testing.T) {
	b1, b2 := checker.NodeRef{ID: 4, Name: "b1"}, checker.NodeRef{ID: 5, Name: "b2"}
	for _, tt := range []struct {
		name      string
		armed     checker.Tri
		resetCost checker.ResetCost
		want      string
		absent    string
	}{
		{"no node is armed", checker.No, checker.ResetCost{Complete: true}, "is not armed", "unknown"},
		{"armed nodes unknown", checker.Unknown, checker.ResetCost{}, "whether these nodes are armed and would be fenced: b1", "is not armed"},
		{"guests unknown", checker.Yes, checker.ResetCost{Resets: []checker.NodeRef{b1}}, "(the list of guests is incomplete)", "is not armed"},
		{"guests known", checker.Yes, checker.ResetCost{Resets: []checker.NodeRef{b1}, Guests: 2, Complete: true}, "2 guests will go down", "incomplete"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := checker.Report{
				Outcome: &checker.Outcome{Loses: []checker.NodeRef{b1, b2}, ResetCost: &tt.resetCost},
				HA:      &checker.HA{Known: true, Nodes: []checker.HANode{{Name: "b1", Armed: tt.armed}, {Name: "b2", Armed: checker.No}}},
			}
			var out bytes.Buffer
			if err := text.Text(&out, &r); err != nil {
				t.Fatal(err)
			}
			_, outcome, _ := strings.Cut(strings.Join(strings.Fields(out.String()), " "), "OUTCOME") // without line breaks
			outcome, _, _ = strings.Cut(outcome, "FENCE")
			if !strings.Contains(outcome, tt.want) || strings.Contains(outcome, tt.absent) {
				t.Errorf("want %q and not %q in\n%s", tt.want, tt.absent, outcome)
			}
		})
	}
}
