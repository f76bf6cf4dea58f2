package alerts

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// flood opens, raises and ends incidents at random for five minutes.
func flood(s *inputs, random *rand.Rand) {
	for range 60 {
		key := fmt.Sprint(random.IntN(8))
		if _, open := s.open[key]; open && random.IntN(2) == 0 {
			s.end(key)
		} else {
			s.begin(key, checker.Critical)
		}
		s.pass(time.Duration(1+random.IntN(9)) * time.Second)
	}
}

// TestNoStreamFloods: whatever the checker reports, a receiver gets no more than the limit.
func TestNoStreamFloods(t *testing.T) {
	for seed := range uint64(3) {
		calls := play(t, &notifier{}, Config{SendResolved: true, Repeat: time.Minute}, func(s *inputs) {
			flood(s, rand.New(rand.NewPCG(seed, 0)))
		})

		if len(calls) != policy.MaxMessages {
			t.Errorf("seed %d: %q", seed, calls)
		}
	}
}

// TestLimitLosesNothing: an urgent alert passes the limit, and what was held back is sent when there is room.
func TestLimitLosesNothing(t *testing.T) {
	calls := play(t, &notifier{}, Config{}, func(s *inputs) {
		for key := range policy.MaxMessages {
			s.begin(fmt.Sprint(key), checker.Critical)
			s.pass(time.Second)
		}

		s.begin("host/disk", checker.Critical)
		s.begin("votes/forced", checker.Critical)
		s.pass(policy.Window)
	})

	if got, want := strings.Join(calls[policy.MaxMessages:], ", "), "6s votes/forced firing new, 10m0s host/disk firing new"; got != want {
		t.Errorf("after the limit: %s, want %s", got, want)
	}
}
