package page

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/chart"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// slowFault is the slow fault of the headline at a glance.
type slowFault struct {
	Sentence string       // says how much, since when, and whether it grows
	Chart    *chart.Smoke // is nil if none of this node's paths has the fault
	Where    string       // then names a node that has its chart
}

// aboutSlowFault reports whether the page is about a slow fault. It then has its chart, and folds the rest. A file shows all.
func aboutSlowFault(r *checker.Report, file bool) bool { return !file && view.SlowSubject(r) != nil }

// slowFaultOf returns the fault of a report that is aboutSlowFault.
func slowFaultOf(r *checker.Report, past Past) slowFault {
	i := view.SlowSubject(r)

	since, _ := incident.Span(i)
	since = since.In(r.At.Location())
	layout := "15:04"
	if r.At.Sub(since) > 12*time.Hour {
		layout = "2 January, 15:04"
	}

	var s slowFault
	s.Sentence = fmt.Sprintf("Since %s (%s)", since.Format(layout), format.Rough(r.At.Sub(since)))
	if figure := view.Figure(i); figure != "" {
		s.Sentence += ": " + figure
	}

	own := slices.IndexFunc(r.Paths, func(p checker.Path) bool { return view.IncludesPath(i, incident.PathOf(r.Node.ID, p.Peer.ID, p.Link)) })
	if own < 0 {
		s.Where = view.Names(i.Fault.Where.Nodes)
		return s
	}

	s.Chart = Overview{Report: r, Past: past}.smoke(i, &r.Paths[own])
	switch {
	case i.Queue.Full():
		s.Sentence += ", " + string(s.Chart.DelayTrend(since))
	case i.Cause == incident.Loss: // Gaps are too few for a trend.
		s.Sentence += ", " + string(s.Chart.LossTrend(since))
	}

	return s
}

// smoke returns the chart of a path, from a little before the first sign of an incident.
func (o Overview) smoke(i *checker.Incident, path *checker.Path) *chart.Smoke {
	const before, longest = 45 * time.Second, 7 * 24 * time.Hour

	r := o.Report
	since, _ := incident.Span(i)
	lasted := r.At.Sub(since)
	length := min(lasted+max(lasted/5, before), longest)
	axis := o.axis(length, stepOf(length))

	c := &chart.Smoke{
		Title:  fmt.Sprintf("%s to %s, link %d", r.Node.Name, path.Peer.Name, path.Link),
		Axis:   axis,
		Points: o.points(history.Series{Peer: path.Peer.ID, Link: path.Link}, axis),
	}

	// The newest seconds are not in the history yet. An empty end would look like the end of the fault.
	if n := len(c.Points); n > 0 && c.Step == history.Step {
		c.To = c.Points[n-1].At.Add(c.Step).In(r.At.Location())
	}

	c.MarkTokens(o.points(history.Series{}, c.Axis))
	c.MarkChange(i.Verdict.Tuned)

	return c
}
