package view

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// Matrix is the state of every path of the cluster, in both directions.
type Matrix struct {
	Nodes []checker.Node // by site, then by id
	Links []int

	// measured has the paths of the pairs that the report has data about, by the indices of both nodes. An agent that
	// watches a thousand hosts has none about most pairs.
	measured map[[2]int][]Path
}

// Path is one link from one node to another, as measured by the first.
type Path struct {
	From, To checker.NodeRef
	Link     int
	State    checker.PathState
	Silent   time.Duration // time since the last answer
	Longest  time.Duration // Silent, or the longest gap of the last minute; only for own paths
	Share    float64       // Silent, or the longest gap of the last minute, as a fraction of the token timeout
	Line     *period.Line  // nil: it neither loses nor delays packets
	Loss     float64       // share of the packets, in the present period
	Jitter   time.Duration // of the last minute; 0: unknown
	RTT      time.Duration // 0: unknown
	Reason   string
	Own      *checker.Path // everything that the reporting node measured; nil: another node probes this path
}

// NewMatrix returns the paths of a report.
func NewMatrix(r *checker.Report) Matrix {
	m := Matrix{Nodes: slices.Clone(r.Cluster.Nodes)}
	slices.SortStableFunc(m.Nodes, func(a, b checker.Node) int { return cmp.Or(cmp.Compare(a.Site, b.Site), cmp.Compare(a.ID, b.ID)) })
	for _, l := range r.Cluster.Links {
		if r.Clustered() || slices.ContainsFunc(r.Paths, func(p checker.Path) bool { return p.Link == l.Number }) { // hosts may have one family of addresses only
			m.Links = append(m.Links, l.Number)
		}
	}
	m.measured = map[[2]int][]Path{}
	place := make(map[uint32]int, len(m.Nodes))
	for i := range m.Nodes {
		place[m.Nodes[i].ID] = i
	}
	share := func(silent, worst checker.Seconds) float64 {
		return min(1, format.Ratio(max(silent, worst).Duration(), r.Timeouts.Token.Duration()))
	}
	at := func(from, to uint32, link int) *Path {
		i, known := place[from]
		k, alsoKnown := place[to]
		l := slices.Index(m.Links, link)
		if !known || !alsoKnown || l < 0 {
			return new(Path)
		}
		paths := m.Between(i, k)
		m.measured[[2]int{i, k}] = paths
		return &paths[l]
	}
	for i := range r.Mesh {
		row := &r.Mesh[i]
		if row.From.ID == r.Node.ID || r.At.Sub(row.At) > mesh.UsableFor {
			continue
		}
		p := at(row.From.ID, row.To.ID, row.Link)
		p.State, p.Silent, p.Share, p.RTT = row.State, row.Gap.Duration(), share(row.Gap, row.WorstGap), row.RTT.Duration()
		if row.KnetDown {
			p.State, p.Reason = checker.PathDown, "knet does not use it"
		}
	}
	for i := range r.Paths {
		own := &r.Paths[i]
		p := at(r.Node.ID, own.Peer.ID, own.Link)
		p.Own, p.State, p.Silent, p.Share, p.Reason = own, own.State, own.Gap.Duration(), share(own.Gap, 0), own.Reason
		p.Longest = p.Silent
		if own.Knet == checker.KnetDisconnected {
			p.State, p.Reason = checker.PathDown, "knet does not use it"
		}
		if own.RTT.Known {
			p.RTT = own.RTT.Smoothed.Duration()
		}
		for _, w := range own.Windows {
			if w.Length.Duration() == time.Minute {
				p.Longest = max(p.Silent, w.WorstGap.Duration())
				p.Share, p.Jitter = share(own.Gap, w.WorstGap), w.Jitter.Duration()
			}
		}
	}

	slow, lines := SlowFaults(r), r.KnownLines()
	for k := range slices.Backward(lines) {
		for _, d := range lines[k].Directions {
			at(d.From, d.To, lines[k].Link).setLine(&lines[k], slow, r.At)
			at(d.To, d.From, lines[k].Link).setLine(&lines[k], slow, r.At)
		}
	}

	return m
}

// Between returns the paths from one node to another, by link. The numbers are indices of Nodes.
func (m *Matrix) Between(from, to int) []Path {
	if paths, ok := m.measured[[2]int{from, to}]; ok {
		return paths
	}

	paths := make([]Path, len(m.Links))
	for l := range paths {
		paths[l] = m.Path(from, to, l)
	}
	return paths
}

// Path returns one path of Between, and allocates nothing. link is an index of Links.
func (m *Matrix) Path(from, to, link int) Path {
	if paths, ok := m.measured[[2]int{from, to}]; ok {
		return paths[link]
	}
	return Path{From: m.Nodes[from].NodeRef, To: m.Nodes[to].NodeRef, Link: m.Links[link]}
}

