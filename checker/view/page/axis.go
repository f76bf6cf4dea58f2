package page

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/view/chart"
)

// A chart has at least fewestBars, and about maxBars at most.
const (
	fewestBars = 4
	maxBars    = 150
)

// fit returns the axis for a chart of a series. It ends with the report, and begins where the data begins, but at most
// longest before its end. A file has its points in one step only, which is stored.
func (o Overview) fit(s history.Series, longest, stored time.Duration) chart.Axis {
	now := o.Report.At
	stepFor := func(length time.Duration) time.Duration {
		if o.File {
			return stored
		}

		return stepOf(length)
	}

	// Coarse points begin earlier than their data, so each shorter axis is searched again.
	w := o.axis(longest, stepFor(longest))
	for {
		length := time.Duration(0)
		if points := o.points(s, w); len(points) > 0 {
			length = min(now.Sub(points[0].At), longest)
		}

		narrower := o.axis(length, stepFor(length))
		if narrower.Step >= w.Step {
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

// axis returns the axis that covers a length of time before the report.
func (o Overview) axis(length, step time.Duration) chart.Axis {
	now, end := o.Report.At, "now"
	if o.File {
		end = now.Format("15:04")
	}

	from := now.Add(-max(length, (fewestBars-1)*step)).Truncate(step)

	return chart.Axis{From: from, To: now.Truncate(step).Add(step), Step: step, End: end}
}
