package chart

import (
	"fmt"
	"html"
	"html/template"
	"strings"
)

// frame is a chart over time that is being drawn: panels and labels above one axis.
type frame struct {
	strings.Builder
	axis   Axis
	bottom int // is where the panels end, in pixels
}

// newFrame begins a chart. summary describes it for screen readers.
func newFrame(axis Axis, bottom int, summary string) *frame {
	const axisHeight = 22

	f := &frame{axis: axis, bottom: bottom}
	fmt.Fprintf(f, `<svg class="timeline" width="100%%" height="%d" role="img" aria-label="%s">`, bottom+axisHeight, html.EscapeString(summary))

	return f
}

// panel writes shapes whose units are steps from left to right, and percent from top to bottom.
func (f *frame) panel(class string, top, height int, shapes string) {
	columns := f.axis.column(f.axis.To)
	fmt.Fprintf(f, `<svg class="%s" y="%d" width="100%%" height="%d" viewBox="0 0 %d 100" preserveAspectRatio="none">`, class, top, height, columns)
	fmt.Fprintf(f, `<rect class="well" width="%d" height="100"/>%s</svg>`, columns, shapes)
}

// label writes a text whose place is given in pixels.
func (f *frame) label(x, y int, text string) {
	fmt.Fprintf(f, `<text x="%d" y="%d">%s</text>`, x, y, html.EscapeString(text))
}

// finish writes the axis, and returns the chart.
func (f *frame) finish() template.HTML {
	const maxTicks, label = 5, `<text x="%.1f%%" y="%d" text-anchor="%s">%s</text>`

	for _, tick := range f.axis.Ticks(maxTicks) {
		if tick.Share > 1.0/15 && tick.Share < 5.0/6 { // The label of the end needs the last sixth.
			fmt.Fprintf(f, label, 100*tick.Share, f.bottom+16, "middle", tick.Text)
		}
	}
	fmt.Fprintf(f, label+`</svg>`, 100.0, f.bottom+16, "end", html.EscapeString(f.axis.End))

	return template.HTML(f.String())
}
