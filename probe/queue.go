package probe

import (
	"errors"
	"syscall"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/stamp"
)

// This file measures the wait in this host's own send queue. The package comment has the method.

// backlogger is implemented by Conns that can tell whether datagrams that were sent have not left this host yet.
type backlogger interface {
	Backlog() bool
}

const (
	// refusedFor is how long a send queue must have had no room before the port counts as not sending.
	refusedFor = 500 * time.Millisecond

	// busyPort is a wait that shows a send queue to be long, but moving.
	busyPort = time.Millisecond
)

// handOver returns the time of a call that has just given n datagrams to the kernel. The caller holds s.send.
func (s *socket) handOver(n int) time.Duration {
	now := time.Since(s.made)
	if n > 0 {
		s.accepted = now
	}
	return now
}

// stamped records when the kernel sent a datagram, and how long that had waited in the queue.
func (s *socket) stamped(m *Message) {
	d, ok := s.departed(m.Key)
	if !ok {
		return
	}

	wait := max(m.At.Sub(s.made)-d.handed, 0)
	switch {
	case d.path != nil:
		d.path.departed(d, m.At, wait)
	case !m.Wall.IsZero():
		s.home.mu.Lock()
		d.session.follow(d.seq, stamp.NewTimestamp(m.Wall.Add(-wait), stamp.NTP))
		s.home.mu.Unlock()
	}
}

// departed records that a probe left the queue at an instant.
func (q *path) departed(d departure, at time.Time, wait time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()

	switch {
	case !d.full:
		q.stats.Departed(d.seq, at.Add(-wait))
		q.stats.Waited(d.seq, at, wait)
	case q.large != nil:
		q.large.Departed(d.seq, at.Add(-wait))
	}
}

// overflows reports whether an error of sending means only that a port that works had no room for one probe. The caller
// holds s.send.
func (s *socket) overflows(err error, q *path, now time.Duration) bool {
	if !errors.Is(err, syscall.ENOBUFS) || s.accepted == 0 {
		return false
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	return now-s.accepted < refusedFor || q.stats.PortWait(s.made.Add(now)) >= busyPort
}

// checkBacklog keeps a probe from being overdue while it is in the queue. If that fills at once, no timestamp tells so
// until the probe leaves.
func (s *socket) checkBacklog(q *path, now time.Time) {
	q.mu.Lock()
	doubt := q.stats.MayBeHeld(now)
	q.mu.Unlock()

	if doubt && s.hasBacklog() {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.stats.Held(now)
	}
}

func (s *socket) hasBacklog() bool {
	s.mu.Lock()
	conn, ok := s.conn.(backlogger)
	s.mu.Unlock()

	return ok && conn.Backlog()
}
