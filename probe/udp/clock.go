package udp

import (
	"math"
	"time"
)

// clock converts the kernel's wall-clock timestamps to instants. It accepts a timestamp if the wall clock was not
// stepped between the timestamp and its reading (two steps that cancel out are not detected), and if its age is
// possible: a datagram read from a queue arrived after the queue was last empty.
type clock struct {
	base   time.Time
	offset int64         // wall - mono of the last reading
	gap    time.Duration // of the last reading
}

// reading is the wall clock and the monotonic clock, read together.
type reading struct {
	t    time.Time     // has both
	wall int64         // nanoseconds since 1970
	mono time.Duration // since the clock was created
	gap  time.Duration // maximum time between reading the two
}

const (
	// readTogether is the maximum time between reading the two clocks. If the process is descheduled in between, both
	// are read again.
	readTogether = 20 * time.Microsecond
	// stepTolerance is the maximum change of wall minus monotonic clock that does not count as a step. NTP slews both
	// clocks alike, so their difference changes only if the wall clock is stepped.
	stepTolerance = 200 * time.Microsecond
	// ahead is how far a timestamp may lie in the future because of rounding, relative to a later reading.
	ahead = 50 * time.Microsecond
	// behind is how much earlier than its arrival in the queue a datagram can have been stamped, because softirqs can
	// be delayed.
	behind = 100 * time.Millisecond
)

func newClock(now time.Time) *clock {
	c := &clock{base: now}
	r := c.read()
	c.offset, c.gap = r.wall-int64(r.mono), r.gap
	return c
}

// read reads both clocks, close together if possible.
func (c *clock) read() reading {
	best := reading{gap: math.MaxInt64}
	for range 4 {
		// time.Now reads the wall clock, then the monotonic one: the second wall reading lies between the two monotonic ones.
		before, now := time.Now(), time.Now()
		if gap := now.Sub(before); gap < best.gap {
			best = reading{t: now, wall: now.UnixNano(), mono: now.Sub(c.base), gap: gap}
		}
		if best.gap <= readTogether {
			break
		}
	}
	return best
}

// observe records a reading and reports whether the wall clock was stepped since the previous one.
func (c *clock) observe(r reading) (stepped bool) {
	off := r.wall - int64(r.mono)
	stepped = time.Duration(off-c.offset).Abs() > stepTolerance+r.gap+c.gap
	c.offset, c.gap = off, r.gap
	return stepped
}

// queue is the state that clock needs to judge timestamps read from one queue.
type queue struct {
	empty   time.Duration // monotonic time at which it was last found empty
	suspect bool          // the wall clock was stepped since
}

// drained records whether the queue was empty at r. It must be called after its timestamps have been judged.
func (q *queue) drained(r reading, isEmpty bool) {
	if isEmpty {
		q.empty, q.suspect = r.mono, false
	}
}

// instant returns the instant of a timestamp (nanoseconds since 1970) that was read from q just before r. It returns r
// and false if the timestamp is not plausible.
func (q *queue) instant(r reading, stamp int64) (time.Time, bool) {
	if stamp == 0 || q.suspect {
		return r.t, false
	}
	age := time.Duration(r.wall - stamp)
	if age < -ahead || age > r.mono-q.empty+behind {
		return r.t, false
	}
	return r.t.Add(-max(age, 0)), true
}
