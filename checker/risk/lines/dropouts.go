package lines

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// A line that carries nothing for some seconds has a dropout. It loses the packets of that time, or delivers them at the end.
// A single dropout is a cut, and says nothing about the line.
// This file sets dropouts aside, and adds them to the interruptions for as long as they recur.

// longestDropout returns the longest gap that the interruptions may include, in slots.
func longestDropout(t *trace.Trace, c model.Cluster) int {
	return t.SlotOf(onset.LongestDropout(c.Timeouts.Token, c.Timeouts.Membership()))
}

// keep stores an interruption that has ended. Long gaps of single links are left out, because package incident counts those.
func (s *interruptions) keep(x *interruption, t *trace.Trace, c model.Cluster) {
	longest := t.SlotOf(onset.LongestInterruption(c.Timeouts.Token))
	long := func(h hit) bool { return h.State == trace.Lost && h.Len() > longest }

	if t.SlotOf(x.depth(t.Slot)) > longestDropout(t, c) {
		return
	}
	if slices.ContainsFunc(x.hits, func(h hit) bool { return long(h) && x.cutsAllLinks(h, c) }) {
		s.dropouts = append(s.dropouts, x)
		return
	}
	if x.hits = slices.DeleteFunc(x.hits, long); len(x.hits) == 0 {
		return
	}

	if x.stallsAllLinks(t, c) {
		s.dropouts = append(s.dropouts, x)
	}
	if x.depth(t.Slot) < c.Timeouts.Token { // A shorter stall also counts by itself, as the worst of a line's jitter.
		s.insert(x)
	}
}

// stallsAllLinks reports whether an interruption has held the packets between two nodes for as long as a dropout. A queue that fills
// slowly does not count, because packets keep arriving.
func (x *interruption) stallsAllLinks(t *trace.Trace, c model.Cluster) bool {
	const rounding = 2 // slots

	least := onset.LongestInterruption(c.Timeouts.Token) + rounding*t.Slot

	return slices.ContainsFunc(x.hits, func(h hit) bool {
		if h.Delay <= least {
			return false
		}

		before, _ := x.hitAt(h.path, h.From-1)

		return h.Delay-before.Delay > least && x.cutsAllLinks(h, c)
	})
}

// cutsAllLinks reports whether all links between the nodes of a hit were silent in the middle of it.
func (x *interruption) cutsAllLinks(h hit, c model.Cluster) bool {
	middle := (h.From+h.Until)/2 + 1 // The other links are probed up to a slot later.

	for _, link := range c.Links {
		path := trace.Path{From: h.path.From, To: h.path.To, Link: link.Number}
		if other, _ := x.hitAt(path, middle); other.State != trace.Lost && other.Delay < trace.NearlyLost {
			return false
		}
	}
	return true
}

// followDropouts makes the dropouts a part of the interruptions if they recur, and forgets them when they have ended. Other interruptions
// of the line may go on.
func (s *interruptions) followDropouts(t *trace.Trace) {
	series := interruptions{slot: s.slot, now: s.now, all: slices.Clone(s.dropouts)}
	series.expire(t)

	if series.recur() {
		for _, x := range series.all {
			x.admitted = true
			s.insert(x)
		}
	} else if s.recurringDropouts() != nil {
		s.all = slices.DeleteFunc(s.all, isAdmitted)
		s.forgetTrials()
		s.setDropoutsAside()
	}
	s.dropouts = series.all
}

// insert adds an interruption to the others, once.
func (s *interruptions) insert(x *interruption) {
	if x.inserted {
		return
	}

	k, _ := slices.BinarySearchFunc(s.all, x, func(a, b *interruption) int { return cmp.Compare(a.from, b.from) })
	s.all, x.inserted = slices.Insert(s.all, k, x), true
}

func isAdmitted(x *interruption) bool { return x.admitted }

// recurringDropouts returns the dropouts if they are a property of the line.
func (s *interruptions) recurringDropouts() []*interruption {
	if !slices.ContainsFunc(s.dropouts, isAdmitted) {
		return nil
	}
	return s.dropouts
}

// withHeadroom returns the interruption that a mitigation must withstand. The first few dropouts seldom include the longest, so each
// grows by a quarter.
func (x *interruption) withHeadroom() *interruption {
	if !x.admitted {
		return x
	}

	stretched := func(slot int) int { return x.from + (slot-x.from)*5/4 }

	longer := &interruption{from: x.from, until: stretched(x.until)}
	for _, h := range x.hits {
		h.From, h.Until = stretched(h.From), stretched(h.Until)
		h.Delay += h.Delay / 4
		longer.hits = append(longer.hits, h)
	}
	return longer
}

// setDropoutsAside notes that the interruptions no longer have the dropouts.
func (s *interruptions) setDropoutsAside() {
	for _, x := range s.dropouts {
		x.admitted, x.inserted = false, slices.Contains(s.all, x)
		x.trials, x.losses = 0, 0
	}
}

// beforeOpenGaps returns the slot at which a gap began that still lasts in a given slot, or else that slot. A gap can only be
// read as a whole.
func beforeOpenGaps(t *trace.Trace, slot, longest int) int {
	first := slot
	for _, series := range t.Paths {
		for at := slot; at >= slot-longest; at-- {
			if series.At(at).State == trace.Arrived {
				first = min(first, at+1)
				break
			}
		}
	}
	return first
}
