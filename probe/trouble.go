package probe

import "time"

// troubleCounter counts the paths in trouble whenever the pacer is awake. It checks a path only when its state can have changed.
type troubleCounter struct {
	version int // of Prober.ordered
	entries []troubleEntry
	silent  []*path // in trouble although their sockets are open
}

// troubleEntry is the troubleCounter's state of one path.
type troubleEntry struct {
	path    *path
	socket  *socket
	recheck time.Time // the path is not in trouble before this time unless a probe cannot be sent
}

// count returns the number of paths in trouble. If fresh is set, it checks all paths.
func (c *troubleCounter) count(p *Prober, now time.Time, fresh bool) int {
	p.checkStall(now)
	c.follow(p)
	n := 0
	c.silent = c.silent[:0]
	var s *socket // shared by consecutive paths
	var open bool
	for i := range c.entries {
		x := &c.entries[i]
		if x.socket != s {
			s = x.socket
			open, _, _ = s.state()
		}
		if open && !fresh && now.Before(x.recheck) {
			continue
		}
		out := !open
		if open {
			s.checkBacklog(x.path, now)
			if out, x.recheck = x.path.troubled(now); out {
				c.silent = append(c.silent, x.path)
			}
		}
		if out {
			n++
			x.recheck = time.Time{}
		}
	}
	return n
}

// follow updates the entries after a change of targets.
func (c *troubleCounter) follow(p *Prober) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.version == p.version {
		return
	}
	c.version, c.entries = p.version, make([]troubleEntry, 0, len(p.ordered))
	for _, q := range p.ordered {
		c.entries = append(c.entries, troubleEntry{path: q, socket: q.socket.Load()})
	}
}

// Troubled returns the number of paths with two consecutive overdue probes, or with a probe that could not be sent.
func (p *Prober) Troubled(now time.Time) int { return new(troubleCounter).count(p, p.known(now), true) }

// Trouble returns a channel that receives a value when Troubled changes. It is updated whenever the pacer is awake
// during Run.
func (p *Prober) Trouble() <-chan struct{} { return p.trouble }

// updateTrouble updates troubled and signals a change. Only the pacer's goroutine calls it.
func (p *Prober) updateTrouble(now time.Time) {
	n := p.troubleCounter.count(p, now, p.unsent)
	p.unsent = false
	for _, q := range p.troubleCounter.silent {
		p.switchFlow(q, now)
	}
	if n == p.troubled {
		return
	}
	p.troubled = n
	select {
	case p.trouble <- struct{}{}:
	default:
	}
}

// troubledAfter is the number of consecutive unanswered probes that count as trouble. A single one is often just late.
const troubledAfter = 2

// troubled reports whether a path is in trouble. If not, recheck is the earliest time at which that can change, as long as
// probes can be sent.
func (q *path) troubled(now time.Time) (out bool, recheck time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.sendErr != "" || q.stats.Unanswered(now) >= troubledAfter, q.stats.OverdueFrom(now)
}
