package checker

import (
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
)

// TestLineNote: a line is called tolerated only if its interval rules out a token a week.
func TestLineNote(t *testing.T) {
	for perWeek, tolerated := range map[float64]bool{0: true, 0.5: true, 2: false} {
		f := &facts{in: &Input{}}
		f.line.survey = &incident.Survey{Line: &incident.Line{
			Paths:     []incident.Path{incident.PathOf(1, 2, 0)},
			Loss:      incident.Count{Lost: 30, Sent: 100_000},
			TokenLoss: &Rate{Rare: true, High: perWeek * onset.Weekly},
		}}

		if note := lineNote(f).String(); note == "" || strings.Contains(note, "Corosync tolerates") != tolerated {
			t.Errorf("up to %g tokens a week: %q", perWeek, note)
		}
	}
}
