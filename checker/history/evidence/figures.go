package evidence

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// Figures are the sums of a Pair in the time of its fault, or else from its first lost packet to its last. Those of a coarse
// pair, and of one without losses, cover all of it.
type Figures struct {
	From       time.Time       `json:"from"`
	To         time.Time       `json:"to"`
	Stops      []Stop          `json:"outages"` // The oldest is first.
	Periods    []period.Period `json:"periods"` // These were lossy or delayed. The oldest is first.
	Out        Total           `json:"out"`
	Back       Total           `json:"back"`
	Undirected int             `json:"lost_undirected,omitempty"`
}

// Stop is a downtime of one direction, or of both.
type Stop struct {
	From      time.Time         `json:"from"`
	To        time.Time         `json:"to"`
	Direction checker.Direction `json:"direction"`           // Forward is the direction of Pair.Out.
	Presumed  bool              `json:"presumed,omitempty"`  // The other direction may have stopped as well.
	Continues bool              `json:"continues,omitempty"` // It had not ended at To.
	AtLeast   bool              `json:"at_least,omitempty"`  // Its beginning or its end was not measured.
}

// Length returns how long the downtime lasted.
func (s Stop) Length() time.Duration { return s.To.Sub(s.From) }

// Total counts the packets of one direction.
type Total struct {
	Sent        int `json:"sent"`
	Lost        int `json:"lost"`
	InDowntimes int `json:"lost_in_outages"` // In a coarse pair it is 0.
}

// Scattered returns the number of packets lost between the downtimes.
func (t Total) Scattered() int { return t.Lost - t.InDowntimes }

// Loss returns their share of the packets sent between the downtimes.
func (t Total) Loss() float64 { return float64(t.Scattered()) / float64(max(t.Sent-t.InDowntimes, 1)) }

// Stopped returns the time in which at least one direction was out.
func (f Figures) Stopped() (sum time.Duration) {
	var counted time.Time
	for _, s := range f.Stops {
		if s.From.After(counted) {
			counted = s.From
		}
		if s.To.After(counted) {
			sum += s.To.Sub(counted)
			counted = s.To
		}
	}
	return sum
}

// AtLeast reports whether Stopped is only a lower bound.
func (f Figures) AtLeast() bool {
	return slices.ContainsFunc(f.Stops, func(s Stop) bool { return s.Continues || s.AtLeast })
}

// downtimes returns the downtimes of a way, including one that continues.
func (w *Way) downtimes() []Downtime {
	if w.Run.long() {
		return append(slices.Clip(w.Downtimes), w.Run)
	}
	return w.Downtimes
}

// Figures adds up a pair.
func (p *Pair) Figures() Figures {
	first, end := p.Lossy()
	if p.Coarse {
		first, end = p.Measured()
	}

	f := Figures{From: p.At(first), To: p.At(end), Stops: p.stops()}
	if f.To.After(p.Until) {
		f.To = p.Until
	}
	if !p.faultTo.IsZero() {
		f.From, f.To = p.faultFrom, p.faultTo
	}

	f.Periods = p.periodsIn(f.From, f.To)
	if p.faultTo.IsZero() { // A delay may lie outside of the time of the lost packets.
		f.Periods = p.periodsIn(p.Begin, p.Until)
	}

	for i, total := range []*Total{&f.Out, &f.Back} {
		w := p.ways()[i]
		sum := w.Sum(first, end)
		if !p.Coarse {
			for _, o := range w.downtimes() {
				total.InDowntimes += o.Lost
			}
		}
		total.Sent = sum.Sent + total.InDowntimes
		total.Lost = sum.Lost + total.InDowntimes
	}

	for _, lost := range p.Undirected {
		f.Undirected += lost
	}
	return f
}

// Measured returns the first bin with packets, and the end of the last one.
func (p *Pair) Measured() (first, end int) {
	return p.span(func(b Bin, _ int) bool { return b.Sent > 0 })
}

