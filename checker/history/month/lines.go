package month

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/view/chart"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// maxLines is the number of charts that a page has room for.
const maxLines = 8

// line is one link to another site, or to a node whose site is this one or unknown.
type line struct {
	site string
	peer uint32
	link int
}

// Lines are the lines of a node, the worst first.
type Lines []Line

// Line is the month of a line, as its worst path has had it.
type Line struct {
	Name  string // such as "link 0 to site b"
	Chart chart.Smoke

	lossiest, slowest peak // Each is zero if the line has had nothing of the kind.

	// down is the column with the longest outages that had no incident. It is zero if there were none.
	down peak

	line   line
	series history.Series

	cost cost

	// harm is the time that its lost and late packets and its downtimes add up to.
	harm time.Duration
}

// peak is what a path did in its worst period, or else in its worst hour, or in a shorter column of its chart.
type peak struct {
	begin  time.Time
	length time.Duration
	loss   float64
	trip   time.Duration // A hundredth of the round trips took longer.
	down   time.Duration
}

const (
	// A path that has no answer for this long has a downtime, or the agent at its other end does not run.
	leastSilence = time.Second

	// A packet is late if its round trip takes this much longer than the shortest.
	late = 100 * time.Millisecond
)

// MakeLines returns the lines of the node from an instant to the end of the month.
func MakeLines(in Input, begin time.Time) (Lines, error) {
	label := "now"
	if _, end := in.period(); end.Before(in.Report.At) {
		in = in.until(end.Add(-time.Nanosecond)) // The last column is that of the last instant.
		label = in.Report.At.Format("2 Jan")
	}

	r := in.Report
	step := stepOfLines(r.At.Sub(begin))
	frame := chart.Smoke{From: begin.Truncate(step), To: r.At.Truncate(step).Add(step), End: label, Step: step}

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

	var all Lines
	for paths := range slices.Chunk(r.Paths, pathsAtOnce) {
		points, err := in.readColumns(paths, frame.Axis)
		if err != nil {
			return nil, err
		}
		for k := range paths {
			frame.Points = points[k]
			l := in.lineAs(&paths[k], frame)
			l.cost.tokens = max(l.cost.tokens, tokensDuringFaults(&l.Chart, ring))
			all = keepWorst(all, l)
		}
	}

	var scale chart.Scale
	for k := range all {
		if err := in.findPeaks(&all[k]); err != nil {
			return nil, err
		}
		scale = scale.Widen(all[k].Chart)
	}
	for k := range all {
		all[k].Chart.Scale = scale
	}

	return all, nil
}

// The history is stored by time, so it is read fastest for several paths a few days at a time. Each step divides a stretch.
const (
	pathsAtOnce = 12
	stretch     = 6 * day
)

// readColumns returns the points of some paths on an axis.
func (in Input) readColumns(paths []checker.Path, axis chart.Axis) ([][]history.Point, error) {
	all := make([][]history.Point, len(paths))

	for from := axis.From; from.Before(axis.To); from = from.Add(stretch) {
		for k := range paths {
			points, err := in.withoutSilences(seriesOf(&paths[k]), from, instants.Earlier(from.Add(stretch), axis.To), axis.Step)
			if err != nil {
				return nil, err
			}

			if all[k] == nil && len(points) > 0 {
				all[k] = make([]history.Point, 0, axis.To.Sub(from)/axis.Step)
			}
			all[k] = append(all[k], points...)
		}
	}

	return all, nil
}

func seriesOf(p *checker.Path) history.Series { return history.Series{Peer: p.Peer.ID, Link: p.Link} }

// lineAs returns a line as one of its paths has had it. The chart has the points of that path.
func (in Input) lineAs(p *checker.Path, c chart.Smoke) Line {
	r := in.Report
	l := Line{Chart: c, line: lineOf(r, p), series: seriesOf(p)}

	l.Chart.Title = fmt.Sprintf("%s to %s", r.Node.Name, p.Peer.Name)
	l.Name = fmt.Sprintf("link %d to %s", p.Link, p.Peer.Name)
	if l.line.site != "" {
		l.Name = fmt.Sprintf("link %d to site %s", p.Link, l.line.site)
	}

	l.Chart.Downtimes = in.downtimesOf(incident.PathOf(r.Node.ID, p.Peer.ID, p.Link), c.From)

	for k, loss := range l.Chart.Losses() {
		x := &l.Chart.Points[k]
		if isLate(x) {
			loss += 0.01
		}
		l.harm += time.Duration(loss * float64(x.Length))

		if down := x.Down.Duration(); down > 0 && !in.explainsOutage(&l, x.At) {
			l.harm += down
			if down > l.down.down {
				l.down = peak{begin: x.At.In(r.At.Location()), length: c.Step, down: down}
			}
		}
	}

	for _, o := range l.Chart.Downtimes {
		l.harm += o.Length
	}
	l.cost = costOf(in.Incidents, incident.PathOf(r.Node.ID, p.Peer.ID, p.Link), c.From)
	return l
}

