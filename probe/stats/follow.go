package stats

import (
	"slices"
	"time"
)

// A reflector stamps a reply before it passes it to its kernel. If it loses the processor in between, that time looks
// like network delay: up to a whole time slice, and many on a busy host. The next reply contains the time when the
// kernel really sent the previous one. So the RTT of a reply, and a gap that consists only of its delay, are held back
// until the next reply.

// held is the newest reply while it is held back.
type held struct {
	sampled bool // its RTT will be counted
	rtt     time.Duration
	t       int64
	ends    bool // it may end a gap
	ending  ending

	late [16]time.Duration // Late of the newest replies
	next int
}

// queued records how late a reply left, and returns how much of that it waited in a queue. Some reflectors
// tell when a reply left their port. A busy host sends some replies on time, and a full port none.
func (h *held) queued(late time.Duration) time.Duration {
	h.late[h.next] = late
	h.next = (h.next + 1) % len(h.late)
	if late < time.Millisecond {
		return 0
	}
	return max(slices.Min(h.late[:]), 0)
}

// holdFor is the maximum time for which a reply is held back, in intervals.
const holdFor = 3

// follow corrects the held reply with the Late value of a new one, and counts it.
func (p *Path) follow(r Reply) {
	h := &p.held
	if r.Followed {
		p.holds = true
		late := r.Late - h.queued(r.Late)
		h.rtt -= lateness(late, h.rtt)
		h.ending.reply.RTT -= lateness(late, h.ending.reply.RTT)
	}
	p.release()
}

// lateness returns late, or 0 if it is implausible: negative or longer than the round trip.
func lateness(late, rtt time.Duration) time.Duration {
	if late < 0 || late > rtt {
		return 0
	}
	return late
}

// release counts the held reply.
func (p *Path) release() {
	h := &p.held
	if h.ends {
		p.closeGap(&h.ending)
	}
	if h.sampled {
		p.sample(h.t, h.rtt)
	}
	h.ends, h.sampled = false, false
}

// releaseOld counts a held reply that has had no successor for too long.
func (p *Path) releaseOld(now int64) {
	if (p.held.ends || p.held.sampled) && time.Duration(now-p.held.t) > holdFor*p.cfg.Interval {
		p.release()
	}
}
