// Package onset has what the loss analysis and its readers must agree on: when new loss becomes a property of its line.
package onset

import (
	"math"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// Steady is how long loss must last to be a property. Its warning is then due.
const Steady = policy.WarnAfter

// MaxLoss is the share of lost packets up to which loss always becomes a property.
const MaxLoss = 0.08

// Weekly is the rate of token losses, per hour, from which a line is announced.
const Weekly = policy.Weekly

// SurelyTooMuch reports whether a count is above MaxLoss by more than chance explains. The first few lost packets of a
// line often show twice its loss.
func SurelyTooMuch(lost, sent uint64) bool {
	return float64(lost)-2*math.Sqrt(float64(lost)) > MaxLoss*float64(sent)
}

// LongestInterruption returns the longest gap that can belong to a line although it has come only once.
func LongestInterruption(token time.Duration) time.Duration { return token / 2 }

// LongestDropout returns the longest gap that can belong to a line if it recurs. A longer one would cost members.
func LongestDropout(token, membership time.Duration) time.Duration {
	const most = 5 * time.Second

	return max(LongestInterruption(token), min(most, 2*membership/3))
}
