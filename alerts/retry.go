package alerts

import (
	"errors"
	"time"
)

// The pauses after failed calls about one alert double from the first to the longest.
const (
	firstPause       = time.Second
	maxPause         = 5 * time.Minute // also the longest Retry-After that is honored
	maxCriticalPause = 30 * time.Second
)

// failed records a failed call.
func (l *ledger) failed(now time.Time, m due, err error) {
	asked := retryAfter(err)
	l.failing, l.updated = true, now
	l.hold = now.Add(min(asked, maxPause))
	current := l.due[m.name]
	if current == nil || current.since != m.since { // another message is due by now
		return
	}
	limit := maxPause
	if m.urgent() {
		limit = maxCriticalPause
	}
	if permanent(err) {
		current.refused++
	}
	if current.refused > 1 { // a single refusal may come from a proxy whose service restarts
		asked = limit
	}
	current.after = now.Add(min(max(firstPause<<min(current.fails, 20), asked), limit))
	current.fails++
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
