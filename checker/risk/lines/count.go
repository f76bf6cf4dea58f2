package lines

import (
	"cmp"
	"math"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// A counter sorts the packets of a record.
type counter struct {
	record         *trace.Trace
	periods        *period.Account
	usual          map[trace.Path]time.Duration
	slowest        map[trace.Path]time.Duration
	longest        int           // A longer run of lost packets is a downtime.
	full           time.Duration // If round trips take this much longer than usual, a full queue drops the packets between them.
	queues         fullQueues
	inInterruption func(path trace.Path, slot int) bool
}

// counter returns the counter of an analysis.
func (s *Analyzer) counter(in Input) counter {
	t, token := in.Record, in.Running.Timeouts.Token

	c := counter{
		record: t, periods: in.Periods, usual: map[trace.Path]time.Duration{}, slowest: map[trace.Path]time.Duration{},
		longest: t.SlotOf(token), full: token / fullShare, queues: s.queues, inInterruption: s.interruptions.has,
	}
	if in.Jitters {
		c.full = math.MaxInt64
	}
	for path, series := range t.Paths {
		c.usual[path], c.slowest[path] = delayRange(series, series.First(), series.Next())
	}
	return c
}

// since counts the packets of each path of a cluster from a slot on.
func (c counter) since(first int, cluster model.Cluster) map[trace.Path]tally {
	_, end := c.record.Span()

	paths := map[trace.Path]tally{}
	for path := range c.record.Paths {
		if cluster.PathNumber(path) >= 0 {
			whole := make([]tally, 1)
			c.addBlocks(whole, path, first, end-first+1)
			paths[path] = whole[0]
		}
	}
	return paths
}

// addBlocks adds the packets of a path from slot first on to blocks of a width. It leaves out the downtimes, runs of lost
// packets whose length is unknown, and the time of a full queue: a backup must not seem to end the loss of its line.
func (c counter) addBlocks(blocks []tally, path trace.Path, first, width int) {
	s := c.record.Paths[path]
	mayQueue := len(c.queues) > 0 || c.longestWait(path)+c.longestWait(wayBack(path)) >= c.full

	piece := width
	if mayQueue {
		piece = max(1, c.record.SlotOf(block))
	}

	for v := range s.Between(max(first, s.First()), s.Next()) {
		if v.State != trace.Arrived && !isLoss(s, v, c.longest) {
			continue
		}

		for from := v.From; from < v.Until; {
			b := (from - first) / width
			next := min(v.Until, first+(b+1)*width, from+piece)
			queued := mayQueue && c.queued(path, from)
			n := float64(next - from)
			from = next

			if !queued {
				blocks[b].sent += n
			}

			switch {
			case v.State == trace.Arrived:
			case queued, c.inInterruption(path, v.From):
				blocks[b].inInterruptions += n
			case v.Len() < gapRun:
				blocks[b].single += n
			default:
				blocks[b].inGaps += n
			}
		}
	}
}

// queued reports whether a path and its way back had a full queue before a slot. Jitter makes packets as late, but lets
// some pass in time. So unless an incident had that queue, it must have stood for a second before the slot, or after it.
func (c counter) queued(path trace.Path, slot int) bool {
	if c.waitBefore(path, slot)+c.waitBefore(wayBack(path), slot) < c.fullFrom(slot) {
		return false
	}

	second := c.record.SlotOf(time.Second)
	stands := func(from int) bool {
		return c.leastWait(path, from, from+second)+c.leastWait(wayBack(path), from, from+second) >= c.full
	}

	return c.queues.waitAt(timeOf(c.record, slot)) > 0 || stands(slot-second) || stands(slot)
}

// leastWait returns how much longer than usual the fastest packet of a path took between two slots, or 0 if none arrived.
func (c counter) leastWait(path trace.Path, from, until int) time.Duration {
	s := c.record.Paths[path]
	if s == nil {
		return 0
	}

	shortest, _ := delayRange(s, from, until)

	return max(0, shortest-c.usual[path])
}

func wayBack(p trace.Path) trace.Path { return trace.Path{From: p.To, To: p.From, Link: p.Link} }

// longestWait returns how much longer than usual the slowest packet of a path took.
func (c counter) longestWait(path trace.Path) time.Duration { return c.slowest[path] - c.usual[path] }

// waitBefore returns how much longer than usual the last packet took that arrived shortly before a slot.
func (c counter) waitBefore(path trace.Path, slot int) time.Duration {
	s := c.record.Paths[path]
	for before := slot - 1; s != nil && before >= max(slot-c.longest, s.First()); before-- {
		if v := s.At(before); v.State == trace.Arrived {
			return max(0, v.Delay-c.usual[path])
		}
	}
	return 0
}

// delayRange returns the shortest and the longest known delay of a path between two slots, or 0.
func delayRange(s *trace.Series, from, until int) (shortest, longest time.Duration) {
	for v := range s.Between(from, until) {
		if v.State == trace.Arrived && v.Delay > 0 {
			shortest, longest = min(cmp.Or(shortest, v.Delay), v.Delay), max(longest, v.Delay)
		}
	}
	return shortest, longest
}

// isLoss reports whether a stretch is a run of at most longest lost packets, between two that arrived.
func isLoss(s *trace.Series, v trace.Stretch, longest int) bool {
	return v.State == trace.Lost && v.Len() <= longest && s.At(v.From-1).State == trace.Arrived && s.At(v.Until).State == trace.Arrived
}
