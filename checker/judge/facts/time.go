package facts

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Instant is the time of a Step.
type Instant struct {
	Now     time.Time
	Started time.Time // The time of this agent's first Step.
}

// Ago returns how long ago t was, or 0 if t is zero.
func (i *Instant) Ago(t time.Time) time.Duration {
	if t.IsZero() {
		return 0
	}
	return max(0, i.Now.Sub(t))
}

// Within reports whether t is known, and less than d ago.
func (i *Instant) Within(t time.Time, d time.Duration) bool { return !t.IsZero() && i.Ago(t) < d }

// Current reports whether a bulletin describes the present.
func (i *Instant) Current(v *checker.PeerView) bool { return v != nil && i.Ago(v.At) <= MaxBulletinAge }

// minute returns the number of the present minute since the agent started, from 1.
func (i *Instant) minute() int64 { return int64(i.Ago(i.Started)/time.Minute) + 1 }

// Timing has the timeouts that the limits of the rules derive from.
type Timing struct {
	Timers totem.Timeouts
	Token  time.Duration // This is timers.Token.

	// CutAfter is how long a silence must last to be a cut. A shorter one is a gap.
	CutAfter time.Duration
}

// timingOf returns the effective timeouts, or Corosync's defaults if those are unknown. CutAfter ignores the long token timeout of
// the emergency timers, because a link that was down a moment ago would otherwise count as a backup link again.
func timingOf(c *topology.Cluster, cutAfter time.Duration) Timing {
	effective := c.Timeouts
	if effective.Token <= 0 {
		effective = totem.Params{}.Timeouts()
	}

	usual := effective.Token
	if c.Relief.Active() {
		usual = min(usual, c.Relief.Before)
	}

	return Timing{Timers: effective, Token: effective.Token, CutAfter: policy.CutAfter(usual, cutAfter)}
}

// Share returns that share of the token timeout.
func (t *Timing) Share(s float64) time.Duration { return time.Duration(s * float64(t.Token)) }

// TokenShare returns a time as a share of the token timeout.
func (t *Timing) TokenShare(d time.Duration) format.Share {
	return format.Share(format.Ratio(d, t.Token))
}

// WarnAfter returns how long a downtime without another link may last before it is a warning: as long as is certainly
// safe, but at least five intervals.
func (t *Timing) WarnAfter(interval time.Duration) time.Duration {
	return max(t.Timers.SafeDowntime(), 5*interval)
}

// LinkTimers returns the timers of a link, or Corosync's defaults if they are unknown.
func (t *Timing) LinkTimers(configured totem.LinkTimeouts) totem.LinkTimeouts {
	if configured.PingTimeout <= 0 || configured.EffectiveInterval <= 0 {
		return totem.LinkParams{}.Timeouts(t.Token)
	}
	return configured
}

// worstGaps are the longest gaps that ended in each of the last ten minutes.
type worstGaps [10]struct {
	minute int64 // See instant.minute.
	gap    time.Duration
}

// add records a gap that ends now.
func (w *worstGaps) add(at Instant, gap time.Duration) {
	minute := at.minute()

	slot := &w[minute%int64(len(w))]
	if slot.minute != minute || gap > slot.gap {
		slot.minute = minute
		slot.gap = gap
	}
}

// Longest returns the longest gap that has ended within the last length.
func (w *worstGaps) Longest(at Instant, length time.Duration) time.Duration {
	minute := at.minute()

	var longest time.Duration
	for _, slot := range w {
		if time.Duration(minute-slot.minute)*time.Minute < length {
			longest = max(longest, slot.gap)
		}
	}
	return longest
}
