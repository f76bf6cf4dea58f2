package margin

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestThreatenedInTime increases the loss between the sites slowly, on the only link or on both, until a real ring loses its token. In most
// runs the threat is visible at least a minute before. There is always a small chance of an early token loss.
func TestThreatenedInTime(t *testing.T) {
	tier.Nightly(t)
	for _, c := range []struct {
		links int
		grows float64 // increase in an hour
		least int     // of ten runs
	}{{1, 0.05, 8}, {2, 0.5, 8}} {
		inTime := 0
		for seed := range uint64(10) {
			w := newWorld(t, stretched(t, c.links, 0), seed, "1.32", func(from, to uint32, _ int, at time.Duration) (time.Duration, float64) {
				if !between(from, to) {
					return 200 * time.Microsecond, 0
				}
				return 5 * time.Millisecond, max(0, c.grows*(at-30*time.Second).Hours())
			})
			var threatened time.Duration
			for w.losses == 0 && w.slots < int(time.Hour/slot) {
				w.step()
				if threatened == 0 && w.window(TenMinutes).Threatened() {
					threatened = time.Duration(w.slots) * slot
				}
			}
			lost := time.Duration(w.slots) * slot
			t.Logf("%d links, seed %d: threatened after %v, lost after %v", c.links, seed, threatened, lost)
			if threatened > 0 && lost-threatened >= time.Minute {
				inTime++
			}
		}
		if inTime < c.least {
			t.Errorf("%d links: a minute before in %d of 10 runs", c.links, inTime)
		}
	}
}

// TestNotThreatened checks that there is no threat on networks that lose packets but never the token.
func TestNotThreatened(t *testing.T) {
	tier.Nightly(t)
	for _, c := range []struct {
		name  string
		links int
		token time.Duration
		path  func(w *world, link int, at time.Duration) (time.Duration, float64)
	}{
		{"3 % on one of two links", 2, 0, func(_ *world, link int, _ time.Duration) (time.Duration, float64) {
			return 5 * time.Millisecond, 0.03 * float64(1-link)
		}},
		{"3 % on one of two links, a token of a second", 2, time.Second, func(_ *world, link int, _ time.Duration) (time.Duration, float64) {
			return 5 * time.Millisecond, 0.03 * float64(1-link)
		}},
		{"jitter of 20 ms on the only link", 1, 0, func(w *world, _ int, _ time.Duration) (time.Duration, float64) {
			return 10*time.Millisecond + time.Duration(w.draw.Int64N(20e6)), 0
		}},
		{"a link that flaps, beside another", 2, 0, func(_ *world, link int, at time.Duration) (time.Duration, float64) {
			if link == 0 && at%(5*time.Minute) < 20*time.Second {
				return 0, 1
			}
			return 5 * time.Millisecond, 0
		}},
	} {
		for seed := range uint64(2) {
			var w *world
			w = newWorld(t, stretched(t, c.links, c.token), seed, "1.32", func(from, to uint32, link int, at time.Duration) (time.Duration, float64) {
				if !between(from, to) {
					return 200 * time.Microsecond, 0
				}
				return c.path(w, link, at)
			})
			threatened := time.Duration(0)
			for w.slots < int(12*time.Minute/slot) {
				w.step()
				if threatened == 0 && w.window(TenMinutes).Threatened() {
					threatened = time.Duration(w.slots) * slot
					t.Logf("%+v", w.window(TenMinutes))
				}
			}
			if threatened > 0 || w.losses > 0 {
				t.Errorf("%s, seed %d: threatened after %v, %d real losses", c.name, seed, threatened, w.losses)
			}
		}
	}
}
