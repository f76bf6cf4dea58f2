package stats

import "time"

// port is what the kernel has told about this host's own send queue.
type port struct {
	known bool
	left  uint32        // the newest probe that has left the queue
	wait  time.Duration // of that probe
	at    int64         // when it left
}

// longestHold limits the wait in the queue that keeps a probe from being overdue, which it is a quarter later. A port
// that sends nothing for so long has failed.
const longestHold = 2 * time.Second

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
	if !waiting || age <= p.overdue() || p.slow >= longestHold {
		return false
	}

	allOthersLeft := p.port.known && p.newest.known && p.port.left == p.newest.seq
	return allOthersLeft && time.Duration(t-p.heard.last) < 4*p.cfg.Interval
}

// Held records that this host's send queue still has the probe of MayBeHeld. It is then slow, and not overdue. That is
// no PortWait yet, because the port may hang.
func (p *Path) Held(now time.Time) {
	if sent, waiting := p.waiting(); waiting {
		p.slow = max(p.slow, min(time.Duration(p.since(now)-sent), longestHold))
	}
}

// PortWait returns Summary.PortWait at a lower cost.
func (p *Path) PortWait(now time.Time) time.Duration { return p.port.waitAt(p.since(now)) }
