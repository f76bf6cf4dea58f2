package top

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// matrix shows the paths between all nodes. Rows are the nodes that probe, columns those that answer.
func (x *screen) matrix(r *checker.Report) {
	m := view.NewMatrix(r)
	name := 4
	for _, n := range m.Nodes {
		name = min(max(name, width(n.Name)), 16)
	}
	const readable = 8 // minimum width of a column
	cell := min((x.columns-name-9)/max(len(m.Nodes), 1), 12)
	short := cell < readable
	if short {
		cell = max(cell, 2)
	}
	x.add("", "Every path: rows probe, columns answer")
	var head strings.Builder
	head.WriteString(pad("", name+8))
	for _, n := range m.Nodes {
		head.WriteString(pad(format.Clip(n.Name, cell-1), -cell))
	}
	x.add("", "%s", head.String())
	for i, from := range m.Nodes {
		if !x.matches(from.Name + " " + from.Site) {
			continue
		}
		for l, link := range m.Links {
			label, worst := from.Name, view.Fine
			if l > 0 {
				label = ""
			}
			var row strings.Builder
			row.WriteString(pad(label, name) + fmt.Sprintf(" link %d ", link))
			for k := range m.Nodes {
				p := m.Path(i, k, l)
				if i != k && (p.Mark() == view.Critical || p.Mark() == view.Warning && worst == view.Fine) {
					worst = p.Mark()
				}
				if k*cell > x.columns { // The screen has ended.
					continue
				}

				text := p.Short()
				switch {
				case i == k:
					text = ""
				case short && p.Mark() == view.Fine:
					text = "·"
				case short:
					text = p.Mark().Sign()
				case p.Mark() == view.Warning && width(text) >= cell:
					text = "!"
					if p.Loss > 0 {
						text += format.Loss(p.Loss)
					}
				}
				row.WriteString(pad(format.Clip(text, cell-1), -cell))
			}
			x.selectable(worst, "%s", row.String())
			x.body[len(x.body)-1].text = format.Plain(row.String()) // the sign does not fit
		}
	}
	x.add("", "")
	x.add("", "✕ time without an answer   ! interruptions or packet loss   ? unknown")
}

// events is the log: the events of each incident below its title, the newest first.
func (x *screen) events(r *checker.Report) {
	x.add("", "What happened, newest first")

	all := slices.Concat(r.Record())
	slices.SortStableFunc(all, func(a, b checker.Incident) int { return b.Since.Compare(a.Since) })
	if len(all) == 0 {
		x.add("", "  nothing")
	}

	for i := range all {
		t := view.Incident(&all[i])
		heading, mark := t.Mark.Sign()+" "+t.Title, t.Mark
		if !t.Ended.IsZero() {
			heading, mark = "Over: "+t.Title, ""
		}

		headed := false
		for _, e := range slices.Backward(t.Timeline) {
			if !x.matches(e.What + " " + t.Title) {
				continue
			}
			if !headed {
				x.add("", "")
				x.hang(mark, "", heading)
				headed = true
			}

			const stamp = "01-02 15:04:05"

			what := text.Fold(e.What, x.columns-len(stamp)-4)
			x.selectable("", "%s  %s", e.At.Local().Format(stamp), first(what))
			for _, rest := range what[min(1, len(what)):] {
				x.add("", "%s%s", pad("", len(stamp)+4), rest)
			}
		}
	}
}

// history shows the recent losses and the longest gap of each path. A narrow terminal leaves out the shortest periods.
func (x *screen) history(r *checker.Report) {
	const (
		nameWidth = 10
		lossWidth = 9
		gapWidth  = 10
	)

	x.add("", "Packet loss and longest gap")
	room := max((x.columns-nameWidth-9)/(lossWidth+gapWidth), 1)

	for i := range r.Paths {
		p := &r.Paths[i]
		periods, head := pad("", nameWidth+9), pad("", nameWidth+9)
		var text strings.Builder
		text.WriteString(pad(p.Peer.Name, nameWidth) + fmt.Sprintf(" link %d", p.Link))

		for _, w := range p.Windows[max(len(p.Windows)-room, min(1, len(p.Windows))):] {
			periods += pad("last "+format.Round(w.Length.Duration()), -lossWidth-gapWidth)
			head += pad("lost", -lossWidth) + pad("gap", -gapWidth)
			loss := "-"
			if w.Received+w.Lost > 0 {
				loss = format.Loss(w.PacketLoss())
			}
			text.WriteString(" " + pad(loss, 1-lossWidth) + pad(format.Round(w.WorstGap.Duration()), -gapWidth))
		}

		if i == 0 {
			x.add("", "%s", periods)
			x.add("", "%s", head)
		}
		if x.matches(p.Peer.Name) {
			x.selectable("", "%s", text.String())
		}
	}
}

func (x *screen) help() {
	x.define("u d", 6, "select an incident or a path, and scroll (or use the arrow keys)")
	x.define("n", 6, "the impact of each further failure")
	x.define("p m", 6, "every path of this node; every path between all nodes")
	x.define("h l", 6, "history of packet loss and gaps; log of what happened")
	x.define("/", 6, "show only lines that contain a node, an address or a word")
	x.define("Esc q", 6, "back to the first page; quit")
	if x.Largest != nil {
		x.define("+ -", 6, "size of the large probes, 512 to 9000 bytes")
		x.define("M", 6, "find the largest packet that passes on the selected path")
	}
	if x.Save != nil {
		x.define("r", 6, "measure the route to each peer, and write a report to share")
	}

	x.add("", "")
	x.define("token", 7, "passes from node to node; after a token timeout, a new ring forms")
	x.define("margin", 7, "the share of the token timeout that remained after the longest wait")
	x.define("gap", 7, "a time in which a path did not answer; the table has the last minute")
	x.define("quorum", 7, "more than half of the votes; without it /etc/pve is read-only, and nodes with active HA are fenced")
	x.define("━━━━━", 7, "carries Corosync; ───── is up; ··?·· is unknown; ▸ shows where packets are lost")
	x.define("■ ▪ □", 7, "a vote that is counted, predicted, missing; ~ marks a prediction")
}

// define writes a term and its meaning side by side.
func (x *screen) define(term string, termWidth int, meaning string) {
	x.hang("", "  "+pad(term, termWidth)+" ", meaning)
}
