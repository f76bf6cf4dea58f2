package page

import (
	"fmt"
	"html/template"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// maxCells is the largest number of votes or guests that get a cell each. More become one block for each kind.
const maxCells = 25

// cells writes rectangles for the units from first to end, of a row of total units. attributes has their class and height.
func cells(b *strings.Builder, first, end, total int, attributes string) {
	unit := 100 / float64(total)
	rectangle := func(x, width float64) { fmt.Fprintf(b, `<rect x="%.2f%%" width="%.2f%%" %s/>`, x, width, attributes) }

	if total > maxCells {
		if end > first {
			rectangle(float64(first)*unit, float64(end-first)*unit)
		}

		return
	}

	space := min(unit*0.35, 2.4)
	for i := max(first, 0); i < min(end, total); i++ {
		rectangle(float64(i)*unit+space/2, unit-space)
	}
}

// quorumBar draws the votes that a site counts, and a line after those that quorum needs.
func quorumBar(quorum view.SiteQuorum) template.HTML {
	if quorum.Expected == 0 {
		return ""
	}

	var b strings.Builder
	b.WriteString(`<svg width="100%" height="20" aria-hidden="true">`)
	cells(&b, 0, quorum.Votes, quorum.Expected, `class="cast" y="4" height="12"`)
	cells(&b, quorum.Votes, quorum.Expected, quorum.Expected, `class="missing" y="4.5" height="11"`)

	at := 100 * float64(min(quorum.Needed, quorum.Expected)) / float64(quorum.Expected)
	fmt.Fprintf(&b, `<line x1="%.2f%%" x2="%.2f%%" y2="20"/></svg>`, at, at)

	return template.HTML(b.String())
}

// totalGuests returns the number of guests that run in the cluster; 0 if it is unknown.
func totalGuests(r *checker.Report) (total int) {
	if r.HA != nil {
		for _, n := range r.HA.Nodes {
			total += n.Guests
		}
	}

	return total
}

// guestsBar draws what a failure does to all guests.
func guestsBar(total int, row view.Next) template.HTML {
	down := min(row.Down, total)
	stay := max(down-row.Managed, 0)

	var b strings.Builder
	b.WriteString(`<svg class="guests" width="100%" height="15" aria-hidden="true">`)
	cells(&b, 0, stay, total, `class="stays" y="1" height="14"`)
	cells(&b, stay, down, total, `class="managed" y="1.5" height="13"`)
	cells(&b, down, total, total, `class="runs" y="11" height="4"`)

	caption := "All keep running"
	switch {
	case down > 0 && row.Managed > 0:
		caption = fmt.Sprintf("%d of %d down, %d with HA", down, total, row.Managed)
	case down > 0:
		caption = fmt.Sprintf("%d of %d down, none will restart", down, total)
	case !row.Harmless:
		caption = "Some may go down"
	}
	b.WriteString(`</svg><small>` + caption + `</small>`)

	return template.HTML(b.String())
}

// timelineBar draws the time from a cut to the resets that it is about to cause.
func timelineBar(c *view.Timeline) template.HTML {
	if c.LastReset == 0 {
		return ""
	}

	var b strings.Builder
	x := func(d time.Duration) float64 { return 100 * format.Ratio(d, c.LastReset) }
	span := func(class string, from, to time.Duration) {
		if to > from {
			fmt.Fprintf(&b, `<rect class="%s" x="%.2f%%" width="%.2f%%" y="24" height="18"/>`, class, x(from), x(to-from))
		}
	}
	label := func(class string, at time.Duration, y int, anchor, text string) {
		fmt.Fprintf(&b, `<text class="%s" x="%.2f%%" y="%d" text-anchor="%s">%s</text>`, class, x(at), y, anchor, text)
	}

	b.WriteString(`<svg class="clock" width="100%" height="64" aria-hidden="true">`)
	for _, id := range []string{"late", "reset"} {
		fmt.Fprintf(&b, `<pattern id="%s" width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">`, id)
		b.WriteString(`<path d="M3 0v6"/></pattern>`)
	}

	deadline, end := c.FirstReset, "fencing"
	if c.Deadline > 0 && c.Deadline < c.FirstReset {
		deadline, end = c.Deadline, "too late, then fencing"
	}

	span("was", 0, c.Now)
	span("left", c.Now, deadline)
	span("late", deadline, c.FirstReset)
	span("reset", c.FirstReset, c.LastReset)
	fmt.Fprintf(&b, `<line x1="%.2f%%" x2="%.2f%%" y1="20" y2="46"/>`, x(c.Now), x(c.Now))

	// The labels above and below the bar keep apart at any width.
	anchor := "start"
	if x(c.Now) > 50 {
		anchor = "end"
	}

	now := "now"
	if c.Deadline > c.Now {
		now += ": " + format.Whole((c.Deadline - c.Now).Truncate(time.Second)) + " left to repair"
	}

	label("now countdown", c.Now, 14, anchor, now)
	label("", 0, 60, "start", "contact lost "+format.Whole(c.Now)+" ago")
	label("soon", c.LastReset, 60, "end", end)
	b.WriteString(`</svg>`)

	return template.HTML(b.String())
}
