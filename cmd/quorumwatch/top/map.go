package top

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// drawMap writes a row for each site, with its faults below it, and then one for each line between two places.
// Sites that are all fine, and count the same votes, share a row.
func (x *screen) drawMap(m *view.Map, e extent) {
	if m.Unanimous() && !slices.ContainsFunc(m.Sites, func(s view.MapSite) bool { return len(s.Faults()) > 0 }) {
		x.allSites(m, e)
		x.lines(m, e)

		return
	}

	titleWidth, nodesWidth := 0, 0
	for i := range m.Sites {
		titleWidth = max(titleWidth, width(m.Sites[i].Title))
		nodesWidth = max(nodesWidth, width(x.nodeList(&m.Sites[i])))
	}
	titleWidth = min(titleWidth, x.columns/4)

	for i := range m.Sites {
		site := &m.Sites[i]
		fine := site.Quorum.Mark == view.Fine && site.Unheard == "" && len(site.Faults()) == 0
		if !fine || site.Local || e.fineSites {
			x.site(site, pad(site.Title, titleWidth)+"  "+pad(x.nodeList(site), nodesWidth), e)
		}
	}

	x.lines(m, e)
}

// allSites writes the votes that all sites count, and then their nodes.
func (x *screen) allSites(m *view.Map, e extent) {
	x.site(&m.Sites[0], "each site", e)
	if !e.fineSites {
		return
	}

	var sites []string
	for i := range m.Sites {
		label := m.Sites[i].Title
		if nodes := x.nodeList(&m.Sites[i]); nodes != "" {
			label += ": " + nodes
		}
		sites = append(sites, label)
	}
	x.wrap("", "    ", strings.Join(sites, "; "))
}

// nodeList returns the names of a site's nodes, or their number if they need too much room.
func (x *screen) nodeList(site *view.MapSite) string {
	var names []string
	for _, n := range site.Nodes {
		if n.Name != site.Title {
			names = append(names, n.Name)
		}
	}

	const otherColumns = 64

	if list := strings.Join(names, " "); width(list) <= max(x.columns-otherColumns, 8) {
		return list
	}

	return format.Count(len(site.Nodes), "node")
}

// site writes the votes of a site after a label, and the faults within it.
func (x *screen) site(site *view.MapSite, label string, e extent) {
	b := site.Quorum
	mark := alarming(b.Mark)

	sign := pad(mark.Sign(), 1)
	if b.Basis == checker.BasisPredicted {
		sign = "~"
	}

	text := strings.ToLower(b.Verdict)
	if b.Expected > 0 {
		text += fmt.Sprintf(": %d of %d votes, %d needed", b.Votes, b.Expected, b.Needed)
	}
	x.hang(mark, "  "+sign+" "+label+"  "+votes(b), text)

	faults := site.Faults()
	for i, f := range faults {
		if i >= e.lines {
			x.add("", "    and %d more", len(faults)-i)

			break
		}
		x.hang(f.Mark, "    "+f.Mark.Sign()+" ", f.Text)
	}
}

// votes draws the votes of a site, if they are few.
func votes(b view.SiteQuorum) string {
	const most = 9

	possible := 0 <= b.Votes && b.Votes <= b.Expected
	if b.Expected == 0 || b.Expected > most || !possible {
		return ""
	}

	cast := "■"
	if b.Basis != checker.BasisObserved {
		cast = "▪"
	}

	return strings.Repeat(cast, b.Votes) + strings.Repeat("□", b.Expected-b.Votes) + " "
}

// lines writes the lines between the places. The links within an only site count as one.
func (x *screen) lines(m *view.Map, e extent) {
	type row struct {
		name  string
		wires []view.Wire
	}

	var rows []row
	if len(m.Sites) == 1 && len(m.Sites[0].Rails) > 0 {
		rows = append(rows, row{"links", m.Sites[0].Rails})
	}

	for _, line := range m.Lines {
		far := "QDevice"
		if line.B < len(m.Sites) {
			far = m.Sites[line.B].Short()
		}
		rows = append(rows, row{m.Sites[line.A].Short() + " – " + far, line.Wires})
	}

	if !e.fineLines {
		rows = slices.DeleteFunc(rows, func(r row) bool { return worstOf(r.wires) == view.Fine })
	}

	hidden := max(len(rows)-e.lines, 0)
	rows = rows[:len(rows)-hidden]

	nameWidth := 0
	for _, r := range rows {
		nameWidth = max(nameWidth, width(r.name))
	}
	nameWidth = min(nameWidth, x.columns/3)

	for _, r := range rows {
		mark := alarming(worstOf(r.wires))
		x.wires(mark, "  "+pad(mark.Sign(), 1)+" "+pad(r.name, nameWidth)+"  ", r.wires)
	}
	if hidden > 0 {
		hint := ": press m"
		if x.printed {
			hint = ""
		}
		x.add("", "    and %s with a fault%s", format.Count(hidden, "more connection"), hint)
	}
}

// wires writes wires after a label, side by side as far as they fit.
func (x *screen) wires(mark view.Mark, label string, wires []view.Wire) {
	const cellWidth = 28

	text := ""
	flush := func() {
		x.add(mark, "%s%s", label, strings.TrimRight(text, " "))
		label, text = pad("", width(label)), ""
	}

	for _, w := range wires {
		words := w.ShortWords()
		if w.Mark == view.Fine {
			words = cmp.Or(w.Trip, words)
		}

		cell := strings.TrimSpace(w.Name() + " " + strokes(w) + " " + words)
		if text != "" && width(label+text+cell) > x.columns {
			flush()
		}
		text += pad(cell, max(cellWidth, width(cell))) + "  "
	}
	flush()
}

// strokes draws a wire from its first place on the left to its second.
func strokes(w view.Wire) string {
	stroke := "─"
	switch {
	case w.Mark == view.Unknown:
		stroke = "·"
	case w.Carries:
		stroke = "━"
	}

	left, right := stroke, stroke
	switch {
	case w.Forward && w.Backward:
		left, right = "◂", "▸"
	case w.Forward:
		left, right = "▸", "▸"
	case w.Backward:
		left, right = "◂", "◂"
	}

	return stroke + left + cmp.Or(alarming(w.Mark).Sign(), stroke) + right + stroke
}

// worstOf returns the worst mark of some wires.
func worstOf(wires []view.Wire) view.Mark {
	for _, mark := range []view.Mark{view.Critical, view.Warning, view.Unknown} {
		if slices.ContainsFunc(wires, func(w view.Wire) bool { return w.Mark == mark }) {
			return mark
		}
	}

	return view.Fine
}
