package stats

import "time"

// port is what the kernel has told about this host's own send queue.
type port struct {
	known bool
	left  uint32        // the newest probe that has left the queue
	wait  time.Duration // of that probe, or so far of the next one
	at    int64         // when that was so
}

// longestHold is the longest time for which a probe may stay in the queue before its silence counts. A port that sends
// nothing for longer has failed.
const longestHold = 3 * time.Second

// waitAt returns Summary.PortWait.
func (q *port) waitAt(now int64) time.Duration {
	if time.Duration(now-q.at) > maxLostAfter {
		return 0
	}
	return q.wait
}

// Waited records that a probe left this host's send queue at an instant, and how long it had waited there.
func (p *Path) Waited(seq uint32, at time.Time, wait time.Duration) {
	if p.lookup(seq) == nil {
		return
	}

	p.port = port{known: true, left: seq, wait: wait, at: p.since(at)}
	if before(p.newest.seq, seq) {
		p.slow = max(p.slow, min(wait, longestHold))
	}
}

// MayBeHeld reports whether a probe is overdue that the kernel has not seen leave, while the peer's packets arrive. Either
// it is still in this host's send queue, or this host has dropped it.
func (p *Path) MayBeHeld(now time.Time) bool {
	t := p.since(now)
	sent, waiting := p.waiting()
	age := time.Duration(t - sent)
	if !waiting || age <= p.overdue() || age > longestHold {
		return false
	}

	allOthersLeft := p.port.known && p.newest.known && p.port.left == p.newest.seq
	return allOthersLeft && time.Duration(t-p.heard.last) < 4*p.cfg.Interval
}

// Held records that this host's send queue still has the probe of MayBeHeld. It is then slow, and not overdue.
func (p *Path) Held(now time.Time) {
	sent, waiting := p.waiting()
	if !waiting {
		return
	}

	p.port.at = p.since(now)
	p.port.wait = time.Duration(p.port.at - sent)
	p.slow = max(p.slow, p.port.wait)
}

// PortWait returns Summary.PortWait at a lower cost.
func (p *Path) PortWait(now time.Time) time.Duration { return p.port.waitAt(p.since(now)) }
