package page

import (
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/chart"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// slowFault is the worst line at a glance.
type slowFault struct {
	Sentence string       // says how much, since when, and whether it grows
	Chart    *chart.Smoke // is nil if none of this node's paths has the fault
	Where    string       // then names a node that has its chart
}

// aboutSlowFault reports whether the page is about a slow fault. It then begins with its chart, and folds the rest. A file shows all.
func aboutSlowFault(r *checker.Report, file bool) bool { return !file && view.SlowSubject(r) != nil }

// slowFaultOf returns the worst line of a report, or nil.
func slowFaultOf(r *checker.Report, past Past) *slowFault {
	line := view.WorstLine(r)
	if line == nil {
		return nil
	}

	since, layout := line.Since.In(r.At.Location()), "15:04"
	if r.At.Sub(since) > 12*time.Hour {
		layout = "2 January, 15:04"
	}

	s := &slowFault{Sentence: fmt.Sprintf("Since %s (%s)", since.Format(layout), format.Rough(r.At.Sub(since))), Where: view.Names(line.Nodes)}
	if line.Figure != "" {
		s.Sentence += ": " + line.Figure
	}
	if line.Trend != "" {
		s.Sentence += ", " + line.Trend
	}
	if line.Own != nil {
		s.Chart = Overview{Report: r, Past: past}.smoke(line)
	}

	return s
}

// smoke returns the chart of a line, from a little before its first sign.
func (o Overview) smoke(line *view.SlowLine) *chart.Smoke {
	const before, longest = 45 * time.Second, 7 * 24 * time.Hour

	r, path := o.Report, line.Own
	lasted := r.At.Sub(line.Since)
	length := min(lasted+max(lasted/5, before), longest)
	axis := o.axis(length, stepOf(length))

	c := &chart.Smoke{
		Title:  fmt.Sprintf("%s to %s on link %d", r.Node.Name, path.Peer.Name, path.Link),
		Axis:   axis,
		Points: o.points(history.Series{Peer: path.Peer.ID, Link: path.Link}, axis),
	}

	// The newest seconds are not in the history yet. An empty end would look like the end of the fault.
	if n := len(c.Points); n > 0 && c.Step == history.Step {
		c.To = c.Points[n-1].At.Add(c.Step).In(r.At.Location())
	}

	c.MarkTokens(o.points(history.Series{}, c.Axis))
	c.MarkChange(line.Tuned)

	return c
}
