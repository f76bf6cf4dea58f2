package facts

import (
	"cmp"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file keeps the times that the countdown of one node is computed from.

// haNodeState is what one Step passes to the next about a node's watchdog.
type haNodeState struct {
	Name        string
	Had         time.Time // When it was last seen with quorum. It is zero if it never was.
	Lost        time.Time // When it was first seen without quorum. It is zero if it has quorum, or that is unknown.
	Interrupted time.Time // When it last had no quorum, or a daemon of its own was down.

	// These are the timestamps of a proxmox.FenceInput.
	stamp, lock      placed
	managed, written placed
	log              [5]placed
}

// placed is a wall-clock timestamp on the monotonic time line of Input.Now. It is converted once, when it is first
// seen, so that a countdown does not change when the clock is set.
type placed struct{ raw, at time.Time }

func (p *placed) place(raw *time.Time, now time.Time) {
	if raw.IsZero() {
		*p = placed{}
		return
	}
	if !p.raw.Equal(*raw) {
		*p = placed{*raw, now.Add(raw.Sub(now))}
	}
	*raw = p.at
}

// place converts all timestamps of in to the time line of its Now.
func (m *haNodeState) place(in *proxmox.FenceInput) {
	m.stamp.place(&in.LRM.Stamp, in.Now)
	m.lock.place(&in.LRM.Lock, in.Now)
	m.managed.place(&in.Managed, in.Now)
	m.written.place(&in.Written, in.Now)

	log := &in.Log
	for i, raw := range []*time.Time{&log.LostQuorum, &log.LostLock, &log.Warned, &log.Expired, &log.Abandoned} {
		m.log[i].place(raw, in.Now)
	}
}

// maxWithoutQuorum is the longest time that an armed node runs without quorum.
const maxWithoutQuorum = proxmox.ResetLatest + 5*time.Second

// lostSpan returns when a node lost quorum, estimated from when it was last seen with quorum and first seen without.
// The result is unknown while the node has quorum or its state is unknown.
func (m *haNodeState) lostSpan(quorate checker.Tri, cut, now time.Time) proxmox.Span {
	if quorate == checker.Yes {
		m.Had = now
	}
	if quorate != checker.No {
		m.Lost = time.Time{}
		return proxmox.Span{}
	}

	m.Lost = cmp.Or(m.Lost, now)
	earliest := instants.Later(instants.Later(m.Had, m.Lost.Add(-maxWithoutQuorum)), cut)

	likely := m.Lost
	if m.Had.IsZero() && cut.IsZero() {
		likely = m.Lost.Add(-maxWithoutQuorum / 2)
	}
	return proxmox.Span{Earliest: earliest, Likely: likely, Latest: m.Lost}
}

// lastWrite returns when a node's LRM last showed that it works.
func lastWrite(in *proxmox.FenceInput) time.Time {
	if in.LRM.Lock.Sub(in.LRM.Stamp) > proxmox.ResetLatest { // the manager has taken the lock
		return in.LRM.Stamp
	}
	return instants.Later(in.LRM.Stamp, in.LRM.Lock)
}
