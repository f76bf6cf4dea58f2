package page

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history"
)

// window is the time that a chart shows.
type window struct {
	from, to time.Time
	step     time.Duration // is the width of a bar
}

// A chart has at least fewestBars, and about maxBars at most.
const (
	fewestBars = 4
	maxBars    = 150
)

// fit returns the window for a chart of a series. It ends with the report, and begins where the data begins, but at most
// longest before its end. A file has its points in one step only, which is stored.
func (o Overview) fit(s history.Series, longest, stored time.Duration) window {
	now := o.Report.At
	stepFor := func(length time.Duration) time.Duration {
		if o.File {
			return stored
		}

		return stepOf(length)
	}

	// Coarse points begin earlier than their data, so each narrower window is searched again.
	w := windowOf(now, longest, stepFor(longest))
	for {
		length := time.Duration(0)
		if points := o.points(s, w.from, w.to, w.step); len(points) > 0 {
			length = min(now.Sub(points[0].At), longest)
		}

		narrower := windowOf(now, length, stepFor(length))
		if narrower.step >= w.step {
			return narrower
		}
		w = narrower
	}
}

// stepOf returns the width of a bar in a chart of some length.
func stepOf(length time.Duration) (step time.Duration) {
	for _, step = range []time.Duration{
		history.Step, 30 * time.Second, time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute,
		30 * time.Minute, time.Hour, 2 * time.Hour, 6 * time.Hour,
	} {
		if length <= maxBars*step {
			break
		}
	}

	return step
}

// windowOf returns the window that covers a length of time before now.
func windowOf(now time.Time, length, step time.Duration) window {
	return window{
		from: now.Add(-max(length, (fewestBars-1)*step)).Truncate(step),
		to:   now.Truncate(step).Add(step),
		step: step,
	}
}
