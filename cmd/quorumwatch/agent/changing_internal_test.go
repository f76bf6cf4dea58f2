package agent

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// TestLossyLineChangesNothing: the harmless incidents of a lossy line do not keep the agent asking Corosync.
func TestLossyLineChangesNothing(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

	for name, c := range map[string]struct {
		cause  incident.Cause
		quiet  time.Duration
		tokens int
		want   bool
	}{
		"light loss":                 {cause: incident.Loss},
		"loss that has cost a token": {cause: incident.Loss, tokens: 1, want: true},
		"a link that knet has down":  {cause: incident.Knet, want: true},
		"a link that is back":        {cause: incident.Knet, quiet: 5 * time.Second},
		"a cut that may have ended":  {cause: incident.Cut, quiet: 5 * time.Second, want: true},
	} {
		i := checker.Incident{
			Cause: c.cause, Worst: checker.Warning, TokenLosses: c.tokens,
			Opened: now.Add(-10 * time.Second), LastEvidence: now.Add(-c.quiet),
		}
		if got := incidentChanges(&i, now); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
