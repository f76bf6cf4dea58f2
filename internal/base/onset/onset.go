// Package onset has the stages in which new loss becomes a property of its line. The survey, the incidents and the alerts
// must agree on them, or one fault sends two messages.
package onset

import (
	"math"
	"time"
)

const (
	// Placed is how long loss takes to show on all its paths. A warning before that would name the first path, and be
	// followed at once by a message about the whole fault.
	Placed = 4 * time.Second

	// Steady is how long loss must last to be a property.
	Steady = 30 * time.Second

	// Judged is when the model has judged that property, and the signs from before have faded.
	Judged = Steady + 15*time.Second
)

// FewLost is the least number of lost packets that makes a figure.
const FewLost = 3

// MostLoss is the share of lost packets up to which loss always becomes a property.
const MostLoss = 0.08

// Weekly is the rate of token losses, per hour, from which a line is announced.
const Weekly = 1.0 / (7 * 24)

// SurelyTooMuch reports whether a count is above MostLoss by more than chance explains. The first few lost packets of a
// line often show twice its loss.
func SurelyTooMuch(lost, sent uint64) bool {
	return float64(lost)-2*math.Sqrt(float64(lost)) > MostLoss*float64(sent)
}

// Flapping is the number of outages after which the agent expects a link to fail again.
const Flapping = 3

// LongestSpell returns the longest gap that can belong to a line although it has come only once.
func LongestSpell(token time.Duration) time.Duration { return token / 2 }

// LongestDropout returns the longest gap that can belong to a line if it recurs. The warning of a real cut waits for that
// long, and must still come before the new membership.
func LongestDropout(token, membership time.Duration) time.Duration {
	const most = 5 * time.Second

	return max(LongestSpell(token), min(most, 2*membership/3))
}
