package view

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file shows the lines of a Report. Each view has their figures, so that one line has one.

// setLine gives a path its line. An incident holds its figure for some seconds, and its paths show the same.
func (p *Path) setLine(line *period.Line, slow []*checker.Incident, now time.Time) {
	if p.Line = line; line.Known() {
		p.Loss = line.Loss.Ratio()
	}
	for _, i := range slow {
		if i.Figure.Shows(line.Loss) && IncludesPath(i, incident.PathOf(p.From.ID, p.To.ID, p.Link)) {
			p.Loss = i.Figure.Loss.Ratio()
			break
		}
	}

	if p.State == checker.PathUp && showsFault(line, now) {
		p.State = checker.PathDegraded
	}
}

// showsFault reports whether a line is marked, whether or not it has an incident. A delay that has none after some minutes is usual.
func showsFault(line *period.Line, now time.Time) bool {
	loses := line.Known() && policy.Packets(line.Loss.Ratio()) >= policy.FailingLoss

	return loses || line.Condition.Is(period.Delayed) && (line.Growing || now.Sub(line.From) < policy.SteadyAfter)
}

// lineState returns what a line does as a predicate, or "" if it has no figure yet.
func lineState(line *period.Line, loss float64) string {
	switch trips := line.RoundTrip; {
	case loss > 0:
		return "has " + format.Loss(loss) + " packet loss"
	case line.Condition.Is(period.Delayed):
		return format.Textf("delays packets by up to %s", format.RoundWait(trips.High-trips.Usual)).String()
	}

	return ""
}

// SlowLine is the line that a page shows with its chart.
type SlowLine struct {
	Since  time.Time
	Figure string // "has 9 % packet loss"; may be empty
	Trend  string // may be empty

	// Own is a path of the reporting node that has the fault. If there is none, Nodes have one.
	Own   *checker.Path
	Nodes []checker.NodeRef

	// Tuned is when the timers were changed during its incident, or zero.
	Tuned time.Time
}

// WorstLine returns the line of the headline, or else the worst that the map marks. It returns nil if there is none.
func WorstLine(r *checker.Report) *SlowLine {
	lines, i := r.KnownLines(), SlowSubject(r)

	var line period.Line
	if i != nil {
		line = period.WorstLine(lines, func(p period.Path) bool { return IncludesPath(i, incident.Path(p)) })
	} else if k := slices.IndexFunc(lines, func(l period.Line) bool { return showsFault(&l, r.At) }); k >= 0 {
		line, i = lines[k], faultOf(r, &lines[k])
	} else {
		return nil
	}

	s := &SlowLine{Since: line.From, Trend: trendOf(&line, i, r.At)}
	if line.Known() || line.Condition.Is(period.Delayed) {
		s.Figure = lineState(&line, line.Loss.Ratio())
	}

	named := line.Has
	if i != nil {
		s.Since, _ = incident.Span(i)
		s.Figure, s.Nodes, s.Tuned = cmp.Or(Figure(i), s.Figure), i.Fault.Where.Nodes, tunedAt(i)
		named = func(p period.Path) bool { return IncludesPath(i, incident.Path(p)) }
	}
	s.Own = faultyPath(r, &line, named)

	// The nodes of an incident may include this one, or be too many to be named.
	if d := slices.IndexFunc(line.Directions, func(d period.Direction) bool { return named(period.PathOf(d.From, d.To, line.Link)) }); d >= 0 {
		k := slices.IndexFunc(r.Cluster.Nodes, func(n checker.Node) bool { return n.ID == line.Directions[d].From })
		if k >= 0 && (len(s.Nodes) == 0 || slices.Contains(s.Nodes, r.Node)) {
			s.Nodes = []checker.NodeRef{r.Cluster.Nodes[k].NodeRef}
		}
	}

	return s
}

// faultyPath returns the path of the reporting node that shows a fault best, or nil. The place that an incident names can
// include healthy paths, so a path must also have the fault itself. line is zero if no path is lossy or delayed now.
func faultyPath(r *checker.Report, line *period.Line, named func(period.Path) bool) *checker.Path {
	pathOf := func(p *checker.Path) period.Path { return period.PathOf(r.Node.ID, p.Peer.ID, p.Link) }

	var candidates []*checker.Path
	for k := range r.Paths {
		if p := &r.Paths[k]; named(pathOf(p)) {
			candidates = append(candidates, p)
		}
	}

	if len(line.Directions) > 0 {
		// Other lines are paths whose loss differs from that of the worst one.
		for _, l := range slices.Concat([]period.Line{*line}, r.KnownLines()) {
			alike := l.Condition.Is(line.Condition) && period.StrayBelow*l.Loss.Ratio() >= line.Loss.Ratio()
			if k := slices.IndexFunc(candidates, func(p *checker.Path) bool { return l.Has(pathOf(p)) }); k >= 0 && alike {
				return candidates[k]
			}
		}
		return nil
	}

	// Gaps and short queues make no line, and neither does a loss that has just ended.
	if len(candidates) == 0 {
		return nil
	}
	return slices.MaxFunc(candidates, func(a, b *checker.Path) int {
		x, y := lastTenMinutes(a), lastTenMinutes(b)
		return cmp.Or(cmp.Compare(x.Lost/period.FewLost, y.Lost/period.FewLost), cmp.Compare(x.WorstGap, y.WorstGap))
	})
}

func lastTenMinutes(p *checker.Path) checker.Window {
	if k := slices.IndexFunc(p.Windows, func(w checker.Window) bool { return w.Length.Duration() == 10*time.Minute }); k >= 0 {
		return p.Windows[k]
	}

	return checker.Window{}
}

// tunedAt returns when corosync.conf last changed the timers during an incident, or zero. The assessment only has the
// time at which the new timers had been analysed.
func tunedAt(i *checker.Incident) time.Time {
	for _, e := range slices.Backward(i.Timeline) {
		if e.Kind == incident.EventTimers {
			return e.At
		}
	}

	return i.Verdict.Tuned
}

// faultOf returns the open incident of a line's loss or delay, or nil.
func faultOf(r *checker.Report, line *period.Line) *checker.Incident {
	for _, i := range openAndNoted(r) {
		if i.Cause.IsLossOrDelay() && line.HasAny(func(p period.Path) bool { return IncludesPath(i, incident.Path(p)) }) {
			return i
		}
	}

	return nil
}

// trendOf says whether a line grows. Its incident may be nil. A slow rise of the round trips shows only against their baseline.
func trendOf(line *period.Line, i *checker.Incident, now time.Time) string {
	const steadyAfter = 90 * time.Second

	rises := i != nil && i.Unusual != nil && i.Unusual.Growing
	switch {
	case line.Growing, rises && i.Unusual.Gradual():
		return "rising"
	case line.Condition == period.Sound:
		return ""
	case rises, now.Sub(line.From) < steadyAfter:
		return "too early to tell the trend"
	}

	return "stable"
}
