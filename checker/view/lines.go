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
		return "loses " + format.Loss(loss)
	case line.Condition.Is(period.Delayed):
		return format.Textf("delays by up to %s", format.RoundWait(trips.High-trips.Usual)).String()
	}

	return ""
}

// SlowLine is the line that a page shows with its chart.
type SlowLine struct {
	Since  time.Time
	Figure string // "loses 9 %"; may be empty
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

	has := line.Has
	if i != nil {
		s.Since, _ = incident.Span(i)
		s.Figure, s.Nodes, s.Tuned = cmp.Or(Figure(i), s.Figure), i.Fault.Where.Nodes, i.Verdict.Tuned
		has = func(p period.Path) bool { return IncludesPath(i, incident.Path(p)) }
	} else if k := slices.IndexFunc(r.Cluster.Nodes, func(n checker.Node) bool { return n.ID == line.Directions[0].From }); k >= 0 {
		s.Nodes = []checker.NodeRef{r.Cluster.Nodes[k].NodeRef}
	}

	if k := slices.IndexFunc(r.Paths, func(p checker.Path) bool { return has(period.PathOf(r.Node.ID, p.Peer.ID, p.Link)) }); k >= 0 {
		s.Own = &r.Paths[k]
	}

	return s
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
		return "growing"
	case line.Condition == period.Sound:
		return ""
	case rises, now.Sub(line.From) < steadyAfter:
		return "too early to tell whether it grows"
	}

	return "steady"
}
