package lines

import (
	"testing"
	"time"
)

// TestLuckIsNoRepair: the cost does not vanish with the only trial that has lost the token.
func TestLuckIsNoRepair(t *testing.T) {
	const token = 3 * time.Second

	s := spells{slot: time.Second, now: 3600, unseen: &spell{trials: 400, losses: 1}}
	for from := 0; from < s.now; from += 60 {
		s.all = append(s.all, &spell{from: from, until: from + 1, trials: 20})
	}

	before := s.estimate(token).rate
	s.unseen, s.now = &spell{trials: 400}, 2*s.now

	if after := s.estimate(token).rate; before == 0 || after != before/2 {
		t.Errorf("%g an hour, and %g after twice the time", before, after)
	}
}
