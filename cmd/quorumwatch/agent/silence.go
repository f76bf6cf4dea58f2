package agent

import (
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// silence is the newest silence requested on any node. After an early end it is kept for its full length, because nodes that have missed the end
// would bring it back.
type silence struct {
	Stamp  uint32    `json:"stamp"` // as in mesh.Silence
	Until  time.Time `json:"until"`
	Off    bool      `json:"off,omitempty"`
	Reason string    `json:"reason"`
}

// newest returns the newest silence in the bulletins, if it is newer than s.
func (s silence) newest(now time.Time, views []checker.PeerView) silence {
	for i := range views {
		if v := &views[i]; v.Silence.Stamp > s.Stamp && now.Sub(v.At) < freshView {
			s = silence{Stamp: v.Silence.Stamp, Until: v.At.Add(min(v.Silence.Left, MaxSilence)), Off: v.Silence.Off, Reason: v.Silence.Reason}
		}
	}
	return s
}

// share adds the silence to a bulletin.
func (s silence) share(now time.Time, v *mesh.PeerStatus) {
	if now.Before(s.Until) {
		v.Silence = mesh.Silence{Stamp: s.Stamp, Left: s.Until.Sub(now), Off: s.Off, Reason: s.Reason}
	}
}

// report returns the silence for a Report; nil if people are notified.
func (s silence) report(now time.Time) *checker.Silence {
	if s.Off || !now.Before(s.Until) {
		return nil
	}
	return &checker.Silence{Until: s.Until, Left: checker.Seconds(s.Until.Sub(now)), Reason: s.Reason}
}

// MaxSilence is the longest silence that can be requested.
const MaxSilence = 7 * 24 * time.Hour

// silences keeps the newest silence, and the acknowledged faults. The control socket and the judge both change it.
type silences struct {
	outer  *silences // The agent of Config.Targets has those of the cluster here.
	log    zerolog.Logger
	newest atomic.Pointer[silence]
	faults acknowledgements
}

func newSilences(log zerolog.Logger) *silences {
	s := &silences{log: log, faults: acknowledgements{log: log}}
	s.newest.Store(&silence{})
	return s
}

// Latest returns the newest silence, which may be over.
func (s *silences) Latest() silence { return *s.newest.Load() }

// inForce returns the silence for this agent's Report. The cluster's silence covers Config.Targets as well, but it is not
// sent to those hosts, and theirs does not silence the cluster.
func (s *silences) inForce(now time.Time) *checker.Silence {
	if s.outer != nil {
		if outer := s.outer.inForce(now); outer != nil {
			return outer
		}
	}
	return s.Latest().report(now)
}

// follow takes over a silence that was requested on another node.
func (s *silences) follow(now time.Time, views []checker.PeerView) {
	old := s.newest.Load()
	next := old.newest(now, views)

	if next != *old && s.newest.CompareAndSwap(old, new(next)) {
		s.log.Info().Time("until", next.Until).Bool("off", next.Off).Str("reason", next.Reason).
			Msg("silence requested on another node")
	}
}

// request begins a silence, or ends it if length is 0.
func (s *silences) request(length time.Duration, reason string) {
	now := time.Now()

	for {
		old := s.newest.Load()
		next := &silence{Stamp: max(old.Stamp+1, uint32(now.Unix())), Until: now.Add(length), Reason: reason}
		if length == 0 {
			next.Until = old.Until
			next.Off = true
		}

		if s.newest.CompareAndSwap(old, next) {
			s.log.Info().Dur("lasts_ms", length).Str("reason", reason).Msg("silence requested")
			return
		}
	}
}
