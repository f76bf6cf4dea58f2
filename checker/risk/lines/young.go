package lines

import "github.com/quorumwatch/quorumwatch/checker/risk/onset"

// After days of calm, two gaps may be a provider's maintenance: the route fails, and later returns. In an agent's first
// hours, they suggest that the line always has such gaps. This file judges two interruptions by the whole time that was watched.

// pair is the least number of interruptions that can be a property.
const pair = 2

// isPair reports whether there are just two interruptions, which came far enough apart to be separate events.
func (s *interruptions) isPair() bool {
	return len(s.all) == pair && s.span(s.all) >= recurOver && len(s.pathsWith(pair)) > 0
}

// tryPair lets two interruptions count as a property if they are sure to cost a token a week.
func (s *interruptions) tryPair(sim simulator) {
	if s.costlyPair || !s.isPair() {
		return
	}

	s.try(sim)
	rate := parts{interruptions: new(s.estimate(sim.cluster.Timeouts.Token))}.sum()
	s.costlyPair = rate.Low >= onset.Weekly
}

// countedFrom returns the slot from which the rate of the interruptions is counted.
func (s *interruptions) countedFrom() int {
	if len(s.all) < leastInterruptions {
		return s.watchedFrom
	}
	return s.all[0].from
}
