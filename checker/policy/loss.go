package policy

import (
	"math"
	"time"
)

// Packets is a share of the packets that were sent in one direction. A provider measures the same.
type Packets float64

// RoundTrips is a share of the probes that got no answer. Each consists of two packets.
type RoundTrips float64

// RoundTrips returns the share of round trips that are lost if both directions lose that share of their packets.
func (p Packets) RoundTrips() RoundTrips { return RoundTrips(1 - (1-p)*(1-p)) }

// Count is how many packets a place has lost in some time.
type Count struct {
	Lost, Sent uint64
	Over       time.Duration
}

// Share returns the share of the packets that were lost.
func (c Count) Share() Packets { return Packets(float64(c.Lost) / float64(max(c.Sent, 1))) }

// reaches reports whether a count has reached a limit. A young count must be beyond chance, and keeps its last result
// until it is. An old one must fall LossLeeway below the limit.
func (c Count) reaches(limit Packets, before bool) bool {
	expected := float64(limit) * float64(max(c.Sent, 1))
	excess := float64(c.Lost) - expected

	switch {
	case c.Lost == 0:
		return false
	case c.Over >= WellCounted:
		return excess >= 0 || before && c.Share() >= limit-LossLeeway
	case math.Abs(excess) <= ByChance*math.Sqrt(expected):
		return before
	}

	return excess > 0
}
