package month

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/view/chart"
)

// maxLines is the number of charts that a page has room for.
const maxLines = 8

// line is one link to another site, or to a node whose site is this one or unknown.
type line struct {
	site string
	peer uint32
	link int
}

// lineChart is the chart of the path that has lost most on a line.
type lineChart struct {
	chart.Smoke
	line line
	lost uint64
}

// Lines returns a chart for each line of the node, those that have lost most packets first. They begin at an instant.
func Lines(in Input, begin time.Time) ([]chart.Smoke, error) {
	r := in.Report
	step := stepOfLines(r.At.Sub(begin))
	frame := chart.Smoke{Axis: chart.Axis{From: begin.Truncate(step), To: r.At.Truncate(step).Add(step), End: "now", Step: step}}

	ring, err := in.Points(history.Series{}, frame.From, frame.To, step)
	if err != nil {
		return nil, err
	}
	frame.MarkTokens(ring)
	for _, c := range in.Journal.Changes {
		if c.Config {
			frame.MarkChange(c.At)
		}
	}

	var worst []lineChart
	for k := range r.Paths {
		p := &r.Paths[k]
		c := lineChart{Smoke: frame, line: lineOf(r, p)}
		c.Title = fmt.Sprintf("%s to %s, link %d", r.Node.Name, p.Peer.Name, p.Link)
		if c.Points, err = in.Points(history.Series{Peer: p.Peer.ID, Link: p.Link}, frame.From, frame.To, step); err != nil {
			return nil, err
		}
		for n := range c.Points {
			c.lost += c.Points[n].Lost
		}

		worst = keepWorst(worst, c)
	}

	charts := make([]chart.Smoke, len(worst))
	for k := range worst {
		charts[k] = worst[k].Smoke
	}

	return charts, nil
}

// keepWorst adds a chart, unless its line has a worse one. Points are large, so it keeps only maxLines.
func keepWorst(all []lineChart, c lineChart) []lineChart {
	switch k := slices.IndexFunc(all, func(o lineChart) bool { return o.line == c.line }); {
	case k < 0:
		all = append(all, c)
	case c.lost > all[k].lost:
		all[k] = c
	}
	slices.SortStableFunc(all, func(a, b lineChart) int { return cmp.Compare(b.lost, a.lost) })

	return all[:min(len(all), maxLines)]
}

func lineOf(r *checker.Report, p *checker.Path) line {
	sites := map[uint32]string{}
	for _, n := range r.Cluster.Nodes {
		sites[n.ID] = n.Site
	}

	if site := sites[p.Peer.ID]; site != "" && site != sites[r.Node.ID] {
		return line{site: site, link: p.Link}
	}

	return line{peer: p.Peer.ID, link: p.Link}
}

// stepOfLines returns the width of a column in a chart of some length.
func stepOfLines(length time.Duration) (step time.Duration) {
	const maxColumns = 250

	for _, step = range []time.Duration{fine, 15 * time.Minute, time.Hour, 3 * time.Hour} {
		if length <= maxColumns*step {
			break
		}
	}

	return step
}
