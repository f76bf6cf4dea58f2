package chart

import (
	"fmt"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history"
)

// Span is a time on an Axis.
type Span struct{ From, To time.Time }

// Missing returns the columns without data that follow the first point. The last column is left out, because its data may
// be about to arrive. The oldest point must be first.
func (a Axis) Missing(points []history.Point) (missing []Span) {
	for k := range points {
		p := &points[k]

		// Old points cover five minutes, which may be more than a column. They can begin anywhere within their own column.
		from, to := p.At.Add(a.Step), a.To.Add(-a.Step)
		if length := p.Length.Duration(); length > a.Step {
			from = from.Add((length - 1).Truncate(a.Step))
		}
		if k+1 < len(points) {
			to = points[k+1].At
		}

		if from.Before(to) {
			missing = append(missing, Span{from, to})
		}
	}

	return missing
}

// shade returns the shapes that mark times without data in a panel. An empty column would look like one without loss.
func (a Axis) shade(missing []Span) string {
	var b strings.Builder
	for _, s := range missing {
		width := a.column(s.To) - a.column(s.From)
		fmt.Fprintf(&b, `<path class="missing" d="M%d 0h%dv100h-%dz"><title>no data from %s</title></path>`,
			a.column(s.From), width, width, s.From.In(a.To.Location()).Format("2 Jan 15:04:05"))
	}

	return b.String()
}
