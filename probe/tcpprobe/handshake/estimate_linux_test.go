package handshake

import (
	"testing"
	"time"
)

func TestEstimate(t *testing.T) {
	const ms = time.Millisecond

	for name, c := range map[string]struct {
		silent, pause, seen time.Duration
		sentAgain           int

		rtt      time.Duration
		repeated int
	}{
		"on time":                    {silent: 20 * ms, pause: 5 * ms, seen: 26 * ms, rtt: 23 * ms},
		"a late look":                {silent: 20 * ms, pause: 5 * ms, seen: 300 * ms},
		"stopped for seconds":        {silent: ms, pause: ms, seen: 4000 * ms, sentAgain: 3},
		"the first SYN was lost":     {silent: 990 * ms, pause: 25 * ms, seen: 1016 * ms, sentAgain: 1, rtt: 1003 * ms, repeated: 1},
		"lost, and stopped later":    {silent: 1010 * ms, pause: 25 * ms, seen: 4000 * ms, sentAgain: 3, repeated: 1},
		"a slow answer to the first": {silent: 920 * ms, pause: 25 * ms, seen: 946 * ms, rtt: 933 * ms},
	} {
		if rtt, repeated := estimate(c.silent, c.pause, c.seen, c.sentAgain); rtt != c.rtt || repeated != c.repeated {
			t.Errorf("%s: %v and %d repeated, want %v and %d", name, rtt, repeated, c.rtt, c.repeated)
		}
	}
}
