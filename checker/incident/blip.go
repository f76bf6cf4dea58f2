package incident

import (
	"slices"
	"time"
)

// blipWithin is the longest time from the first sign of a blip to its last. One lost ping takes a link down for less.
const blipWithin = 4 * time.Second

// Blip reports whether the incident is a single link flap or short gap that has cost nothing. Every line has one now and
// then. If they recur, they become a Line.
func (i *Incident) Blip() bool {
	harmless := i.Worst == Warning && i.TokenLosses == 0 && i.Line == nil
	ofLink := i.onPaths() && (i.Cause == Knet || i.Cause == Cut)

	return harmless && ofLink && i.Warned.Sub(i.Since) < blipWithin
}

// passed reports whether an incident is a blip that is over. It needs no calm period, unless it follows another.
func (s *State) passed(i *Incident, now time.Time) bool {
	justBefore := func(p Incident) bool { return p.Key == i.Key && i.Since.Sub(p.Warned) < leastCalm }

	return i.Blip() && now.Sub(i.Warned) >= badFor && !slices.ContainsFunc(s.Past, justBefore)
}
