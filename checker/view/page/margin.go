package page

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/chart"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Charts returns the margin since the record began, or of the last day. A long record also gets a chart of its last ten
// minutes.
func (o Overview) Charts() []Titled {
	const (
		recent   = 10 * time.Minute
		fileStep = 3 * time.Minute
	)

	whole := o.fit(history.Series{}, 24*time.Hour, fileStep)
	charts := []Titled{{"From " + whole.From.Format("2 January, 15:04"), o.ring(whole)}}
	if whole.Step > history.Step {
		charts = append(charts, Titled{"Last 10 minutes", o.ring(o.fit(history.Series{}, recent, history.Step))})
	}

	return charts
}

// ring draws the margins, and the incidents that began on the axis.
func (o Overview) ring(axis chart.Axis) template.HTML {
	r := o.Report
	token := r.Timeouts.Token.Duration()
	t := chart.Timeline{
		Axis: axis, Title: "Longest time without the token", Rest: true,
		Top: "Token timeout: " + format.Time(token), Empty: "not recorded",
	}

	points := slices.DeleteFunc(slices.Clone(o.points(history.Series{}, axis)), func(p history.Point) bool { return !p.HasMargin() })
	t.Missing = axis.Missing(points)
	for _, p := range points {
		bar := marginBar(&p, token)
		bar.At = p.At.In(axis.To.Location())
		t.Bars = append(t.Bars, bar)
	}

	open, past := r.Record()
	for _, i := range slices.Concat(past, open) {
		trouble := view.Incident(&i)
		t.Flags = append(t.Flags, chart.Flag{
			At:   i.Since,
			Mark: trouble.Mark,
			Text: i.Since.Format("15:04 ") + trouble.Title,
			Link: cmp.Or(incidentURL(o.File, trouble), fmt.Sprintf("#incident-%s-%d", i.Key, i.Since.Unix())),
		})
	}

	return t.SVG()
}

// leastBar is the height of a bar without any margin, so that it can be seen.
const leastBar = 0.1

// marginBar returns the bar of a point of the ring. token is the timeout for a point that has none.
func marginBar(p *history.Point, token time.Duration) chart.Bar {
	gap := p.WorstGap.Duration()
	share := format.Ratio(gap, cmp.Or(p.Token.Duration(), token))

	bar := chart.Bar{Height: share, Mark: view.MarkOfMargin(1 - share)}
	bar.Text = format.Time(gap) + " without the token, margin " + format.Margin(1-share)

	// The margin is that of a model, and covers the ten seconds before. Only Corosync can say that the token was lost.
	switch {
	case p.TokenLosses > 0:
		bar = chart.Bar{Height: 1, Mark: view.Critical, Text: "the token was lost"}
	case p.Quorum == checker.No:
		bar.Mark, bar.Height = view.Critical, 1
	case bar.Mark == view.Critical || share > 1-leastBar:
		bar.Mark, bar.Height = view.Warning, min(share, 1-leastBar)
	}
	if p.Quorum == checker.No {
		bar.Text += ", no quorum"
	}

	return bar
}
