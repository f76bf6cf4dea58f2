package page

import (
	"fmt"
	"net/url"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/chart"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// URL returns the link to the details of the paths from one node to another; "" if there are none.
func (o Overview) URL(from, to string) string {
	switch {
	case !o.File:
		return "path?from=" + url.QueryEscape(from) + "&to=" + url.QueryEscape(to)
	case from == o.Report.Node.Name:
		return "#to-" + url.PathEscape(to)
	}
	return ""
}

// Link is one of the paths from one node to another.
type Link struct {
	Path   view.Path
	Charts []Titled // of a path that the reporting node probes
}

// Links returns the paths from one node to another with their history. The numbers are indices of m.Nodes. The charts
// cover as much of the last period as was recorded, and choose their steps to fit. Only a file uses the given step.
func (o Overview) Links(m *view.Matrix, from, to int, last, step time.Duration) []Link {
	var out []Link
	for _, path := range m.Between(from, to) {
		l := Link{Path: path}
		if path.Own != nil {
			l.Charts = o.pathCharts(history.Series{Peer: path.To.ID, Link: path.Link}, last, step)
		}
		out = append(out, l)
	}
	return out
}

// pathCharts draws the history of a path: gaps, losses and round trips.
func (o Overview) pathCharts(s history.Series, last, stored time.Duration) []Titled {
	r := o.Report
	axis := o.fit(s, last, stored)
	points := o.points(s, axis)
	token, slowest, mostLost := r.Timeouts.Token.Duration(), time.Duration(0), 0.0
	lost := map[*history.Point]float64{}
	smoke := chart.Smoke{Axis: axis, Points: points}
	for i, loss := range smoke.Losses() {
		lost[&points[i]] = loss
		slowest, mostLost = max(slowest, points[i].P99.Duration()), max(mostLost, loss)
	}
	lossScale := max(mostLost, 0.01)

	clustered := token > 0
	limit := "token lost at " + format.Time(token)
	if !clustered {
		for i := range points {
			token = max(token, points[i].WorstGap.Duration())
		}
		limit = format.Time(token)
	}
	draw := func(title, top string, limit bool, bar func(p *history.Point) chart.Bar) Titled {
		t := chart.Timeline{Axis: axis, Title: title, Top: top, Limit: limit, Empty: "not recorded", Missing: axis.Missing(points)}
		for i := range points {
			b := bar(&points[i])
			b.At = points[i].At.In(axis.To.Location())
			t.Bars = append(t.Bars, b)
		}
		return Titled{title, t.SVG()}
	}
	return []Titled{
		draw("Longest time without an answer", limit, clustered, func(p *history.Point) chart.Bar {
			gap := p.WorstGap.Duration()
			b := chart.Bar{Height: float64(gap) / float64(max(token, 1)), Mark: view.Fine, Text: format.Time(gap)}
			if b.Height >= 1 && clustered {
				b.Mark = view.Critical
			}
			return b
		}),
		draw("Packets lost", smoke.LossText(), false, func(p *history.Point) chart.Bar {
			b := chart.Bar{Height: lost[p] / lossScale, Mark: view.Warning, Text: format.Loss(lost[p])}
			switch {
			case p.Down > 0:
				b = chart.Bar{Height: 1, Mark: view.Critical, Text: "down for " + format.Round(p.Down.Duration())}
			case lost[p] == 0 && smoke.IsUnanswered(p):
				b = chart.Bar{Height: 1, Mark: view.Unknown, Text: "no answer for " + format.Round(chart.Unanswered(p))}
			}
			b.Text += fmt.Sprintf("; %d of %d probes had no answer: %d were lost on the way to the peer, %d on the way back",
				p.Lost, p.Sent, p.LostForward, p.LostBackward)
			return b
		}),
		draw("Round-trip time: median and 99th percentile", format.Time(slowest), false, func(p *history.Point) chart.Bar {
			if p.Median == 0 {
				return chart.Bar{Mark: view.Unknown, Text: "no answer"}
			}
			top := float64(max(slowest, 1))
			return chart.Bar{
				Height: float64(p.P99) / top, Inner: float64(p.Median) / top, Mark: view.Fine,
				Text: fmt.Sprintf("%s, 99 %% within %s, at most %s",
					format.Time(p.Median.Duration()), format.Time(p.P99.Duration()), format.Time(p.Most.Duration())),
			}
		}),
	}
}
