package lines

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// A full queue has an incident of its own. This file keeps its drops and its peaks from becoming a property of the line.

// fullQueues are the times in which an incident had a full queue. A small buffer is full at a wait that is harmless at other times.
type fullQueues []fullQueue

type fullQueue struct {
	from, until time.Time
	wait        time.Duration // It is the shortest one that an analysis has seen.
}

const (
	// Any queue is full if a round trip waits for this share of the token timeout.
	fullShare = 20

	// A queue may have filled that long before an analysis sees it, and may last that long after.
	filledWithin = 90 * time.Second
	lastsUpTo    = 30 * time.Second
)

// follow adds the present queue, and forgets those that have left the record.
func (all fullQueues) follow(in Input) fullQueues {
	first, _ := in.Record.Span()
	all = slices.DeleteFunc(all, func(q fullQueue) bool { return q.until.Before(timeOf(in.Record, first)) })

	if in.Queue == 0 {
		if last := len(all) - 1; last >= 0 && in.Jitters { // The queue has turned into jitter, beside which loss counts.
			all[last].until = instants.Earlier(all[last].until, in.Now)
		}
		return all
	}

	present := fullQueue{in.Now.Add(-filledWithin), in.Now.Add(lastsUpTo), in.Queue}
	if last := len(all) - 1; last >= 0 && all[last].until.After(present.from) {
		present.from, present.wait = all[last].from, min(present.wait, all[last].wait)
		all = all[:last]
	}
	return append(all, present)
}

// waitAt returns the wait of the queue that may have been full at a time, or 0.
func (all fullQueues) waitAt(t time.Time) time.Duration {
	for _, q := range all {
		if t.After(q.from) && t.Before(q.until) {
			return q.wait
		}
	}
	return 0
}

func timeOf(t *trace.Trace, slot int) time.Time { return t.Start.Add(t.At(slot)) }

// fullFrom returns the wait from which a queue was full in a slot. TCP lets the wait of a known queue fall by half, and more.
func (c counter) fullFrom(slot int) time.Duration {
	if wait := c.queues.waitAt(timeOf(c.record, slot)); wait > 0 {
		return min(c.full, wait/3)
	}
	return c.full
}

// forgetPeaks forgets the interruptions that were only the peaks of a standing queue. TCP fills a queue and backs off, again and again.
func (s *interruptions) forgetPeaks(count counter) {
	isPeak := func(x *interruption) bool {
		known := count.queues.waitAt(timeOf(count.record, x.from)) > 0

		return known && !x.admitted && count.standsAround(x.hits[0].path, x.from)
	}

	before := len(s.all)
	if s.all = slices.DeleteFunc(s.all, isPeak); len(s.all) < before {
		s.costlyPair = false
		s.forgetTrials()
	}
}

// standsAround reports whether a slot lies in a queue that has stood for as long as the longest interruption.
func (c counter) standsAround(path trace.Path, slot int) bool {
	step, enough := max(1, c.record.SlotOf(interruptionApart/2)), c.record.SlotOf(longestInterruption)

	from, until := slot, slot
	for until-from < enough && c.queued(path, from-step) {
		from -= step
	}
	for until-from < enough && c.queued(path, until+step) {
		until += step
	}
	return until-from >= enough
}
