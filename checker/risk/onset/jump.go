package onset

import (
	"math"
	"slices"
	"time"
)

// Loss is some packets that were found lost at one moment.
type Loss struct {
	At      time.Time
	Packets uint64
}

// Jump returns when a loss really began. Most lines lose a stray packet now and then, and
// a count that began with it would show a third of the new loss. If the loss has been even since from, Jump returns that time.
func Jump(now, from time.Time, losses []Loss) time.Time {
	const (
		// leastEvidence is the logarithm of a likelihood ratio.
		leastEvidence = 4

		// At most one lost packet in strayAmong is a stray one. More are a loss of their own, which now has a burst.
		strayAmong = 4
	)

	var lost, before uint64
	for _, l := range losses {
		lost += l.Packets
	}

	began, best := from, likelihood(lost, now.Sub(from))+leastEvidence
	for _, l := range slices.SortedFunc(slices.Values(losses), func(a, b Loss) int { return a.At.Compare(b.At) }) {
		if strayAmong*before > lost {
			break
		}

		calm, lossy := l.At.Sub(from), now.Sub(l.At)
		rises := float64(before)*lossy.Seconds() < float64(lost-before)*calm.Seconds()

		if fit := likelihood(before, calm) + likelihood(lost-before, lossy); rises && fit > best {
			began, best = l.At, fit
		}
		before += l.Packets
	}

	return began
}

// likelihood is the logarithm of the likelihood of an even loss, apart from a constant. Less than a second shows no rate.
func likelihood(lost uint64, over time.Duration) float64 {
	if lost == 0 {
		return 0
	}
	return float64(lost) * math.Log(float64(lost)/max(over.Seconds(), 1))
}
