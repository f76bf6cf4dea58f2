package chart

import (
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Axis is the time that a chart shows.
type Axis struct {
	From, To time.Time
	Step     time.Duration // is the width of a bar
	End      string        // is the label of To
}

// Share returns the place of an instant on the axis, from 0 to 1.
func (a Axis) Share(at time.Time) float64 { return format.Ratio(at.Sub(a.From), a.To.Sub(a.From)) }

// x returns the place of an instant in percent.
func (a Axis) x(at time.Time) float64 { return 100 * a.Share(at) }

// column returns the number of whole steps before an instant.
func (a Axis) column(at time.Time) int { return int(at.Sub(a.From) / a.Step) }

const day = 24 * time.Hour

// steps are the distances between ticks that people find round.
var steps = []time.Duration{
	time.Second, 2 * time.Second, 5 * time.Second, 10 * time.Second, 15 * time.Second, 30 * time.Second,
	time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute, 15 * time.Minute, 30 * time.Minute,
	time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour,
	day, 2 * day, 7 * day,
}

// Tick is the label of an instant.
type Tick struct {
	Text string

	// Share is the place on the axis, from 0 to 1.
	Share float64
}

// Ticks returns the round times on the axis, in the time zone of From. There are at most most + 1 of them;
// most must be positive.
func (a Axis) Ticks(most int) (ticks []Tick) {
	span := a.To.Sub(a.From)
	step := stepFor(span, most)
	layout := layoutFor(span, step)

	// Truncate rounds in UTC, but the labels must be round in the zone.
	_, offset := a.From.Zone()
	shift := time.Duration(offset) * time.Second

	for at := a.From.Add(shift).Truncate(step).Add(step - shift); at.Before(a.To) && len(ticks) <= most; at = at.Add(step) {
		ticks = append(ticks, Tick{Text: at.Format(layout), Share: a.Share(at)})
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
