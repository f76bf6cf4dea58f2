package text

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// paths writes the state of this node's own paths, with their present loss and the gaps and round trips of the last minute. The table nearly fills the width of the
// report; Table writes a wider one as a list. The web page and 'quorumwatch report' have their table in checker/view/page/parts.html.
func (p *printer) paths() {
	if len(p.r.Paths) == 0 {
		p.line("")
		p.line("PATHS     no path is probed")
		return
	}
	m := view.NewMatrix(p.r)
	knet := map[checker.KnetState]string{checker.KnetConnected: "up", checker.KnetDisconnected: "DOWN"}
	t := [][]string{{"PATH", "link", "state", "knet", "gap", "worst 1m", "loss ->", "loss <-", "round trip", "99 %", "jitter"}}
	for i := range p.r.Paths {
		path := &p.r.Paths[i]
		var gap, worst, forward, backward, p50, p99, jitter string
		if path.Gap > 0 {
			gap = format.Time(path.Gap.Duration())
		}
		if w := lastMinute(path); w.Covered > 0 && path.State != checker.PathUnknown {
			worst = format.Time(w.WorstGap.Duration())
			forward, backward = m.DirectionLossTexts(p.r.Node.ID, path)
			if w.RTT.Count > 0 {
				p50, p99, jitter = format.Time(w.RTT.P50.Duration()), format.Time(w.RTT.P99.Duration()), format.Time(w.Jitter.Duration())
			}
		}
		row := []string{cmp.Or(path.Peer.Name, fmt.Sprint(path.Peer.ID)), fmt.Sprint(path.Link), path.State.String(), cmp.Or(knet[path.Knet], "?")}
		for _, figure := range []string{gap, worst, forward, backward, p50, p99, jitter} {
			row = append(row, cmp.Or(figure, "-"))
		}
		t = append(t, row)
	}
	p.line("")
	p.Table(t)
	for i := range p.r.Paths {
		path := &p.r.Paths[i]
		if path.Reason != "" {
			p.line("          %s link %d: %s", path.Peer.Name, path.Link, path.Reason)
		}
		if path.Routing.Difference() != "" {
			p.line("          %s link %d: traceroute: %s", path.Peer.Name, path.Link, path.Routing.Difference())
		}
	}
}

// mesh writes the reachability matrix: a row for each probing node, a column for each peer, a character for each link.
func (p *printer) mesh() {
	nodes := p.r.Cluster.Nodes
	if len(p.r.Mesh) == 0 || len(nodes) < 3 {
		return
	}
	const best = ".~k?X" // the characters, the best first
	signs := map[checker.PathState]byte{checker.PathUp: '.', checker.PathDegraded: '~', checker.PathDown: 'X', checker.PathUnknown: '?'}
	cells := map[[2]uint32][]byte{}
	reporting := map[uint32]bool{p.r.Node.ID: true}
	put := func(from, to uint32, s checker.PathState, down bool) {
		sign := signs[s]
		if down && sign == '.' {
			sign = 'k'
		}
		cells[[2]uint32{from, to}] = append(cells[[2]uint32{from, to}], sign)
	}
	for i := range p.r.Paths {
		path := &p.r.Paths[i]
		put(p.r.Node.ID, path.Peer.ID, path.State, path.Knet == checker.KnetDisconnected)
	}
	for i := range p.r.Mesh {
		m := &p.r.Mesh[i]
		reporting[m.From.ID] = true
		put(m.From.ID, m.To.ID, m.State, m.KnetDown)
	}
	wide, label := max(1, len(p.r.Cluster.Links)), 4
	for _, n := range nodes {
		label = max(label, width(n.Name))
	}
	if label+len(nodes)*(max(wide, 2)+1) > Width {
		wide = 1
	}
	cell := max(wide, 2)
	p.line("")
	p.line("MESH      from row to column, one character for each link: . up  ~ degraded  X down  k knet down  ? unknown")
	var head strings.Builder
	head.WriteString(strings.Repeat(" ", label))
	for _, n := range nodes {
		head.WriteString(fmt.Sprintf(" %*d", cell, n.ID))
	}
	p.line("%s", head.String())
	for _, from := range nodes {
		row := fmt.Appendf(nil, "%-*s", label, format.Clip(from.Name, label))
		for _, to := range nodes {
			links := cells[[2]uint32{from.ID, to.ID}]
			text := string(links)
			switch {
			case from.ID == to.ID:
				text = "-"
			case !reporting[from.ID]:
				text = " "
			case len(links) > wide: // a peer is reachable if one link works
				text = string(slices.MinFunc(links, func(a, b byte) int { return strings.IndexByte(best, a) - strings.IndexByte(best, b) }))
			}
			row = fmt.Appendf(row, " %*s", cell, text)
		}
		p.line("%s", row)
	}
}
