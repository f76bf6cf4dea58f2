package page

import (
	"fmt"
	"math"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/view/chart"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// sheetChart is the chart of a sheet: lanes above one axis of time. Positions are percentages.
type sheetChart struct {
	Lanes []lane
	Pins  []label // They number the downtimes.
	Ticks []label
}

// lane is one quantity over time.
type lane struct {
	Title, Note string
	Top         string // This is the value of a full bar.
	Height      int    // It is in pixels.
	Boxes       []chartBox
}

// chartBox is a bar, a downtime, or a time without data.
type chartBox struct {
	Class, X, Y, Width, Text string
}

type label struct {
	X, Text string
	Minor   bool // A narrow screen leaves it out.
}

// maxPastBars is the number of bars that a lane can show.
const maxPastBars = 90

// plot places the bins of a pair on the axis.
type plot struct {
	chart.Axis
	pair       *evidence.Pair
	first, end int // These bins are shown.
	binsPerBar int
}

// Chart draws the time of the losses, with a little of the calm before and after.
func (v sheetView) Chart() *sheetChart {
	p := plot{pair: v.Pair}
	p.first, p.end = v.Pair.Measured()
	if p.first == p.end {
		return nil
	}

	// A stray loss says nothing about the time of a fault that delays packets, or drops only some kinds.
	lossy := v.Figures.Out.Lossy() || v.Figures.Back.Lossy() || len(v.Figures.Stops) > 0
	if first, end := v.Pair.Lossy(); v.Incident != nil && lossy {
		margin := max((end-first)/8, 4)
		p.first = max(p.first, first-margin)
		p.end = min(p.end, end+margin)
	}
	p.From, p.To = v.Pair.At(p.first).UTC(), v.Pair.At(p.end).UTC()
	p.binsPerBar = (p.end - p.first + maxPastBars - 1) / maxPastBars

	var undirected evidence.Way
	for i, lost := range v.Pair.Undirected {
		undirected.Bins = append(undirected.Bins, evidence.Bin{Sent: v.Pair.Out.Sum(i, i+1).Sent, Lost: lost})
	}

	// A downtime fills its lane, so the axis must end at all packets. The note of a lane keeps a small loss readable.
	top := roundUp(max(p.mostLost(&v.Pair.Out), p.mostLost(&v.Pair.Back), p.mostLost(&undirected), 0.01))
	if len(v.Figures.Stops) > 0 {
		top = 1
	}

	out := p.losses(&v.Pair.Out, "Lost from A to B", top)
	back := p.losses(&v.Pair.Back, "Lost from B to A", top)
	for i, s := range v.Figures.Stops {
		if s.Direction != checker.DirectionBackward || s.Presumed {
			out.Boxes = append(out.Boxes, p.downtime(i, s, checker.DirectionForward))
		}
		if s.Direction != checker.DirectionForward || s.Presumed {
			back.Boxes = append(back.Boxes, p.downtime(i, s, checker.DirectionBackward))
		}
	}

	lanes := []lane{out, back}
	if v.Figures.Undirected > 0 {
		lanes = append(lanes, p.losses(&undirected, "Lost in an unknown direction", top))
	}
	return &sheetChart{Lanes: append(lanes, p.trips()), Pins: p.pins(v.Figures.Stops, v.longestStops()), Ticks: p.ticks()}
}

// bar returns the bar that begins with a bin.
func (p plot) bar(bin int, class string, height float64, text string) chartBox {
	from, to := p.pair.At(bin), p.pair.At(min(bin+p.binsPerBar, p.end))
	return chartBox{
		Class: class, X: percent(p.Share(from)), Width: percent(p.Share(to) - p.Share(from)), Y: percent(1 - height),
		Text: from.UTC().Format(time.TimeOnly) + ": " + text,
	}
}

func (p plot) mostLost(w *evidence.Way) (most float64) {
	for i := p.first; i < p.end; i += p.binsPerBar {
		sum := w.Sum(i, i+p.binsPerBar)
		most = max(most, float64(sum.Lost)/float64(max(sum.Sent, p.leastSent())))
	}
	return min(most, 1)
}

// leastSent keeps a bar with a few packets beside a downtime from setting the scale.
func (p plot) leastSent() int { return max(p.binsPerBar*int(p.pair.Step/p.pair.Slot)/2, 1) }

// losses returns the lane of a way.
func (p plot) losses(w *evidence.Way, title string, top float64) lane {
	l := lane{
		Title: title, Top: format.Percent(top), Height: 44,
		Note: "per " + format.Whole(time.Duration(p.binsPerBar)*p.pair.Step.Duration()),
	}
	if most := p.mostLost(w); top == 1 && most > 0 && !p.pair.Coarse {
		l.Note += "; up to " + format.Percent(most) + " outside of outages"
	}

	for i := p.first; i < p.end; i += p.binsPerBar {
		switch sum := w.Sum(i, i+p.binsPerBar); {
		case sum.Sent == 0:
			l.Boxes = append(l.Boxes, p.bar(i, "none", 1, "not measured"))
		case sum.Lost > 0:
			height := max(float64(sum.Lost)/float64(sum.Sent)/top, 0.03)
			l.Boxes = append(l.Boxes, p.bar(i, "lossy", height, fmt.Sprintf("%d of %d lost", sum.Lost, sum.Sent)))
		}
	}
	return l
}

// downtime returns the box of a downtime in the lane of a direction.
func (p plot) downtime(i int, s evidence.Stop, lane checker.Direction) chartBox {
	b := chartBox{
		Class: "stopped", X: percent(p.Share(s.From)), Width: percent(max(p.Share(s.To)-p.Share(s.From), 0.002)), Y: "0",
		Text: fmt.Sprintf("outage %d: 100 %% lost for %s", i+1, evidence.Length(s.Length())),
	}
	if s.Direction != lane && s.Direction != checker.DirectionBoth {
		b.Class = "presumed"
	}
	return b
}

// trips returns the lane of the round trips.
func (p plot) trips() lane {
	trip := func(i int) (time.Duration, bool) {
		out, back := p.pair.Out.Sum(i, i+p.binsPerBar), p.pair.Back.Sum(i, i+p.binsPerBar)
		return out.Delay() + back.Delay(), out.Timed > 0 && back.Timed > 0
	}

	slowest := time.Millisecond
	for i := p.first; i < p.end; i += p.binsPerBar {
		if d, known := trip(i); known {
			slowest = max(slowest, d)
		}
	}
	top := time.Duration(roundUp(float64(slowest) * 1.05))

	l := lane{Title: "Latency (round-trip time)", Note: "mean", Top: format.Round(top), Height: 28}
	if p.pair.Coarse {
		l.Note = "median"
	}
	for i := p.first; i < p.end; i += p.binsPerBar {
		if d, known := trip(i); known {
			l.Boxes = append(l.Boxes, p.bar(i, "trip", float64(d)/float64(top), format.Time(d)))
		}
	}
	return l
}

// roundUp returns the next round number.
func roundUp(x float64) float64 {
	unit := math.Pow(10, math.Floor(math.Log10(x)))
	for _, factor := range []float64{1, 1.5, 2, 3, 5} {
		if x <= factor*unit {
			return factor * unit
		}
	}
	return 10 * unit
}

// pins numbers the listed downtimes, as far as the numbers do not touch each other.
func (p plot) pins(stops []evidence.Stop, listed []int) (pins []label) {
	const room = 0.06

	last := -room
	for _, i := range listed {
		if x := p.Share(stops[i].From.Add(stops[i].Length() / 2)); x-last >= room {
			last = x
			pins = append(pins, label{X: percent(x), Text: fmt.Sprint(i + 1)})
		}
	}
	return pins
}

// ticks labels round times.
func (p plot) ticks() (ticks []label) {
	const most = 6

	for _, tick := range p.Ticks(most) {
		if tick.Share > 0.04 && tick.Share < 0.92 {
			ticks = append(ticks, label{X: percent(tick.Share), Text: tick.Text, Minor: len(ticks)%2 == 1})
		}
	}
	return ticks
}
