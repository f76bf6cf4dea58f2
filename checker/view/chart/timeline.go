package chart

import (
	"fmt"
	"html"
	"html/template"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/view"
)

// Timeline is a chart of bars over time.
type Timeline struct {
	Axis
	Title string // what is shown, for screen readers
	Top   string // what a full bar means
	Limit bool   // Top is a line that must not be reached
	Rest  bool   // draw what each bar leaves of the full height; a critical bar still fills it
	Bars  []Bar  // ascending
	Flags []Flag
	Empty string // label of the time before the first bar

	Missing []Span // times without data after the first bar
}

// Bar is the value of one Step.
type Bar struct {
	At     time.Time
	Height float64 // from 0 to 1
	Inner  float64 // height of a second bar inside this one, or 0
	Mark   view.Mark
	Text   string
}

// Flag marks an instant.
type Flag struct {
	At   time.Time
	Mark view.Mark
	Text string
	Link string
}

// Geometry of a Timeline: text and flags above, and bars.
const (
	textRow, flagRow = 24, 18
	bars             = 112

	titles   = 96 // maximum number of bars, or groups of bars, with a title
	wideBars = 80 // maximum number of bars with a space between them
)

// flags returns the flags within the chart. Of those that would cover each other on a phone, it keeps the worst.
func (t Timeline) flags() (shown []Flag) {
	room := t.To.Sub(t.From) / 20
	rank := map[view.Mark]int{view.Warning: 1, view.Critical: 2}

	all := slices.Clone(t.Flags)
	slices.SortStableFunc(all, func(a, b Flag) int { return rank[b.Mark] - rank[a.Mark] })

	for _, f := range all {
		covers := func(other Flag) bool { return other.At.Sub(f.At).Abs() < room }
		if !f.At.Before(t.From) && !f.At.After(t.To) && !slices.ContainsFunc(shown, covers) {
			shown = append(shown, f)
		}
	}

	return shown
}

// SVG draws the chart.
func (t Timeline) SVG() template.HTML {
	flags := t.flags()

	above := textRow
	if len(flags) > 0 {
		above += flagRow
	}

	class := "bars"
	if t.Rest {
		class = "rest"
	}

	f := newFrame(t.Axis, above+bars, t.summary())
	f.panel(class, above, bars, t.shade(t.Missing)+t.paths())
	if t.Limit {
		fmt.Fprintf(f, `<line class="limit" x2="100%%" y1="%d.5" y2="%d.5"/>`, above, above)
	}
	f.label(0, 14, t.Top)
	if t.Empty != "" && (len(t.Bars) == 0 || t.x(t.Bars[0].At) > 25) {
		f.label(8, above+bars/2, t.Empty)
	}
	for _, s := range t.Missing {
		if t.x(s.To)-t.x(s.From) > 15 {
			fmt.Fprintf(f, `<text x="%.1f%%" y="%d" text-anchor="middle">no data</text>`, (t.x(s.From)+t.x(s.To))/2, above+bars/2)
		}
	}
	for _, flag := range flags {
		fmt.Fprintf(f, `<svg class="flag" x="%.2f%%" y="23"><a href="%s" class="%s"><title>%s</title>%s</a></svg>`,
			t.x(flag.At), html.EscapeString(flag.Link), flag.Mark, html.EscapeString(flag.Text), Mark(flag.Mark, 15, -7.5))
	}
	return f.finish()
}

// paths returns the bars of each mark as one path, and a title for each group of bars.
func (t Timeline) paths() string {
	b, n := &strings.Builder{}, t.column(t.To)
	paths := map[string]*strings.Builder{}
	draw := func(class string, at int, height float64) {
		if paths[class] == nil {
			paths[class] = &strings.Builder{}
		}
		h := math.Round(1000*min(max(height, 0), 1)) / 10
		fmt.Fprintf(paths[class], "M%d 100v-%gh1v%gz", at, h, h)
	}
	group := max(1, (n+titles-1)/titles)
	highest := map[int]Bar{} // of each group
	for _, bar := range t.Bars {
		at := t.column(bar.At)
		if at < 0 || at >= n {
			continue
		}
		if t.Rest && bar.Mark != view.Critical {
			draw(string(bar.Mark), at, 1-bar.Height)
		} else {
			draw(string(bar.Mark), at, bar.Height)
		}
		if bar.Inner > 0 {
			draw("inner", at, bar.Inner)
		}
		if old, known := highest[at/group]; !known || bar.Height > old.Height {
			highest[at/group] = bar
		}
	}
	for _, class := range []string{string(view.Fine), string(view.Warning), string(view.Critical), string(view.Unknown), "inner"} {
		if p := paths[class]; p != nil {
			fmt.Fprintf(b, `<path class="%s" d="%s"/>`, class, p)
		}
	}
	if n <= wideBars {
		b.WriteString(`<path class="space" d="`)
		for i := 1; i < n; i++ {
			fmt.Fprintf(b, "M%d 0v100", i)
		}
		b.WriteString(`"/>`)
	}
	for i := range (n + group - 1) / group {
		if bar, ok := highest[i]; ok {
			fmt.Fprintf(b, `<path class="hit" d="M%d 0h%dv100h-%dz"><title>%s</title></path>`, i*group, group, group, html.EscapeString(t.clock(bar.At)+": "+bar.Text))
		}
	}
	return b.String()
}

// summary describes the chart in words: its highest bar.
func (t Timeline) summary() string {
	if len(t.Bars) == 0 {
		return t.Title + ": nothing is recorded"
	}
	most := t.Bars[len(t.Bars)-1]
	for _, b := range t.Bars {
		if b.Height > most.Height && !b.At.Before(t.From) {
			most = b
		}
	}

	text := fmt.Sprintf("%s: highest at %s, %s", t.Title, t.clock(most.At), most.Text)
	if len(t.Missing) > 0 {
		text += "; a part of the time has no data"
	}
	return text
}

// clock formats an instant with the precision that the length of the chart needs.
func (t Timeline) clock(at time.Time) string {
	switch span := t.To.Sub(t.From); {
	case span > 48*time.Hour:
		return at.Format("2 January 15:04")
	case span > 2*time.Hour:
		return at.Format("15:04")
	}
	return at.Format("15:04:05")
}
