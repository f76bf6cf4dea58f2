package lines

import (
	"testing"
	"time"
)

// TestLuckIsNoRepair: the cost does not vanish with the only trial that has lost the token.
func TestLuckIsNoRepair(t *testing.T) {
	const token = 3 * time.Second

	s := interruptions{slot: time.Second, now: 3600, unseen: &interruption{trials: 400, losses: 1}}
	for from := 0; from < s.now; from += 60 {
		s.all = append(s.all, &interruption{from: from, until: from + 1, trials: 20})
	}

	before := s.estimate(token).rate
	s.unseen, s.now = &interruption{trials: 400}, 2*s.now

	if after := s.estimate(token).rate; before == 0 || after != before/2 {
		t.Errorf("%g an hour, and %g after twice the time", before, after)
	}
}

// TestForeseenInterruptionProvesNothing: it gives the rate no lower bound, and no high rate once a milder one has replaced it.
func TestForeseenInterruptionProvesNothing(t *testing.T) {
	const token = 3 * time.Second

	s := interruptions{slot: time.Second, now: 3600, unseen: &interruption{trials: 200, losses: 40}}
	for from := 0; from < s.now; from += 60 {
		s.all = append(s.all, &interruption{from: from, until: from + 1, trials: 20})
	}

	if rate := (parts{interruptions: new(s.estimate(token))}).sum(); rate.PerHour < 0.1 || rate.Low > 0 || rate.Telling() {
		t.Errorf("with it %+v", *rate)
	}

	s.unseen = &interruption{trials: 400}
	if rate := s.estimate(token).rate; rate != maxHeld {
		t.Errorf("without it %g an hour", rate)
	}
}
