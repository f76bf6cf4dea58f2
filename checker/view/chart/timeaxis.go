package chart

import "time"

// This file chooses the labels of a time axis.

const day = 24 * time.Hour

// steps are the distances between ticks that people find round.
var steps = []time.Duration{
	time.Second, 2 * time.Second, 5 * time.Second, 10 * time.Second, 15 * time.Second, 30 * time.Second,
	time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute, 15 * time.Minute, 30 * time.Minute,
	time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour,
	day, 2 * day, 7 * day,
}

// Tick is a labelled instant.
type Tick struct {
	At   time.Time
	Text string

	// Share is the place on the axis, from 0 to 1.
	Share float64
}

// Ticks returns the round times between two instants, in the time zone of the first. There are at most most + 1 of them;
// most must be positive.
func Ticks(from, to time.Time, most int) (ticks []Tick) {
	span := to.Sub(from)
	step := stepFor(span, most)
	layout := layoutFor(span, step)

	// Truncate rounds in UTC, but the labels must be round in the zone.
	_, offset := from.Zone()
	shift := time.Duration(offset) * time.Second

	for at := from.Add(shift).Truncate(step).Add(step - shift); at.Before(to) && len(ticks) <= most; at = at.Add(step) {
		ticks = append(ticks, Tick{At: at, Text: at.Format(layout), Share: float64(at.Sub(from)) / float64(span)})
	}

	return ticks
}

// stepFor returns the shortest round step of which at most most fit into a span.
func stepFor(span time.Duration, most int) (step time.Duration) {
	for _, step = range steps {
		if span/step <= time.Duration(most) {
			return step
		}
	}

	for span/step > time.Duration(most) {
		step *= 2
	}

	return step
}

// layoutFor returns the shortest form of a label that tells the ticks apart.
func layoutFor(span, step time.Duration) string {
	switch {
	case step >= day:
		return "2 Jan"
	case span > day:
		return "2 Jan 15:04"
	case step >= time.Minute:
		return "15:04"
	}

	return time.TimeOnly
}
