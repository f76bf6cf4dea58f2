package onset

import (
	"math"
	"time"
)

const (
	// A link that loses spareLoss of its packets cannot replace another one.
	spareLoss = 0.01

	// A count over less than wellCounted may have reached that share by chance.
	wellCounted = 10 * time.Minute
)

// NoSpare reports whether a link loses too much to replace another one. If that was so before, half the loss is enough, so
// that the verdict does not come and go. In the first minutes it follows the count, as far as chance does not explain that.
func NoSpare(lost, sent uint64, over time.Duration, before bool) bool {
	const deviations = 3

	count, limit := float64(lost), spareLoss*float64(max(sent, 1))

	switch {
	case over >= wellCounted:
		return count >= limit || before && count >= limit/2
	case math.Abs(count-limit) <= deviations*math.Sqrt(limit):
		return before
	}
	return count > limit
}
