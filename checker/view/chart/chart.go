// Package chart draws values over time, votes and the state of every path as SVG. The pictures need no script, fit any width, and take their colours
// from Style. Their values are titles: a browser shows them under the mouse, and a screen reader reads them.
package chart

import (
	_ "embed"
	"fmt"
	"html"
	"html/template"
	"iter"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/view"
)

// Style is the style sheet of the pictures. It uses the colours --well, --line, --rail, --ink, --text, --dim, --crit, --critfill, --warn,
// --warnfill, --okfill, --okpale and --unk.
//
//go:embed chart.css
var Style string

// Timeline is a chart of bars over time.
type Timeline struct {
	Title    string // what is shown, for screen readers
	From, To time.Time
	Step     time.Duration // width of a bar
	Top      string        // what a full bar means
	Limit    bool          // Top is a line that must not be reached
	Rest     bool          // draw what each bar leaves of the full height; a critical bar still fills it
	Bars     []Bar         // ascending
	Flags    []Flag
	Empty    string // label of the time before the first bar
	End      string // label of To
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

// Geometry of a Timeline: text and flags above, bars, times below.
const (
	textRow, flagRow = 24, 18
	bars, below      = 112, 22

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
	var b strings.Builder
	span := t.To.Sub(t.From)
	flags := t.flags()

	above := textRow
	if len(flags) > 0 {
		above += flagRow
	}

	class := "bars"
	if t.Rest {
		class = "rest"
	}

	x := func(at time.Time) float64 { return 100 * float64(at.Sub(t.From)) / float64(span) }
	fmt.Fprintf(&b, `<svg class="timeline" width="100%%" height="%d" role="img" aria-label="%s">`, above+bars+below, html.EscapeString(t.summary()))
	n := int(span / t.Step)
	fmt.Fprintf(&b, `<svg class="%s" y="%d" width="100%%" height="%d" viewBox="0 0 %d 100" preserveAspectRatio="none"><rect class="well" width="%d" height="100"/>`,
		class, above, bars, n, n)
	t.paths(&b, n)
	b.WriteString(`</svg>`)
	if t.Limit {
		fmt.Fprintf(&b, `<line class="limit" x2="100%%" y1="%d.5" y2="%d.5"/>`, above, above)
	}
	fmt.Fprintf(&b, `<text y="14">%s</text>`, html.EscapeString(t.Top))
	if t.Empty != "" && (len(t.Bars) == 0 || x(t.Bars[0].At) > 25) {
		fmt.Fprintf(&b, `<text x="8" y="%d">%s</text>`, above+bars/2, html.EscapeString(t.Empty))
	}
	for at, text := range t.ticks() {
		fmt.Fprintf(&b, `<text x="%.1f%%" y="%d" text-anchor="%s">%s</text>`, x(at), above+bars+16, anchor(x(at)), text)
	}
	for _, f := range flags {
		fmt.Fprintf(&b, `<svg class="flag" x="%.2f%%" y="23"><a href="%s" class="%s"><title>%s</title>%s</a></svg>`,
			x(f.At), html.EscapeString(f.Link), f.Mark, html.EscapeString(f.Text), Mark(f.Mark, 15, -7.5))
	}
	b.WriteString(`</svg>`)
	return template.HTML(b.String())
}

func anchor(x float64) string {
	switch {
	case x < 3:
		return "start"
	case x > 97:
		return "end"
	}
	return "middle"
}

// paths writes the bars of each mark as one path, and a title for each group of bars.
func (t Timeline) paths(b *strings.Builder, n int) {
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
		at := int(bar.At.Sub(t.From) / t.Step)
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
	return fmt.Sprintf("%s: highest at %s, %s", t.Title, t.clock(most.At), most.Text)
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

// ticks yields the times that are written below the chart.
func (t Timeline) ticks() iter.Seq2[time.Time, string] {
	const most = 5

	return func(yield func(time.Time, string) bool) {
		for _, tick := range Ticks(t.From, t.To, most) {
			hasRoom := tick.Share > 1.0/20 && tick.Share < 5.0/6 // The label of the end needs the last sixth.
			if hasRoom && !yield(tick.At, tick.Text) {
				return
			}
		}
		yield(t.To, t.End)
	}
}

// Mark draws a status icon of the given size, shifted to the right by x.
func Mark(m view.Mark, size, x float64) template.HTML {
	shape := map[view.Mark]string{
		view.Critical:   `M5 .5h6L15.5 5v6L11 15.5H5L.5 11V5zM4.9 3.8 3.8 4.9 6.9 8l-3.1 3.1 1.1 1.1L8 9.1l3.1 3.1 1.1-1.1L9.1 8l3.1-3.1-1.1-1.1L8 6.9z`,
		view.Warning:    `M8 .8 15.8 15H.2zM7.2 5.5v5h1.6v-5zm0 6.2v1.6h1.6v-1.6z`,
		view.Fine:       `M8 .5a7.5 7.5 0 1 0 0 15 7.5 7.5 0 0 0 0-15zm3.5 4.2 1.2 1L7.3 12 3.6 8.6l1.1-1.2 2.5 2.3z`,
		view.Recovering: `M8 .5a7.5 7.5 0 1 0 0 15 7.5 7.5 0 0 0 0-15zM8 3.2 12 7.6H9.1v5H6.9v-5H4z`,
		view.Unknown:    `M8 .5a7.5 7.5 0 1 0 0 15 7.5 7.5 0 0 0 0-15zM8 2.2a5.8 5.8 0 1 1 0 11.6A5.8 5.8 0 0 1 8 2.2zM5.3 6.5c0-3.4 5.4-3.4 5.4 0 0 1.9-2 1.8-2 3.1H7.3c0-2.1 1.9-1.9 1.9-3.1 0-1.5-2.4-1.5-2.4 0zm1.9 4h1.6V12H7.2z`,
	}[m]
	return template.HTML(fmt.Sprintf(`<svg class="mark" x="%g" width="%g" height="%g" viewBox="0 0 16 16" role="img" aria-label="%s"><path fill-rule="evenodd" d="%s"/></svg>`,
		x, size, size, m, shape))
}

// Votes draws the votes of a side, and a line after those that quorum needs.
func Votes(s view.Side) template.HTML {
	const width, most = 320, 44
	n := max(s.Expected, s.Votes, 1)
	each := (n + width - 1) / width // votes in a cell
	cell := min(most, width/float64(n)*float64(each))
	var b strings.Builder
	fmt.Fprintf(&b, `<svg width="%d" height="30" role="img" aria-label="%d of %d votes, %d needed">`, width, s.Votes, n, s.Needed)
	for i := range n / each {
		class := "here"
		if i*each >= s.Votes {
			class = "gone"
		}
		fmt.Fprintf(&b, `<g class="%s"><rect x="%.1f" y="1" width="%.1f" height="28"/></g>`, class, float64(i)*cell+1, max(1, cell-3))
	}
	fmt.Fprintf(&b, `<path class="need" d="M%.1f -4v38"/></svg>`, float64(s.Needed/each)*cell-.5)
	return template.HTML(b.String())
}
