package probe

import (
	"time"

	"github.com/quorumwatch/quorumwatch/probe/stamp"
)

// STAMP itself has no replay protection (see package stamp). The windows of sessions detect repeated sequence numbers.
// The rules here decide whether a request may start a session, or restart the sequence numbers of one, because a
// recorded packet of an old session must not do so.

// trust is the degree to which a request that would start a session is trusted.
type trust uint8

const (
	refused trust = iota
	doubted       // answered, but without other effect
	trusted
)

const (
	// sessionSilence is how long a peer must have been silent before it can start a session with timestamps that are
	// older than its previous ones and not confirmed by its clock. It is also how long a session must have been silent
	// before its numbers may restart.
	sessionSilence = 10 * time.Second
	// nearClock is the maximum difference between such a timestamp and the local clock, which excludes older
	// recordings.
	nearClock = 5 * time.Minute
	// confirmSlack is the maximum difference between a timestamp and the peer's clock as shown by its replies to our
	// probes. It is shorter than sessionSilence, so packets recorded before a silence are too old.
	confirmSlack = 5 * time.Second
	// confirmFor is how long such a reply remains valid, and confirmRTT its maximum round-trip time.
	confirmFor = sessionSilence
	confirmRTT = 2 * time.Second
)

// trust judges the T1 of a request. A request that is not older than the newest one from this peer is not a replay of
// an old session. (Equal times are fine: a peer stamps small and full-size probes that it sends together with the same
// time, and the windows detect the others.)
//
// An older request may come from a peer whose clock was set back. It is trusted if the peer's clock shows that time
// now. A recording can match only if the clock was set back by the age of the recording, within confirmSlack. Even then
// it cannot start a session that is still remembered (windows, renews). A recording of a session that was forgotten
// because of maxSessions is accepted, with its bulletins, for as long as it is replayed in step. The peer's own
// sessions are still answered, and a dead peer does not appear alive, because its clock is no longer confirmed once its
// replies end.
func (s *socket) trust(p *peer, q stamp.Request, m *Message) trust {
	f := q.Error.Format()
	near := q.Sent.Sub(stamp.NewTimestamp(s.p.cfg.Wall(), f), f).Abs() <= nearClock
	switch {
	case p.newer(q) || p.clock.confirms(q, m.At) || p.newest == 0 && near:
		return trusted
	case p.newest != 0 && m.At.Sub(p.heard) < sessionSilence:
		return refused
	case p.newest == 0 || near:
		return doubted
	}
	return refused
}

// newer reports whether a request is not older than the newest one from this peer. The newest time never decreases,
// even if the peer's clock is set back; otherwise packets recorded before that would count as newer.
func (p *peer) newer(q stamp.Request) bool {
	return p.newest != 0 && q.Sent.Sub(p.newest, q.Error.Format()) >= 0
}

// renews reports whether a request that is too old for its session may restart the sequence numbers. The session must
// be silent, and if the request may be a recording, the peer must be silent too, whatever its clock shows.
func (p *peer) renews(r *reflection, q stamp.Request, at time.Time) bool {
	return at.Sub(r.heard) >= sessionSilence && (p.newer(q) || at.Sub(p.heard) >= sessionSilence)
}

// peerClock is the time that a peer's clock showed when it answered one of our probes. Such a reply cannot be a
// recording.
type peerClock struct {
	sent   stamp.Timestamp
	format stamp.Format
	at     time.Time // when the reply arrived
}

// update records the first reply to a probe that was sent at left.
func (c *peerClock) update(r stamp.Reply, left, at time.Time) {
	if at.Sub(left) <= confirmRTT {
		*c = peerClock{sent: r.Sent, format: r.Error.Format(), at: at}
	}
}

// confirms reports whether the T1 of a request is close to the current time of the peer's clock.
func (c *peerClock) confirms(q stamp.Request, at time.Time) bool {
	since := at.Sub(c.at)
	if c.at.IsZero() || since > confirmFor || q.Error.Format() != c.format {
		return false
	}
	return (q.Sent.Sub(c.sent, c.format) - since).Abs() <= confirmSlack
}
