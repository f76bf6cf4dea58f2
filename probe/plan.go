package probe

import (
	"cmp"
	"hash/fnv"
	"slices"
	"time"
)

// Shot is one periodic probe of a plan. It is sent at Phase, Phase+Interval, ... after the start of its path.
type Shot struct {
	Path
	Full     bool
	Phase    time.Duration
	Interval time.Duration
}

// Limits and defaults of targets.
const (
	DefaultPort         = 5412
	DefaultInterval     = 50 * time.Millisecond
	DefaultFullSize     = 1472 // fills an MTU of 1500 on IPv4
	DefaultFullInterval = 500 * time.Millisecond
	minInterval         = time.Millisecond // for bursts; the agent requires at least 10 ms
	maxInterval         = time.Second
)

// slots is the number of instants in an interval. Probes of one instant are sent with one system call, and waking up
// for each instant is the largest cost of this process. With all probes in one instant, 93 paths would measure their
// own queueing (median 905 us instead of 99).
const slots = 5

// Plan returns when the probes of each target are sent, in ascending order of phase. The phase is a hash of both
// addresses, so it does not change when other targets do, and nodes do not send at the same time. With the default
// intervals a token-sized probe follows each full-size one at once, which shows whether packets overtake each other.
func Plan(targets []Target) []Shot {
	var shots []Shot
	for _, t := range targets {
		t = t.withDefaults()
		small := phase(t.Path, t.Interval, 0)
		shots = append(shots, Shot{Path: t.Path, Phase: small, Interval: t.Interval})
		if t.FullSize > 0 {
			shots = append(shots, Shot{
				Path: t.Path, Full: true, Phase: (small + phase(t.Path, t.FullInterval, 1)) % t.FullInterval, Interval: t.FullInterval,
			})
		}
	}
	slices.SortStableFunc(shots, func(a, b Shot) int { return cmp.Compare(a.Phase, b.Phase) })
	return shots
}

// withDefaults fills in the defaults and clamps the interval of token-sized probes. Full-size probes may be arbitrarily
// rare.
func (t Target) withDefaults() Target {
	t.Local, t.Remote = t.Local.Unmap(), t.Remote.Unmap()
	t.Port = cmp.Or(t.Port, DefaultPort)
	t.From = cmp.Or(t.From, t.Port)
	if t.Interval <= 0 {
		t.Interval = DefaultInterval
	}
	t.Interval = min(max(t.Interval, minInterval), maxInterval)
	if t.FullInterval <= 0 {
		t.FullInterval = DefaultFullInterval
	}
	t.FullInterval = max(t.FullInterval, minInterval)
	return t
}

// phase maps a path to one of the slots of an interval. It uses FNV-1a, which is short, in the standard library and the
// same on every platform.
func phase(p Path, interval time.Duration, kind byte) time.Duration {
	h := fnv.New64a()
	a, b := p.Local.As16(), p.Remote.As16()
	h.Write(a[:])
	h.Write(b[:])
	h.Write([]byte{kind})
	// The low bits of FNV-1a depend too little on the last byte: fold the hash.
	x := h.Sum64()
	x ^= x >> 32
	return interval / slots * time.Duration(x%slots)
}
