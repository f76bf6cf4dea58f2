package tier

import "math"

// badLuck is the share of runs in which a series may fail although nothing has become worse.
const badLuck = 0.001

// MostMisses returns the number of misses that chance explains in n cases, each of which misses at that rate.
func MostMisses(n int, rate float64) int {
	exactly := math.Pow(1-rate, float64(n))
	atMost := exactly

	misses := 0
	for misses < n && atMost < 1-badLuck {
		exactly *= float64(n-misses) / float64(misses+1) * rate / (1 - rate)
		atMost += exactly
		misses++
	}
	return misses
}
