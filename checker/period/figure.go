package period

import (
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// A loss that rises slowly has no moment at which it changes, so each agent ends its periods at other times. The figure of a line
// must not depend on that. It stays within a factor of figureWithin of the recent loss, which is that of at least recentFor.
const (
	figureWithin = 1.1
	recentFor    = 30 * time.Second
)

// recentLost returns how many lost packets the recent loss has. With more it is steadier, and with fewer more up to date.
func (l *Line) recentLost() uint64 { return min(max(l.Loss.Lost/4, EnoughLost), 4*EnoughLost) }

// presentLoss returns the Loss of a line, without as much of its beginning as would take it away from the recent one.
func (l *Line) presentLoss(tracks []*track) Count {
	if l.Loss.Lost <= l.recentLost() {
		return l.Loss
	}

	tracks = slices.DeleteFunc(slices.Clone(tracks), func(k *track) bool { return !l.Has(k.Path) })
	newest := slices.MaxFunc(tracks, func(a, b *track) int { return a.next - b.next })
	walks, counts := make([]walk, len(tracks)), make([][2]bool, len(tracks))
	least := recentFor
	for n, k := range tracks {
		least = min(least, k.published.Present.Loss().Over.Duration()) // One path may have missed the change of the others.
		walks[n], counts[n] = walk{blocks: k.counted}, [2]bool{l.LossOf(k.A, k.B) > 0, l.LossOf(k.B, k.A) > 0}
	}

	var recent, longest Count
	isNear := func(c Count) bool {
		return max(c.Ratio(), recent.Ratio()) <= figureWithin*min(c.Ratio(), recent.Ratio())
	}
	for border := range newest.borders(newest.next - newest.clock.slots(l.Loss.Over.Duration())) {
		var lost, sent float64
		for n, k := range tracks {
			present := &k.published.Present
			after := walks[n].after(max(border, k.next-k.clock.slots(present.To.Sub(present.Since))))
			for direction, counts := range counts[n] {
				if counts {
					lost, sent = lost+after.lost[direction], sent+after.sent[direction]
				}
			}
		}

		c := Count{uint64(math.Round(lost)), uint64(math.Round(sent)), format.Seconds(time.Duration(newest.next-border) * newest.clock.slot)}
		if recent.Lost == 0 && c.Lost >= l.recentLost() && c.Over.Duration() >= least {
			recent = c
		}
		if recent.Lost > 0 && isNear(c) {
			longest = c
		}
	}
	if recent.Lost == 0 || isNear(l.Loss) {
		return l.Loss
	}

	return longest
}
