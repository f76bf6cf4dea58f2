package probe

import (
	"time"

	"github.com/quorumwatch/quorumwatch/probe/stamp"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// clockOf converts a timestamp to a duration since an origin that is common to all timestamps of a clock (for 68
// years). Only differences are meaningful.
func clockOf(t stamp.Timestamp, f stamp.Format) time.Duration { return t.Sub(0, f) }

// Clock returns the time of the clock that stamps this node's probes. Peers find it in Bulletin.Clock.
func (p *Prober) Clock() time.Duration {
	return clockOf(stamp.NewTimestamp(p.cfg.Wall(), stamp.NTP), stamp.NTP)
}

// Incoming appends the fates of the packets that a peer sent on a path: see stats.Path.Incoming. It returns false if no
// requests of the peer arrived recently, so that missing packets prove nothing, or if its agent has stopped.
func (p *Prober) Incoming(path Path, out []stats.Slot, g stats.Grid, from int, now time.Time) (_ []stats.Slot, heard bool) {
	q := p.lookup(path)
	if q == nil {
		return out, false
	}
	now = p.known(now)

	q.mu.Lock()
	defer q.mu.Unlock()
	return q.stats.Incoming(out, g, from, now), q.stats.ReceivesRequests(now)
}

// RoundTrips appends the fates of this node's own probes on a path, in both directions: see stats.Path.RoundTrips.
func (p *Prober) RoundTrips(path Path, out, back []stats.Slot, g stats.Grid, from int, now time.Time) (_, _ []stats.Slot) {
	q := p.lookup(path)
	if q == nil {
		return out, back
	}
	now = p.known(now)

	q.mu.Lock()
	defer q.mu.Unlock()
	return q.stats.RoundTrips(out, back, g, from, now)
}

func (p *Prober) lookup(at Path) *path {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.paths[at]
}

// Past returns the figures of a path between two instants: see stats.Path.Past. They are unknown if the path does not exist, or
// did not exist yet at the second instant.
func (p *Prober) Past(path Path, from, to, now time.Time) (w stats.Window, trips stats.Histogram, known bool) {
	q := p.lookup(path)
	if q == nil || !q.start.Before(to) {
		return w, trips, false
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	w, trips = q.stats.Past(from, to, now)
	return w, trips, true
}

// Recall adds figures from an earlier run of the program to a path: see stats.Path.Recall.
func (p *Prober) Recall(path Path, from time.Time, w stats.Window, trips stats.Histogram) {
	if q := p.lookup(path); q != nil {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.stats.Recall(from, w, trips)
	}
}
