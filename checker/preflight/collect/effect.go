package collect

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// calmTime is the time before a job with which the job is compared.
const calmTime = 30 * time.Minute

// effect returns what the history shows for a job, or nil if it does not cover the job.
func (n Node) effect(job migrate.Job) *migrate.Effect {
	before, during := n.around(history.Series{}, job)
	if during == nil {
		return nil
	}

	e := &migrate.Effect{Margin: 1, Before: median(before, margin)}
	for _, p := range during {
		e.Margin = min(e.Margin, margin(p))
		e.TokenLosses += p.TokenLosses
	}

	for i := range n.Report.Paths {
		path := &n.Report.Paths[i]
		if path.Peer.Name != job.Target {
			continue
		}

		before, during := n.around(history.Series{Peer: path.Peer.ID, Link: path.Link}, job)
		if before == nil || during == nil {
			e.Links = nil
			break
		}

		e.Links = append(e.Links, linkEffect(path.Link, before, during))
	}

	return e
}

// around returns the points before a job, and those that overlap it. The latter are nil unless they cover the job.
func (n Node) around(s history.Series, job migrate.Job) (before, during []history.Point) {
	if n.History == nil {
		return nil, nil
	}

	// The ring's points show a gap a few seconds after it happened.
	end := job.End.Add(history.Step)

	points, err := n.History.Points(s, job.Start.Add(-calmTime), end, history.Step)
	if err != nil {
		return nil, nil
	}

	var covered time.Duration
	for _, p := range points {
		from, to := p.At, p.At.Add(p.Length.Duration())

		switch {
		case s == (history.Series{}) && (p.Token == 0 || p.WorstGap == 0 && p.TokenLosses == 0):
			// The margin was unknown.
		case !to.After(job.Start):
			before = append(before, p)
		default:
			during = append(during, p)
			covered += max(0, min(to.Sub(job.Start), job.End.Sub(job.Start))-max(0, from.Sub(job.Start)))
		}
	}

	if covered < job.End.Sub(job.Start)*9/10 {
		return before, nil
	}

	return before, during
}

func margin(p history.Point) float64 {
	if p.TokenLosses > 0 {
		return 0
	}

	return max(0, 1-format.Ratio(p.WorstGap.Duration(), p.Token.Duration()))
}

// linkEffect compares a path during a job with the time before.
func linkEffect(link int, before, during []history.Point) migrate.LinkEffect {
	usual := format.Seconds(median(before, func(p history.Point) float64 { return float64(p.P99) }))

	e := migrate.LinkEffect{Link: link}
	var sent, lost uint64
	for _, p := range during {
		e.Delay = max(e.Delay, p.P99-usual)
		sent += p.Sent
		lost += p.Lost
	}

	var sentBefore, lostBefore uint64
	for _, p := range before {
		sentBefore += p.Sent
		lostBefore += p.Lost
	}

	// One or two lost probes may be chance.
	expected := float64(sent) * float64(lostBefore) / float64(max(sentBefore, 1))
	e.Lossy = float64(lost) > 2*expected+2

	return e
}

// median returns the median of a value of the points; 0 if there are none.
func median(points []history.Point, value func(history.Point) float64) float64 {
	if len(points) == 0 {
		return 0
	}

	values := make([]float64, len(points))
	for i, p := range points {
		values[i] = value(p)
	}
	slices.Sort(values)

	return values[len(values)/2]
}
