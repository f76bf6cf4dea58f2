// Package chart draws values over time, votes and the state of every path as SVG. The pictures need no script, fit any width, and take their colours
// from Style. Their values are titles: a browser shows them under the mouse, and a screen reader reads them.
//
// The charts over time, Timeline and Smoke, have the same Axis and the same frame.
package chart

import (
	_ "embed"
	"fmt"
	"html/template"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/view"
)

// Style is the style sheet of the pictures. It uses the colours --well, --line, --rail, --ink, --text, --dim, --crit, --critfill, --warn,
// --warnfill, --okfill, --okpale and --unk.
//
//go:embed chart.css
var Style string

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
