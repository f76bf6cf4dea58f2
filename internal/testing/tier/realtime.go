package tier

import (
	"testing"
	"time"
)

// StallNote begins the line that RealTime adds to the output of a failed test. Command runner looks for it.
const StallNote = "the machine stalled during this test"

// minStall is the delay from which a measurement is in doubt. A busy but healthy machine with two cores wakes a process
// within 14 ms in 999 of 1000 cases.
const minStall = 50 * time.Millisecond

// RealTime marks a test whose result depends on the real clock, such as one that measures a gap on real sockets. It
// watches for stalls of the process. If the test fails and there was one, it adds StallNote to the output. The make
// targets then run the test once more, alone, and that result counts.
func RealTime(t testing.TB) {
	done := make(chan struct{})
	longest := make(chan time.Duration)
	started := time.Now()
	go func() { longest <- longestStall(started, done) }()

	t.Cleanup(func() {
		close(done)
		if stall := <-longest; t.Failed() && stall >= minStall {
			t.Logf("%s, for up to %v", StallNote, stall.Round(time.Millisecond))
		}
	})
}

// longestStall wakes up at short intervals until done is closed, and returns the longest delay.
func longestStall(last time.Time, done <-chan struct{}) (longest time.Duration) {
	const interval = 20 * time.Millisecond

	for {
		select {
		case <-done:
			return max(longest, time.Since(last)-interval)
		case <-time.After(interval):
			now := time.Now()
			longest = max(longest, now.Sub(last)-interval)
			last = now
		}
	}
}
