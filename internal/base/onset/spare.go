package onset

import (
	"cmp"
	"math"
	"time"
)

const (
	// FailingLoss is the default share of lost packets from which a link cannot replace another one.
	FailingLoss = 0.01

	// A link that has reached the limit must fall this far below it.
	leeway = 0.005

	// A count over less than wellCounted may have reached that share by chance.
	wellCounted = 10 * time.Minute
)

// NoSpare reports whether a link loses the share failing, and so cannot replace another one. Zero stands for FailingLoss.
// If that was so before, a little less is enough, so that the verdict does not come and go. In the first minutes it
// follows the count, as far as chance does not explain that.
func NoSpare(lost, sent uint64, over time.Duration, failing float64, before bool) bool {
	const deviations = 3

	count, limit := float64(lost), cmp.Or(failing, FailingLoss)*float64(max(sent, 1))

	switch {
	case over >= wellCounted:
		return count >= limit || before && count >= limit-leeway*float64(sent)
	case math.Abs(count-limit) <= deviations*math.Sqrt(limit):
		return before
	}
	return count > limit
}

// LikelyNoSpare reports whether a count has reached the limit of NoSpare, if only by chance.
func LikelyNoSpare(lost, sent uint64, failing float64) bool {
	return NoSpare(lost, sent, wellCounted, failing, false)
}
