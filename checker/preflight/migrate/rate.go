package migrate

import (
	"fmt"
	"time"
)

// Rate is in KiB/s, the unit of Proxmox VE's bwlimit.
type Rate int64

// MiB is one MiB/s.
const MiB Rate = 1024

// RateOf returns the rate at which so many bytes pass in a time.
func RateOf(bytes int64, d time.Duration) Rate {
	if d <= 0 {
		return 0
	}

	return Rate(float64(bytes) / 1024 / d.Seconds())
}

// Bytes returns how many bytes pass in a time.
func (r Rate) Bytes(d time.Duration) int64 { return int64(float64(r) * 1024 * d.Seconds()) }

// timeFor returns how long some bytes take, or 0 if the rate is 0.
func (r Rate) timeFor(bytes int64) time.Duration {
	if r <= 0 {
		return 0
	}

	return time.Duration(float64(bytes) / 1024 / float64(r) * float64(time.Second))
}

// String formats the rate, and never rounds up: "640 KiB/s", "1.2 MiB/s", "80 MiB/s".
func (r Rate) String() string {
	tenths := r % MiB * 10 / MiB

	switch {
	case r < MiB:
		return fmt.Sprintf("%d KiB/s", int64(r))
	case r < 10*MiB && tenths > 0:
		return fmt.Sprintf("%d.%d MiB/s", int64(r/MiB), int64(tenths))
	}

	return fmt.Sprintf("%d MiB/s", int64(r/MiB))
}

// withReserve returns the limit to advise after a rate did no harm. It is a tenth lower, because a rate just above a
// line's capacity fills its queue too slowly to show in a short time.
func (r Rate) withReserve() Rate {
	limit := r * 9 / 10
	if limit >= 10*MiB {
		return limit - limit%MiB
	}

	return limit
}
