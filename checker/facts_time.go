package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// instant is the time of a Step.
type instant struct {
	now     time.Time
	started time.Time // The time of this agent's first Step.
}

// ago returns how long ago t was, or 0 if t is zero.
func (i *instant) ago(t time.Time) time.Duration {
	if t.IsZero() {
		return 0
	}
	return max(0, i.now.Sub(t))
}

// within reports whether t is known, and less than d ago.
func (i *instant) within(t time.Time, d time.Duration) bool { return !t.IsZero() && i.ago(t) < d }

// current reports whether a bulletin describes the present.
func (i *instant) current(v *PeerView) bool { return v != nil && i.ago(v.At) <= viewFresh }

// minute returns the number of the present minute since the agent started, from 1.
func (i *instant) minute() int64 { return int64(i.ago(i.started)/time.Minute) + 1 }

// timing has the timeouts that the limits of the rules derive from.
type timing struct {
	timers totem.Timeouts
	token  time.Duration // This is timers.Token.

	// cutAfter is how long a silence must last to be a cut. A shorter one is a gap.
	cutAfter time.Duration
}

// timingOf returns the effective timeouts, or Corosync's defaults if those are unknown.
func timingOf(effective totem.Timeouts, cutAfter time.Duration) timing {
	if effective.Token <= 0 {
		effective = totem.Params{}.Timeouts()
	}
	return timing{timers: effective, token: effective.Token, cutAfter: policy.CutAfter(effective.Token, cutAfter)}
}

// share returns that share of the token timeout.
func (t *timing) share(s float64) time.Duration { return time.Duration(s * float64(t.token)) }

// tokenShare returns a time as a share of the token timeout.
func (t *timing) tokenShare(d time.Duration) format.Share {
	return format.Share(format.Ratio(d, t.token))
}

// warnAfter returns how long an outage without another link may last before it is a warning: as long as is certainly
// safe, but at least five intervals.
func (t *timing) warnAfter(interval time.Duration) time.Duration {
	return max(t.timers.SafeOutage(), 5*interval)
}

// linkTimers returns the timers of a link, or Corosync's defaults if they are unknown.
func (t *timing) linkTimers(configured totem.LinkTimeouts) totem.LinkTimeouts {
	if configured.PingTimeout <= 0 || configured.EffectiveInterval <= 0 {
		return totem.LinkParams{}.Timeouts(t.token)
	}
	return configured
}

// worstGaps are the longest gaps that ended in each of the last ten minutes.
type worstGaps [10]struct {
	minute int64 // See instant.minute.
	gap    time.Duration
}

// add records a gap that ends now.
func (w *worstGaps) add(at instant, gap time.Duration) {
	minute := at.minute()

	slot := &w[minute%int64(len(w))]
	if slot.minute != minute || gap > slot.gap {
		slot.minute = minute
		slot.gap = gap
	}
}

// longest returns the longest gap that has ended within the last length.
func (w *worstGaps) longest(at instant, length time.Duration) time.Duration {
	minute := at.minute()

	var longest time.Duration
	for _, slot := range w {
		if time.Duration(minute-slot.minute)*time.Minute < length {
			longest = max(longest, slot.gap)
		}
	}
	return longest
}
