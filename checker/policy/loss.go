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

// reaches reports whether the packet loss has reached a limit. before is the last result. A short measurement keeps that result
// until it differs from the limit by more than chance explains. A long measurement that has reached the limit must fall LossLeeway
// below it. Both rules keep the level from flapping.
func (c Count) reaches(limit Packets, before bool) bool {
	expected := float64(limit) * float64(max(c.Sent, 1))
	excess := float64(c.Lost) - expected

	switch {
	case c.Lost == 0:
		return false
	case c.Over >= WellCounted:
		return excess >= 0 || (before && c.Share() >= limit-LossLeeway)
	case math.Abs(excess) <= ByChance*math.Sqrt(expected):
		return before
	}

	return excess > 0
}
