package scorecard

import (
	"math/rand/v2"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// referenceAlarms plays the rule that the agents are compared with, and returns when it fires. The rule pings the faulty
// line once a second. It fires when the mean round trip of a minute has been 20 ms above the usual for a minute, and again
// only after it has been below. The usual is the mean of the first minute. It ignores lost pings.
func referenceAlarms(c Case, n *fault.Network, until time.Duration) (alarms []time.Duration) {
	const window, above = 60, 20 * time.Millisecond

	f, rng := c.Faults[0], rand.New(rand.NewPCG(c.Seed, 0x70696e67))
	far, link := f.Nodes[0], max(f.Link, 0)

	var (
		trips   [window]time.Duration // zero: lost
		usual   time.Duration
		highFor int
	)
	for k := 0; time.Duration(k)*time.Second < until; k++ {
		now := time.Duration(k) * time.Second
		there, arrives := n.Deliver(1, far, link, now, rng)
		home, returns := n.Deliver(far, 1, link, now+there, rng)
		if trips[k%window] = 0; arrives && returns {
			trips[k%window] = there + home
		}

		switch mean := meanOfAnswered(trips[:]); {
		case k < window:
			usual = mean
		case mean < usual+above:
			highFor = 0
		default:
			if highFor++; highFor == window {
				alarms = append(alarms, now)
			}
		}
	}
	return alarms
}

func meanOfAnswered(trips []time.Duration) time.Duration {
	var sum, answered time.Duration
	for _, trip := range trips {
		if trip > 0 {
			sum, answered = sum+trip, answered+1
		}
	}
	return sum / max(answered, 1)
}
