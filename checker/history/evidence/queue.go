package evidence

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file finds the first and the last packet that has waited in a queue.

const (
	// A packet has waited if it is late by this part of the longest wait of a round trip.
	waitedShare = 8

	// The edges of a queue are sought up to this long before those of its symptoms.
	queueEdgeWithin = time.Minute
)

// measureQueue returns the times of a queue. An edge stays as it is if the packets around it are all alike.
func (s Source) measureQueue(i *checker.Incident, pairs []Pair) (incident.Measurement, bool) {
	m := incident.Measurement{Key: i.Key, Period: i.Period}
	m.Period.Opened = i.Opened
	m.Period.From, m.Period.To = incident.Span(i)

	wait, around := i.Queue.Longest.Duration()/waitedShare, s.Record.SlotOf(queueEdgeWithin)
	strays, cluster := strayBelow*float64(len(pairs)), len(pairs)*s.Record.SlotOf(time.Second)

	first := s.slotOf(m.Period.From)
	earlier := s.lateSlots(pairs, wait, max(first-around, s.earliestSlot(i)), first)
	slices.Reverse(earlier)
	if k := reach(earlier, first, strays, len(earlier)+1); k >= 0 {
		m.Period.From = s.timeOf(earlier[k])
	}

	last := s.slotOf(m.Period.To)
	later := s.lateSlots(pairs, wait, last-around, last+s.Record.SlotOf(incident.QueueFades))
	if k := reach(later, last-around, strays, cluster); k >= 0 {
		m.Period.To = s.timeOf(later[k] + 1)
	}

	return m, len(pairs) > 0
}

// lateSlots returns the slot of each packet between two slots that took longer than the fastest of them by some time, ascending.
func (s Source) lateSlots(pairs []Pair, wait time.Duration, first, end int) (slots []int) {
	for k := range pairs {
		for _, path := range pairs[k].paths() {
			series := s.Record.Paths[path]
			if series == nil {
				continue
			}

			var fastest time.Duration
			for v := range series.Between(first, end) {
				if v.State == trace.Arrived && v.Delay > 0 {
					fastest = min(cmp.Or(fastest, v.Delay), v.Delay)
				}
			}

			for v := range series.Between(first, end) {
				for slot := v.From; v.State == trace.Arrived && v.Delay >= fastest+wait && slot < v.Until; slot++ {
					slots = append(slots, slot)
				}
			}
		}
	}
	slices.Sort(slots)

	return slots
}
