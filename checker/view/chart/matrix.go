package chart

import (
	"fmt"
	"html"
	"html/template"
	"math"
	"strings"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Matrix draws every path: a row for each node that probes, a column for each that answers, a bar for each link. A bar grows with the time without
// an answer; when it is full, the token is lost. link returns the URL of a cell, or "" for none.
func Matrix(m *view.Matrix, link func(from, to string) string) template.HTML {
	n, longest := len(m.Nodes), 0.0
	if n == 0 {
		return ""
	}
	for _, node := range m.Nodes {
		longest = max(longest, float64(utf8.RuneCountInString(node.Name)))
	}
	g := grid{width: max(78, 12+letter*longest), link: 21, top: 46, site: 12}
	if n > fewNodes {
		g = grid{width: 18, link: 5, top: 26 + letter*longest, site: 8, dense: true}
	}
	g.height, g.left = float64(len(m.Links))*g.link+4, 12+letter*longest
	place, end := make([]struct{ x, y float64 }, len(m.Nodes)), 0.0 // of rows and columns
	for i := range m.Nodes {
		if i > 0 && m.Nodes[i].Site != m.Nodes[i-1].Site {
			end += g.site
		}
		place[i].x = g.left + float64(i)*g.width + end
		place[i].y = g.top + float64(i)*g.height + end
	}
	width, height := place[n-1].x+g.width, place[n-1].y+g.height
	var names, texts, cells strings.Builder
	classes := []view.Mark{"rail", view.Fine, view.Unknown, view.Warning, view.Critical}
	marks := map[view.Mark]*strings.Builder{}
	for _, c := range classes {
		marks[c] = &strings.Builder{}
	}
	for i, from := range m.Nodes {
		g.name(&names, m, i, place[i].x, place[i].y)
		for k, to := range m.Nodes {
			if i == k {
				continue
			}
			var links []string
			for l, p := range m.Between(i, k) {
				x, y, room := place[k].x, place[i].y+float64(l+1)*g.link-2, g.width-5
				length := math.Round(10*max(2, room*p.Share)) / 10
				mark := p.Mark()
				if mark == view.Unknown || p.State == checker.PathDown {
					length = room
				} else {
					fmt.Fprintf(marks["rail"], "M%g %gh%g", x, y, room)
				}
				fmt.Fprintf(marks[mark], "M%g %gh%g", x, y, length)
				if !g.dense {
					fmt.Fprintf(&texts, `<text class="%s" x="%g" y="%g">%s</text>`, mark, x, y-4, html.EscapeString(p.Short()))
				}
				links = append(links, p.Text())
			}
			href := ""
			if to := link(from.Name, to.Name); to != "" {
				href = ` href="` + html.EscapeString(to) + `"`
			}
			fmt.Fprintf(&cells, `<a%s><title>%s</title><path d="M%g %gh%gv%gh-%gz"/></a>`, href,
				html.EscapeString(from.Name+" to "+to.Name+": "+strings.Join(links, "; ")), place[k].x-2, place[i].y, g.width-1, g.height-1, g.width-1)
		}
	}
	var b strings.Builder
	class := "matrix"
	if g.dense {
		class += " dense"
	}
	fmt.Fprintf(&b, `<svg class="%s" width="%g" height="%g" viewBox="0 0 %g %g" role="group" aria-label="State of every path: rows probe, columns answer">`,
		class, width, height, width, height)
	for _, c := range classes {
		if marks[c].Len() > 0 {
			fmt.Fprintf(&b, `<path class="%s" d="%s"/>`, c, marks[c])
		}
	}
	fmt.Fprintf(&b, `<g class="names">%s</g>%s<g class="cells">%s</g></svg>`, &names, &texts, &cells)
	return template.HTML(b.String())
}

// letter is the room for a letter of a name.
const letter = 8

// fewNodes is the largest number of nodes for which a cell of the matrix has room for figures.
const fewNodes = 8

// grid is the geometry of a matrix.
type grid struct {
	width, height float64 // of a cell, with the space after it
	link          float64 // height of a link
	left, top     float64 // room for names
	site          float64 // space between sites
	dense         bool
}

// name writes a node's name beside its row and above its column, and that of its site above the first node there.
func (g *grid) name(b *strings.Builder, m *view.Matrix, i int, x, y float64) {
	n := &m.Nodes[i]
	name := html.EscapeString(n.Name)
	fmt.Fprintf(b, `<text x="%g" y="%g" text-anchor="end">%s</text>`, g.left-8, y+g.height/2+3, name)
	if g.dense {
		fmt.Fprintf(b, `<text transform="translate(%g %g) rotate(-90)">%s</text>`, x+g.width/2+2, g.top-4, name)
	} else {
		fmt.Fprintf(b, `<text x="%g" y="%g">%s</text>`, x, g.top-8, name)
	}
	if n.Site != "" && (i == 0 || m.Nodes[i-1].Site != n.Site) {
		columns := 1
		for i+columns < len(m.Nodes) && m.Nodes[i+columns].Site == n.Site {
			columns++
		}

		site := format.Clip(n.Site, int(float64(columns)*g.width/letter))
		fmt.Fprintf(b, `<text class="site" x="%g" y="11">%s</text>`, x, html.EscapeString(site))
	}
}
