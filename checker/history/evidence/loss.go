package evidence

import (
	"iter"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file finds the first and the last packet of a loss, and counts it.

const (
	// So many lost packets close together are no strays, however long the pause before them was.
	leastCluster = 4

	// Loss has stopped when it should have taken missedPackets more, or has stayed away for stoppedAfter.
	missedPackets = 20
	stoppedAfter  = 30 * time.Minute
)

// measureLoss returns the times and the count of a loss. It returns false if the record has no lost packet of it.
func (s Source) measureLoss(i *checker.Incident, pairs []Pair) (incident.Measurement, bool) {
	ways := losingWays(pairs)
	if len(ways) == 0 {
		return incident.Measurement{}, false
	}

	m := incident.Measurement{Key: i.Key, Period: i.Period}
	m.Period.Opened = i.Opened

	end := s.slotOf(s.Report.At.Add(-Settled))
	ratio := i.Period.Loss.Ratio()

	if i.Period.Loss.Lost == 0 {
		lost := s.lostSlots(ways, s.slotOf(i.Since), end)
		if len(lost) == 0 {
			return m, false
		}

		m.Period.From, m.Period.To = s.timeOf(lost[0]), s.timeOf(lost[0]+1)
		ratio = float64(len(lost)) / float64(len(ways)*(end-lost[0]))
	} else if i.Period.GoesOnAs(i.Line) && i.Line.Loss.Lost > 0 { // Its loss may have become lighter.
		ratio = min(ratio, i.Line.Loss.Ratio())
	}

	strays := strayBelow * ratio * float64(len(ways))
	last := s.slotOf(m.Period.To)
	later := s.lostSlots(ways, last, end)
	if k := reach(later, last, strays, leastCluster); k >= 0 {
		last = later[k] + 1
		m.Period.To = s.timeOf(last)
	}
	s.seekBeginning(&m.Period, ways, strays, s.earliestSlot(i))

	m.Period.Loss = countLoss(ways, m.Period.From, m.Period.To)

	sent, lost := s.count(ways, last, end)
	m.Stopped = ratio*sent-lost/strayBelow >= missedPackets || s.Record.At(int(sent)/len(ways)) >= stoppedAfter

	return m, m.Period.Loss.Lost > 0
}

// seekBeginning moves the beginning of a loss back to its first packet after a slot, and counts what was lost before that.
func (s Source) seekBeginning(p *incident.Period, ways []losingWay, strays float64, oldest int) {
	first := s.slotOf(p.From)
	if first <= oldest {
		return
	}

	earlier := s.lostSlots(ways, oldest, first)
	slices.Reverse(earlier)
	if k := reach(earlier, first, strays, len(earlier)+1); k >= 0 {
		first = earlier[k]
		p.From = s.timeOf(first)
	}

	sent, lost := s.count(ways, oldest, first)
	p.LossBefore = lost / max(sent, 1)
}

// losingWay is a direction of a pair that has the loss.
type losingWay struct {
	pair *Pair
	*Way
	path trace.Path
}

// losingWays returns the directions that have lost more than strays. The figure of a loss leaves the sound ones out.
func losingWays(pairs []Pair) (ways []losingWay) {
	lost := func(w losingWay) float64 { return float64(w.Sum(0, len(w.Bins)).Lost) }

	most := 0.0
	for k := range pairs {
		p := &pairs[k]
		for n, w := range p.ways() {
			ways = append(ways, losingWay{p, w, p.paths()[n]})
			most = max(most, lost(ways[len(ways)-1]))
		}
	}

	return slices.DeleteFunc(ways, func(w losingWay) bool { return lost(w) <= strayBelow*most })
}

// countLoss adds up the packets between two instants, outside of outages, as the sheet does.
func countLoss(ways []losingWay, from, to time.Time) incident.Count {
	c := incident.Count{Over: checker.Seconds(to.Sub(from))}
	for _, w := range ways {
		sum := w.Sum(w.pair.BinOf(from), w.pair.BinOf(to.Add(-time.Nanosecond))+1)
		c.Sent += uint64(sum.Sent)
		c.Lost += uint64(sum.Lost)
	}

	return c
}

// lostSlots returns the slot of each packet that was lost between two slots, outside of outages, ascending.
func (s Source) lostSlots(ways []losingWay, first, end int) (slots []int) {
	for v := range s.outsideOutages(ways, first, end) {
		for slot := v.From; v.State == trace.Lost && slot < v.Until; slot++ {
			slots = append(slots, slot)
		}
	}
	slices.Sort(slots)

	return slots
}

// count returns how many packets were sent and lost between two slots, outside of outages.
func (s Source) count(ways []losingWay, first, end int) (sent, lost float64) {
	for v := range s.outsideOutages(ways, first, end) {
		sent += float64(v.Len())
		if v.State == trace.Lost {
			lost += float64(v.Len())
		}
	}

	return sent, lost
}

// outsideOutages yields the packets that arrived between two slots, and those that were lost in short runs.
func (s Source) outsideOutages(ways []losingWay, first, end int) iter.Seq[trace.Stretch] {
	return func(yield func(trace.Stretch) bool) {
		for _, w := range ways {
			series := s.Record.Paths[w.path]
			if series == nil {
				continue
			}

			for v := range series.Between(first, end) {
				between := v.State == trace.Lost && series.At(v.From-1).State == trace.Arrived && series.At(v.Until).State == trace.Arrived
				scattered := between && s.Record.At(v.Len()) < leastOutage
				if (scattered || v.State == trace.Arrived) && !yield(v) {
					return
				}
			}
		}
	}
}
