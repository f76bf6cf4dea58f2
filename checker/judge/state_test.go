package judge_test

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/judge"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// TestResumeKeepsCountdown restarts an agent whose last Step expected a fence in 50 s, and at the latest in 60 s.
func TestResumeKeepsCountdown(t *testing.T) {
	written := time.Date(2026, time.March, 1, 3, 0, 0, 0, time.UTC)

	for name, c := range map[string]struct{ away, likely, latest time.Duration }{
		"at once":                   {0, 50 * time.Second, time.Minute},
		"during the countdown":      {20 * time.Second, 30 * time.Second, 40 * time.Second},
		"after the likely time":     {55 * time.Second, -5 * time.Second, 5 * time.Second},
		"with a clock that is back": {-time.Hour, 50 * time.Second, time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			var s judge.State
			s.Incidents.At = written
			s.HA.Resets = []facts.ResetState{{
				Node: 2, Since: written.Add(-10 * time.Second), At: written.Add(50 * time.Second),
				Latest: written.Add(time.Minute),
			}}

			now := written.Add(c.away)
			r := s.Resume(now).HA.Resets[0]
			if likely, latest := r.At.Sub(now), r.Latest.Sub(now); likely != c.likely || latest != c.latest {
				t.Errorf("the fence is in %v, at the latest in %v; want %v and %v", likely, latest, c.likely, c.latest)
			}
		})
	}
}
