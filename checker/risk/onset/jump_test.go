package onset_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
)

// TestJump draws ten seconds of lost packets, whose rate changes after seven.
func TestJump(t *testing.T) {
	const cases, leastRight = 1000, 900

	from := time.Unix(1e9, 0)
	change, now := from.Add(7*time.Second), from.Add(10*time.Second)

	for name, c := range map[string]struct {
		before, after float64 // lost packets a second
		began         time.Time
	}{
		"a jump after stray packets": {0.15, 6, change},
		"light and even":             {1, 1, from},
		"heavy and even":             {20, 20, from},
		"less than before":           {6, 0.15, from},
	} {
		rng := rand.New(rand.NewPCG(1, 1))

		right := 0
		for range cases {
			losses := append(drawLosses(rng, change, now, c.after), drawLosses(rng, from, change, c.before)...)

			began := onset.Jump(now, from, losses)
			if began.Sub(c.began).Abs() < time.Second {
				right++
			}
		}

		t.Logf("%s: %d of %d are right within a second", name, right, cases)
		if right < leastRight {
			t.Error("that is too few")
		}
	}
}

func drawLosses(rng *rand.Rand, from, until time.Time, perSecond float64) (all []onset.Loss) {
	pause := func() time.Duration { return time.Duration(rng.ExpFloat64() / perSecond * float64(time.Second)) }

	for at := from.Add(pause()); at.Before(until); at = at.Add(pause()) {
		all = append(all, onset.Loss{At: at, Packets: 1})
	}
	return all
}
