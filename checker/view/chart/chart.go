// Package chart draws values over time, votes and the state of every path as SVG. The pictures need no script, fit any width, and take their colours
// from Style. Their values are titles: a browser shows them under the mouse, and a screen reader reads them.
//
// The charts over time, Timeline and Smoke, have the same Axis and the same frame.
package chart

import (
	_ "embed"
	"fmt"
	"html/template"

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
