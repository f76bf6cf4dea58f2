package facts

import (
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// joinState tracks Corosync's counter of join messages.
type joinState struct {
	known bool
	sent  uint64
	At    time.Time // When sent was read.
	Rate  float64   // Messages per second between the last two readings.
	Since time.Time // Since when the rate has been too high. It is zero while it is not.
}

// A processor in the gather state sends one join message per join timeout (totemsrp.c, memb_state_gather_enter). Two
// processors that disagree about the failed nodes answer each other's joins at once, and restart the consensus timeout
// each time (memb_join_process).
const (
	// stormFactor is the multiple of the usual rate above which there is a storm.
	stormFactor = 2

	// StormStale is the greatest age of a usable counter.
	StormStale = 12 * time.Second
)

// next returns the state after a new reading. The counter does not change while all is well, so an unchanged reading
// ends a storm only after StormStale.
func (m joinState) next(s *corosync.Status, fresh bool, timers totem.Timeouts) joinState {
	if !fresh || !s.SRP.Known || s.SRP.JoinsSent < m.sent {
		return joinState{}
	}

	passed := s.At.Sub(m.At)
	unchanged := s.SRP.JoinsSent == m.sent
	switch {
	case !m.known, unchanged && passed > StormStale:
		return joinState{known: true, sent: s.SRP.JoinsSent, At: s.At}
	case unchanged, passed <= 0:
		return m
	}

	m.Rate = float64(s.SRP.JoinsSent-m.sent) / passed.Seconds()
	m.sent = s.SRP.JoinsSent
	m.At = s.At

	switch {
	case m.Rate <= UsualJoinRate(timers)*stormFactor:
		m.Since = time.Time{}
	case m.Since.IsZero():
		m.Since = s.At // The joins since the last reading may have been a single burst.
	}
	return m
}

// UsualJoinRate returns the joins per second of a processor that forms a ring.
func UsualJoinRate(timers totem.Timeouts) float64 { return 1 / timers.Join.Seconds() }
