package lines

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// On a line with jitter or bursts, only the very worst interruptions cost the token, and the record may have none of them yet.
// After n interruptions, one of the next n is worse than all before. This file stands in for that one.

// depth returns the longest gap or delay of an interruption.
func (x *interruption) depth(slot time.Duration) (longest time.Duration) {
	for _, h := range x.hits {
		longest = max(longest, h.depth(slot))
	}
	return longest
}

func (h hit) depth(slot time.Duration) time.Duration {
	if h.State == trace.Lost {
		return time.Duration(h.Len()) * slot
	}
	return h.Delay
}

// deeperThanAll reports whether an interruption exceeds all that are kept.
func (s *interruptions) deeperThanAll(x *interruption) bool {
	depth := x.depth(s.slot)

	return !slices.ContainsFunc(s.all, func(o *interruption) bool { return o.depth(s.slot) >= depth })
}

// A growth says how much deeper than its hits an interruption is in a trial, as a share of their depth. It grows until it would be
// a cut, which no setting mitigates.
type growth struct{ mean, most float64 }

// draw returns the factor of one trial. An interruption beyond the limit would be a cut, so it is drawn again instead of counting as
// the worst possible interruption. For an exponential distribution, the remainder does just that.
func (g growth) draw(rng *rand.Rand) float64 {
	if g.mean == 0 || g.most == 0 {
		return 1
	}
	return 1 + math.Mod(g.mean*rng.ExpFloat64(), g.most)
}

// foresee renews the interruption that is yet to come. It keeps its trials while it is about the same.
func (s *interruptions) foresee(token time.Duration) {
	const sameWithin = 0.25

	next, known := s.worseThanAll(token), s.unseen
	if next == nil || known == nil || next.from != known.from || math.Abs(next.growth.mean/known.growth.mean-1) > sameWithin {
		s.unseen = next
	}
}

// worseThanAll returns the deepest interruption, which grows by as much as the few deepest ones exceed the rest. It returns nil if
// the interruptions are too few to tell, or all alike.
func (s *interruptions) worseThanAll(token time.Duration) *interruption {
	if len(s.all) < manyInterruptions {
		return nil
	}

	depths := make(map[*interruption]time.Duration, len(s.all))
	for _, x := range s.all {
		depths[x] = x.depth(s.slot)
	}

	deepest := slices.SortedStableFunc(slices.Values(s.all), func(a, b *interruption) int { return cmp.Compare(depths[b], depths[a]) })
	if depths[deepest[0]] > farHeavier*depths[deepest[1]] { // What came once is an event.
		deepest = deepest[1:]
	}

	few := int(math.Ceil(math.Sqrt(float64(len(deepest)))))

	var excess time.Duration
	for _, x := range deepest[:few] {
		excess += (depths[x] - depths[deepest[few]]) / time.Duration(few)
	}

	if excess == 0 {
		return nil
	}

	x := deepest[0]
	depth := float64(depths[x])
	g := growth{mean: float64(excess) / depth, most: max(0, float64(onset.LongestInterruption(token))/depth-1)}

	return &interruption{from: x.from, until: x.until, hits: x.hits, growth: g}
}
