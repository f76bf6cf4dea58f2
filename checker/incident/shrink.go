package incident

import "time"

// The first signs of loss can suggest too wide a place, and a repair can leave only a part of a fault. A steady incident is
// open for days, so this file gives it the place that its line has now. The key remains.

// shrinkToLine moves a steady incident to the place of its line, if all its other paths are surely sound.
func (i *Incident) shrinkToLine(e *Evidence) {
	if !i.Usual(e.Now) || i.placedBy.Equal(e.Survey.At) {
		return
	}
	i.placedBy = e.Survey.At

	place, smaller := e.placeOf(i.Line.Paths), false
	for p := range i.Place.paths(e) {
		if place.crosses(p) {
			continue
		}
		if !i.Line.spares(p) {
			return
		}
		smaller = true
	}

	i.part = nil // It rests on a few seconds of signs.
	if smaller {
		i.setPlace(place, i.Line.Paths)
	}
}

// spares reports whether a path has carried enough packets to show the loss of the line, and has lost next to none.
func (l *Line) spares(p Path) bool {
	const (
		enough     = 20
		soundBelow = 1.0 / 10
	)

	count := l.Counts[p]
	expected := l.Loss.Ratio() * float64(count.Sent)

	return l.Loss.Over.Duration() >= time.Minute && expected >= enough && float64(count.Lost) < soundBelow*expected
}