// Lossy returns the bins of the fault, or else the first bin with a loss, and the end of the last one. Without losses it is Measured.
func (p *Pair) Lossy() (first, end int) {
	if !p.faultTo.IsZero() {
		return p.BinOf(p.faultFrom), p.BinOf(p.faultTo.Add(-time.Nanosecond)) + 1
	}

	first, end = p.span(func(b Bin, i int) bool { return b.Lost > 0 || i < len(p.Undirected) && p.Undirected[i] > 0 })
	if first == end {
		return p.Measured()
	}
	return first, end
}

// span returns the smallest range of bins that has all downtimes, and all bins that match.
func (p *Pair) span(matches func(b Bin, i int) bool) (first, end int) {
	first = maxBins + 1
	for _, w := range p.ways() {
		for i, b := range w.Bins {
			if matches(b, i) {
				first, end = min(first, i), max(end, i+1)
			}
		}
		for _, o := range w.downtimes() {
			first, end = min(first, p.BinOf(o.From)), max(end, p.BinOf(o.To.Add(-time.Nanosecond))+1)
		}
	}
	return min(first, end), end
}

// sameEdge is how far scattered loss next to a downtime may move its edge.
const sameEdge = 300 * time.Millisecond

// sameCut reports whether the downtimes of two directions are one: they overlap for most of their time, and their edges differ by
// no more than a stall of one host can hide.
func sameCut(a, b Downtime) bool {
	common := instants.Earlier(a.To, b.To).Sub(instants.Later(a.From, b.From))
	apart := max(a.From.Sub(b.From).Abs(), a.To.Sub(b.To).Abs())

	return apart <= sameEdge || apart <= longestHole && 2*common >= max(a.length(), b.length())
}

// stops combines the downtimes of both ways.
func (p *Pair) stops() []Stop {
	stops := []Stop{}
	back := slices.Clone(p.Back.downtimes())

	for _, out := range p.Out.downtimes() {
		i := slices.IndexFunc(back, func(b Downtime) bool { return sameCut(out, b) })
		if i < 0 {
			stops = append(stops, p.stop(out, checker.DirectionForward))
			continue
		}

		stops = append(stops, p.stopOfBoth(out, back[i]))
		back = slices.Delete(back, i, i+1)
	}
	for _, b := range back {
		stops = append(stops, p.stop(b, checker.DirectionBackward))
	}

	slices.SortStableFunc(stops, func(a, b Stop) int { return a.From.Compare(b.From) })
	return stops
}

// stop returns the downtime of one way.
func (p *Pair) stop(o Downtime, direction checker.Direction) Stop {
	if o.Presumed {
		direction = checker.DirectionUnknown
	}
	return Stop{
		From: o.From, To: o.To, Direction: direction,
		Presumed:  p.Reflector && direction == checker.DirectionForward,
		Continues: p.Until.Sub(o.To) < p.Slot.Duration(),
		AtLeast:   o.StartUnseen || o.EndUnseen,
	}
}

// stopOfBoth returns the downtime of both ways. Of two edges it takes the inner one if scattered loss explains their distance.
func (p *Pair) stopOfBoth(out, back Downtime) Stop {
	tolerance := max(sameEdge, 2*p.Slot.Duration())

	both := Downtime{From: instants.Later(out.From, back.From), To: instants.Earlier(out.To, back.To), Presumed: out.Presumed && back.Presumed}
	both.StartUnseen, both.EndUnseen = out.StartUnseen && back.StartUnseen, out.EndUnseen && back.EndUnseen
	if out.From.Sub(back.From).Abs() > tolerance {
		both.From = instants.Earlier(out.From, back.From)
	}
	if out.To.Sub(back.To).Abs() > tolerance {
		both.To = instants.Later(out.To, back.To)
	}

	s := p.stop(both, checker.DirectionBoth)
	switch {
	case out.Presumed && !back.Presumed:
		s.Direction, s.Presumed = checker.DirectionBackward, true
	case back.Presumed && !out.Presumed:
		s.Direction, s.Presumed = checker.DirectionForward, true
	}
	return s
}
