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
		if !i.lineSpares(p) {
			return
		}
		smaller = true
	}

	i.part = nil // It rests on a few seconds of signs.
	if smaller {
		i.setPlace(place, i.Line.Paths)
	}
}

// lineSpares reports whether a path is surely free of the line's loss. A place that comes from an earlier cut needs less evidence.
func (i *Incident) lineSpares(p Path) bool {
	watched := i.Line.Loss.Over.Duration() >= time.Minute || !i.repairedAt.IsZero()

	return watched && i.Line.absentFrom(i.Line.Counts[p])
}

// absentFrom reports whether a count has enough packets to show the loss of the line, and has lost next to none.
func (l *Line) absentFrom(count Count) bool {
	const (
		enough     = 20
		soundBelow = 1.0 / 10
	)

	expected := l.Loss.Ratio() * float64(count.Sent)

	return expected >= enough && float64(count.Lost) < soundBelow*expected
}
