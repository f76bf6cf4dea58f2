package slowfault

import (
	"testing"
	"time"
)

// TestFigures: a count is true if it fits the time that it names. The true ones were sent beside real Corosync.
func TestFigures(t *testing.T) {
	const s = time.Second

	steady := Line{Kind: Steady, Loss: 0.018, Lasts: time.Hour}
	pulses := UnevenLoss(0, 8*time.Minute)

	for _, c := range []struct {
		line    Line
		at      time.Duration
		subject string
		isTrue  bool
	}{
		{steady, 23 * s, "c1 loses packets (20 of 2494 in 31 s)", true},
		{steady, 300 * s, "c1 loses packets (20 of 2494 in 31 s)", false},
		{steady, 745 * s, "c1 loses 1.8 % of its packets (1032 of 57304 in 12 min)", true},
		{steady, 745 * s, "c1 loses 0.9 % of its packets (516 of 57304 in 12 min)", false},
		{pulses, 24 * s, "the line loses packets (149 of 1500 in 10 s)", true},
		{pulses, 24 * s, "the line loses packets (70 of 1500 in 10 s)", false},
		{pulses, 264 * s, "the line loses 1.1 % of its packets (223 of 20482 in 4.3 min)", true},
		{pulses, 264 * s, "the line loses 17 % of its packets (3482 of 20482 in 4.3 min)", false},
	} {
		r := Result{Line: c.line}
		r.checkFigure(c.subject, c.at)

		if isTrue := len(r.Violations) == 0; isTrue != c.isTrue {
			t.Errorf("%q after %v: the violations are %v", c.subject, c.at, r.Violations)
		}
	}
}
