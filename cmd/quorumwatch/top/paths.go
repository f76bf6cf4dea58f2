package top

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// gapHeading stands above the longest time without an answer in the last minute.
const gapHeading = "worst gap"

// longGap is the share of the token timeout from which a gap in the last minute counts as a downtime.
const longGap = 0.5

// addressWidth is the width of the column that takes its place among hosts without Corosync.
const addressWidth = 15

// ownPaths returns the paths of the reporting node that match the filter, the worst first.
func (x *screen) ownPaths(r *checker.Report) []view.Path {
	m := view.NewMatrix(r)

	return slices.DeleteFunc(m.From(r.Node.ID), func(p view.Path) bool { return p.Own == nil || !x.matches(p.To.Name+" "+p.Text()) })
}

// paths lists the first of some paths, at most limit.
func (x *screen) paths(r *checker.Report, rows []view.Path, limit int) {
	x.path = nil
	if len(rows) > 0 {
		x.path = rows[0].Own
	}
	if limit == 0 {
		return
	}

	middle := gapHeading
	if !r.Clustered() {
		middle = pad("address", addressWidth)
	}

	const otherColumns = 56

	name := 4
	for _, p := range rows {
		name = min(max(name, width(p.To.Name)), max(9, x.columns-otherColumns-width(middle)))
	}
	x.add("", "  %s link  state     %s  silent    lost  round trip   jitter", pad("Path", name), middle)

	for i := range rows[:min(len(rows), limit)] {
		p := &rows[i]
		own := p.Own
		middle = pad("-", -len(gapHeading))
		if p.State != checker.PathUnknown {
			middle = pad(format.Time(p.Longest), -len(gapHeading))
		}
		if !r.Clustered() {
			middle = pad(own.Remote.String(), addressWidth)
		}
		state := map[view.Mark]string{view.Fine: "up", view.Unknown: "? unknown", view.Warning: "! lossy", view.Critical: "✕ silent"}[p.Mark()]
		silent, loss, trip, jitter := "-", cmp.Or(p.LossText(), "-"), "-", "-"
		if p.Silent > 0 {
			silent = format.Round(p.Silent)
		} else if p.Mark() == view.Critical { // knet does not use the path
			state = "✕ down"
		} else if own.Queue.Full() {
			state = "! slow"
		} else if p.Mark() == view.Fine && p.Share >= longGap { // The figures beside it are those of that gap.
			state = "is back"
		}
		if p.RTT > 0 {
			trip = format.Time(p.RTT)
		}
		if p.Jitter > 0 {
			jitter = format.Time(p.Jitter)
		}
		if x.selectable(p.Mark(), "%s %4d  %s %s %s  %s  %s %s",
			pad(p.To.Name, name), p.Link, pad(state, 9), middle, pad(silent, -7), pad(loss, -6), pad(trip, -10), pad(jitter, -8)) {
			x.path = own
			x.details(own)
		}
	}

	if len(rows) > limit {
		x.add("", "  and %d more: press p", len(rows)-limit)
	}
}

// details writes the figures of the selected path.
func (x *screen) details(p *checker.Path) {
	x.add("", "      %s to %s  %s", p.Local, p.Remote, p.Reason)
	x.add("", "      last    lost there    back  longest gap   median      p99   jitter")
	for _, w := range p.Windows {
		n := w.Received + w.Lost
		if n == 0 {
			continue
		}
		share := func(lost uint64) string {
			// While a path is down, nobody can tell in which direction its probes are lost.
			if undirected := w.Lost - min(w.Lost, w.LostForward+w.LostBackward); undirected > lost {
				return "?"
			}
			return format.Loss(float64(lost) / float64(n))
		}
		x.add("", "      %s %s %s %s %s %s %s", pad(format.Round(w.Length.Duration()), 7), pad(share(w.LostForward), -10), pad(share(w.LostBackward), -7),
			pad(format.Time(w.WorstGap.Duration()), -12), pad(format.Time(w.RTT.P50.Duration()), -8), pad(format.Time(w.RTT.P99.Duration()), -8),
			pad(format.Time(w.Jitter.Duration()), -8))
	}
	if f := p.Full; f.Bytes > 0 {
		text := fmt.Sprintf("%d of %d probes of %d bytes answered", f.Received, f.Sent, f.Bytes)
		if f.Error != "" {
			text = fmt.Sprintf("probes of %d bytes cannot be sent: %s", f.Bytes, f.Error)
		}
		x.add("", "      %s", text)
	}
}
