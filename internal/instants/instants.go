// Package instants has min and max for time.Time, and moves stored times to another clock.
package instants

import "time"

// Earlier returns the earlier of two instants, or a if they are equal.
func Earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}

	return a
}

// Later returns the later of two instants, or a if they are equal.
func Later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}

	return a
}
