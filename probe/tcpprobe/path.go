package tcpprobe

import (
	"cmp"
	"errors"
	"math/bits"
	"slices"
	"syscall"
	"time"
)

// Path is what probes show about the path to a server.
type Path struct {
	State    State
	Since    time.Time     // when State began; for Silent, when the first probe without an answer was sent
	Answered time.Time     // when the newest probe that the server accepted was sent; zero: none was
	RTT      time.Duration // smoothed; 0: unknown
	Loss     float64       // share of the last minute's probes whose first SYN had no answer, without those of a cut
	Lossy    bool          // that share is a tenth or more, and the loss continues
}

// State is the state of a Path.
type State uint8

// States of a Path.
const (
	Unknown State = iota
	Open          // the server answers
	Closed        // its host, or a firewall, refuses the connection
	Silent        // nothing answers
)

const (
	every    = time.Second
	lifetime = 4 * time.Second // of a probe; TCP repeats its SYN meanwhile
	synEvery = time.Second     // the shortest time between those repetitions

	// A path is silent after a burst of probes without an answer, and not before shortestCut.
	burst       = 8
	burstEvery  = 100 * time.Millisecond
	shortestCut = 1500 * time.Millisecond

	// A path is lossy if it has lost lossyFrom of the last window probes, and one in the last half of them.
	window    = 60
	lossyFrom = 6
)

// attempt is one probe.
type attempt struct {
	sent   time.Time
	sample bool // it counts for the loss: it is not part of a burst
}

// result is the end of an attempt.
type result struct {
	attempt
	address  int // index of the address that it went to
	rtt      time.Duration
	repeated int
	err      error
}

// tracker decides when to probe, and what the answers mean. It has no clock.
type tracker struct {
	path       Path
	latest     time.Duration // round trip
	regular    time.Time     // when the last probe outside of a burst was sent
	heard      time.Time     // when the newest probe with any answer was sent
	unanswered []time.Time   // when the first probes after that one were sent
	lost       uint64        // one bit for each sample, the newest lowest
	samples    int
}

// patience returns how long an answer may take.
func (t *tracker) patience() time.Duration {
	if t.path.RTT == 0 {
		return time.Second
	}

	return max(t.path.RTT, t.latest)*5/4 + burstEvery
}

// regularDue returns when the next probe outside of a burst is due.
func (t *tracker) regularDue() time.Time {
	if t.path.State == Silent {
		return t.regular.Add(lifetime)
	}

	return t.regular.Add(every)
}

// probeDue returns when the next probe is due.
func (t *tracker) probeDue() time.Time {
	n := len(t.unanswered)
	if t.path.State == Silent || n == 0 || n >= burst {
		return t.regularDue()
	}

	overdue := t.unanswered[0].Add(t.patience())
	next := slices.MaxFunc([]time.Time{overdue, t.unanswered[n-1].Add(burstEvery)}, time.Time.Compare)

	return slices.MinFunc([]time.Time{next, t.regularDue()}, time.Time.Compare)
}

// silentDue returns when the path is silent unless an answer arrives. It returns false until a whole burst was sent.
func (t *tracker) silentDue() (time.Time, bool) {
	if t.path.State == Silent || len(t.unanswered) < burst {
		return time.Time{}, false
	}

	times := []time.Time{t.unanswered[0].Add(shortestCut), t.unanswered[burst-1].Add(t.patience())}

	return slices.MaxFunc(times, time.Time.Compare), true
}

// wake returns when step has something to do.
func (t *tracker) wake() time.Time {
	if silent, ok := t.silentDue(); ok && silent.Before(t.probeDue()) {
		return silent
	}

	return t.probeDue()
}

// step judges the silence so far, and returns a probe if one is due.
func (t *tracker) step(now time.Time) (attempt, bool) {
	if silent, ok := t.silentDue(); ok && !now.Before(silent) {
		t.enter(Silent, t.unanswered[0])
	}
	if now.Before(t.probeDue()) {
		return attempt{}, false
	}

	a := attempt{sent: now, sample: !now.Before(t.regularDue())}
	if a.sample {
		t.regular = now
	}
	if len(t.unanswered) < burst {
		t.unanswered = append(t.unanswered, now)
	}

	return a, true
}

// end takes the result of a probe.
func (t *tracker) end(r result) {
	refused := errors.Is(r.err, syscall.ECONNREFUSED)
	if r.sample && !refused && t.path.State == Open && !r.sent.Before(t.path.Since) {
		t.count(r.err != nil || r.repeated > 0)
	}

	sent := r.sent.Add(time.Duration(r.repeated) * synEvery)
	if r.err != nil && !refused || sent.Before(t.heard) {
		return
	}

	t.heard = sent
	t.unanswered = slices.DeleteFunc(t.unanswered, func(at time.Time) bool { return !at.After(sent) })
	if refused {
		t.enter(Closed, sent)
		return
	}

	t.enter(Open, sent)
	t.path.Answered = sent
	if r.repeated == 0 && r.rtt > 0 {
		t.latest = r.rtt
		t.path.RTT = (3*cmp.Or(t.path.RTT, r.rtt) + r.rtt) / 4
	}
}

func (t *tracker) enter(state State, since time.Time) {
	if t.path.State != state {
		t.path.State = state
		t.path.Since = since
	}
}

// count adds a sample to the loss.
func (t *tracker) count(lost bool) {
	t.samples = min(t.samples+1, window)
	t.lost = t.lost << 1 & (1<<window - 1)
	if lost {
		t.lost |= 1
	}

	losses := bits.OnesCount64(t.lost)
	t.path.Loss = float64(losses) / float64(t.samples)
	t.path.Lossy = losses >= lossyFrom && bits.TrailingZeros64(t.lost) < window/2
}