// explainsOutage reports whether an incident accounts for the outage in a column of a line: one of the line itself, or one in
// which the peer went down.
func (in Input) explainsOutage(l *Line, column time.Time) bool {
	const margin = time.Minute // The times of an incident can be a little outside of the columns that have its outage.

	overlaps := func(from, to time.Time) bool {
		return from.Before(column.Add(l.Chart.Step+margin)) && to.Add(margin).After(column)
	}
	listed := func(o chart.Downtime) bool { return overlaps(o.At, o.At.Add(o.Length)) }
	peerWentDown := func(i checker.Incident) bool {
		ofPeer := func(r outage.Reset) bool { return r.Node == l.series.Peer && r.WentDown() }
		return slices.ContainsFunc(i.Resets, ofPeer) && overlaps(i.Since, cmp.Or(i.Ended, in.Report.At))
	}

	return slices.ContainsFunc(l.Chart.Downtimes, listed) || slices.ContainsFunc(in.Incidents, peerWentDown)
}

// isLate reports whether at least a hundredth of the packets of a point were late.
func isLate(p *history.Point) bool { return (p.P99 - p.Least).Duration() >= late }

// withoutSilences returns the points of a path. Those without periods lack the probes of their silences. They are no loss, and an agent that was stopped
// for an update is no fault of its line. A point knows only its longest silence, so such a point is read again in short steps.
func (in Input) withoutSilences(s history.Series, from, to time.Time, step time.Duration) ([]history.Point, error) {
	points, err := in.Points(s, from, to, step)

	for k := 0; err == nil && k < len(points); k++ {
		p := &points[k]
		if p.HasPeriods || p.WorstGap.Duration() < leastSilence || p.Lost == 0 {
			continue
		}

		var parts []history.Point
		parts, err = in.Points(s, p.At, p.At.Add(step), min(step, fine))
		p.Sent, p.Lost, p.LostForward, p.LostBackward, p.WorstGap = 0, 0, 0, 0, 0

		for n := range parts {
			x := &parts[n]
			silent := probesInSilence(x)

			p.Sent += x.Sent - silent
			p.Lost += x.Lost - silent
			p.LostForward += x.LostForward * (x.Lost - silent) / max(x.Lost, 1)
			p.LostBackward += x.LostBackward * (x.Lost - silent) / max(x.Lost, 1)
		}
	}

	return points, err
}

// probesInSilence returns how many probes the longest silence of a point has taken, including one at each of its edges.
func probesInSilence(p *history.Point) uint64 {
	if p.WorstGap.Duration() < leastSilence || p.Length <= 0 {
		return 0
	}

	return min(p.Lost, p.Sent, uint64(float64(p.Sent)*float64(p.WorstGap)/float64(p.Length))+2)
}

// downtimesOf returns the longest silence of each cut of a path since an instant.
func (in Input) downtimesOf(path incident.Path, begin time.Time) (all []chart.Downtime) {
	for k := range in.Incidents {
		i := &in.Incidents[k]
		from, to := incident.Span(i)

		if i.Cause == incident.Cut && i.Place.Concerns(path) && i.WorstGap.Duration() >= leastSilence && to.After(begin) {
			all = append(all, chart.Downtime{At: from.In(in.Report.At.Location()), Length: min(i.WorstGap.Duration(), to.Sub(from))})
		}
	}

	return all
}

// findPeaks finds when a line lost most, and when it was slowest. A column of several hours gets the figures of its worst hour,
// so that the chart agrees with the words.
func (in Input) findPeaks(l *Line) (err error) {
	c := &l.Chart

	parts := chart.Smoke{Points: c.Points}
	if c.Step > time.Hour {
		if parts.Points, err = in.withoutSilences(l.series, c.From, c.To, time.Hour); err != nil {
			return err
		}
		showWorstHours(c, parts.Points)
	}

	var mostLost uint64
	var worst history.Lossy
	for k, loss := range parts.Losses() {
		p := &parts.Points[k]
		this := peak{begin: p.At.In(in.Report.At.Location()), length: min(c.Step, time.Hour), loss: loss, trip: p.P99.Duration()}
		if worst = worst.Worse(p.Lossy); p.Lost > mostLost && loss > 0 && p.Lossy.Lost == 0 {
			l.lossiest, mostLost = this, p.Lost
		}
		if isLate(p) && this.trip > l.slowest.trip {
			l.slowest = this
		}
	}

	if worst.Ratio() > l.lossiest.loss || worst.Lost > mostLost {
		l.lossiest = peak{begin: worst.From.In(in.Report.At.Location()), length: worst.Over.Duration(), loss: worst.Ratio()}
	}

	return nil
}

// showWorstHours gives each column the counts of the hour that lost most, and the slowest round trips of any hour.
func showWorstHours(c *chart.Smoke, hours []history.Point) {
	for k := range c.Points {
		p := &c.Points[k]
		p.Lost = 0

		for ; len(hours) > 0 && hours[0].At.Before(p.At.Add(c.Step)); hours = hours[1:] {
			h := &hours[0]
			if p.P99 = max(p.P99, h.P99); h.Lost > p.Lost {
				p.Sent, p.Lost, p.LostForward, p.LostBackward = h.Sent, h.Lost, h.LostForward, h.LostBackward
			}
		}
	}
}

// keepWorst adds a path, unless its line has a worse one. Points are large, so it keeps only maxLines.
func keepWorst(all Lines, l Line) Lines {
	switch k := slices.IndexFunc(all, func(o Line) bool { return o.line == l.line }); {
	case k < 0:
		all = append(all, l)
	case worseFirst(l, all[k]) < 0:
		all[k] = l
	}
	slices.SortStableFunc(all, worseFirst)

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
