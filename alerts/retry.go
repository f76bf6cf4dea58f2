package alerts

import (
	"errors"
	"time"
)

// The backoff after failed calls for one alert doubles from firstPause up to a maximum.
const (
	firstPause       = time.Second
	maxPause         = 5 * time.Minute // also the longest Retry-After that is honored
	maxCriticalPause = 30 * time.Second
)

// failed records a failed call.
func (l *ledger) failed(now time.Time, m due, err error) {
	asked := retryAfter(err)
	l.failing, l.updated = true, now
	l.blockedUntil = now.Add(min(asked, maxPause))
	current := l.due[m.name]
	if current == nil || current.since != m.since {
		// Another notification has become due for this alert, and does not inherit the backoff.
		return
	}
	limit := maxPause
	if m.urgent() {
		limit = maxCriticalPause
	}
	if permanent(err) {
		current.refused++
	}
	if current.refused > 1 {
		// Somebody has to correct the configuration, so early retries are useless. A single refusal is not proof: it may come from a
		// proxy whose service is restarting.
		asked = limit
	}
	current.after = now.Add(min(max(firstPause<<min(current.fails, 20), asked), limit))
	current.fails++
	// Withdraw the claim, so that a peer that can reach the receiver takes over.
	current.claimed = time.Time{}
}

// retryAfter returns the pause that a receiver has asked for with an error, or 0.
func retryAfter(err error) time.Duration {
	var e interface{ RetryAfter() time.Duration }
	if !errors.As(err, &e) {
		return 0
	}
	return e.RetryAfter()
}

// permanent reports whether an error will last until somebody corrects its cause.
func permanent(err error) bool {
	var e interface{ Permanent() bool }
	return errors.As(err, &e) && e.Permanent()
}