// Loss returns the share of the packets from one node to another that a link loses. The nodes are ids.
func (m *Matrix) Loss(from, to uint32, link int) float64 {
	index := func(id uint32) int { return slices.IndexFunc(m.Nodes, func(n checker.Node) bool { return n.ID == id }) }
	for _, p := range m.measured[[2]int{index(from), index(to)}] {
		if p.Link == link && p.Line != nil && p.Line.LossOf(from, to) > 0 {
			return p.Loss
		}
	}

	return 0
}

// LossText returns the present packet loss of a path, or "" if it is unknown. Loss leaves outages out, so a path that does
// not answer would otherwise show 0 %.
func (p *Path) LossText() string { return lossText(p.State, p.Silent, p.Loss) }

// DirectionLossTexts is LossText for both directions of a path of the reporting node.
func (m *Matrix) DirectionLossTexts(node uint32, p *checker.Path) (forward, backward string) {
	text := func(from, to uint32, opposite checker.Direction) string {
		state := p.State
		if state == checker.PathDown && p.GapDirection == opposite {
			state = checker.PathDegraded
		}
		if p.Knet == checker.KnetDisconnected && state == checker.PathUp {
			state = checker.PathDown
		}
		return lossText(state, p.Gap.Duration(), m.Loss(from, to, p.Link))
	}

	return text(node, p.Peer.ID, checker.DirectionBackward), text(p.Peer.ID, node, checker.DirectionForward)
}

func lossText(state checker.PathState, silent time.Duration, loss float64) string {
	switch {
	case state == checker.PathUnknown:
		return ""
	case state == checker.PathDown && silent > 0:
		return format.Loss(1)
	case loss == 0 && (state == checker.PathDown || silent > 0): // Only knet has given it up, or its gap has just begun.
		return ""
	}

	return format.Loss(loss)
}

// From returns the paths of a node, the worst first.
func (m *Matrix) From(node uint32) []Path {
	var out []Path
	from := slices.IndexFunc(m.Nodes, func(n checker.Node) bool { return n.ID == node })
	for to := range m.Nodes {
		if from >= 0 && m.Nodes[to].ID != node {
			out = append(out, m.Between(from, to)...)
		}
	}
	slices.SortStableFunc(out, func(a, b Path) int {
		return cmp.Or(cmp.Compare(b.Rank(), a.Rank()), cmp.Compare(b.Silent, a.Silent), cmp.Compare(b.Loss, a.Loss))
	})
	return out
}

// Rank orders states by how much they matter.
func (p *Path) Rank() int {
	return map[checker.PathState]int{checker.PathUp: 0, checker.PathUnknown: 1, checker.PathDegraded: 2, checker.PathDown: 3}[p.State]
}

// Mark returns the path's mark.
func (p *Path) Mark() Mark {
	return map[checker.PathState]Mark{checker.PathUp: Fine, checker.PathUnknown: Unknown, checker.PathDegraded: Warning, checker.PathDown: Critical}[p.State]
}

// Short returns the path's state in a few characters.
func (p *Path) Short() string {
	switch {
	case p.State == checker.PathUnknown:
		return "?"
	case p.State == checker.PathDown && p.Silent > 0:
		return "✕ " + format.Round(p.Silent)
	case p.State == checker.PathDown:
		return "✕"
	case p.State == checker.PathDegraded && p.Loss > 0:
		return format.Loss(p.Loss) + " lost"
	case p.State == checker.PathDegraded && p.Silent > 0:
		return "! " + format.Round(p.Silent)
	case p.State == checker.PathDegraded && p.Line != nil && p.Line.Condition.Is(period.Delayed):
		return "! " + format.Round(p.RTT)
	case p.State == checker.PathDegraded:
		return "! degraded"
	case p.RTT > 0:
		return format.Time(p.RTT)
	}
	return "✓"
}

// Text returns the path's state in words.
func (p *Path) Text() string {
	var text string
	switch {
	case p.State == checker.PathUnknown:
		text = "unknown"
	case p.Silent > 0:
		text = "no answer for " + format.Time(p.Silent)
	case p.State == checker.PathDown:
		text = "down"
	case p.RTT > 0:
		text = format.Time(p.RTT)
	default:
		text = "up"
	}
	if p.Silent == 0 && p.State != checker.PathUnknown {
		text += p.jitterAndLoss()
	}
	if p.Reason != "" {
		text += " (" + p.Reason + ")"
	}
	return fmt.Sprintf("link %d: %s", p.Link, text)
}

// jitterAndLoss returns the end of Text for a path that answers.
func (p *Path) jitterAndLoss() (text string) {
	if p.Jitter > 0 {
		text = ", jitter " + format.Time(p.Jitter)
	}

	if p.Loss > 0 {
		text += ", loses " + format.Loss(p.Loss) + " of its packets"
	}

	return text
}
