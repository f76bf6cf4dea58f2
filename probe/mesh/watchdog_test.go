package mesh

import (
	"testing"
	"time"
)

// TestWatchdog checks that a node's statement about its watchdog arrives unchanged, also with times that have passed.
func TestWatchdog(t *testing.T) {
	const s = time.Second
	for _, w := range []Watchdog{
		{},
		{Known: true, Armed: 1, Counting: 2, Listens: true, Up: 900 * 24 * time.Hour},
		{Known: true, Armed: 2, Counting: 2, Up: 20 * s, ResetAgo: 35500 * time.Millisecond, WasReset: true},
		{
			Known: true, Armed: 1, Counting: 1, Cause: 5, Expired: true, Timed: true,
			Deadline: -14 * s, NoReturn: [3]time.Duration{-2 * s, -s, 0}, Reset: [3]time.Duration{7 * s, 8 * s, 9 * s},
		},
	} {
		got, err := Decode(Encode(nil, PeerStatus{Node: 2, Watchdog: w}))
		if err != nil || got.Watchdog != w {
			t.Errorf("%+v became %+v (%v)", w, got.Watchdog, err)
		}
	}
}

// TestDurationsAreBounded checks that no sum of a peer's durations can overflow.
func TestDurationsAreBounded(t *testing.T) {
	const century = 100 * 365 * 24 * time.Hour

	got, err := Decode(Encode(nil, PeerStatus{Pause: century, Watchdog: Watchdog{Known: true, Up: century, ResetAgo: -century}}))
	if w := got.Watchdog; err != nil || got.Pause != maxDuration || w.Up != maxDuration || w.ResetAgo != -maxDuration {
		t.Errorf("got %+v, %v", got, err)
	}
}
