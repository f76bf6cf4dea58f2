package lines

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Queue is a full queue, which has an incident of its own.
type Queue struct {
	Wait time.Duration // Its packets have waited that long at most.
	Seen time.Time     // It was last full then.
}

// Any queue is full if a round trip waits for this share of the token timeout.
const fullShare = 20

// fullFrom returns the wait from which a queue in the record was full. A small buffer is full much sooner than others.
func (in Input) fullFrom() time.Duration {
	first, _ := in.Record.Span()
	recordedSince := in.Record.Start.Add(in.Record.At(first))

	least := in.Running.Timeouts.Token / fullShare
	for _, q := range in.Queues {
		if q.Seen.After(recordedSince) {
			least = min(least, q.Wait/2)
		}
	}
	return least
}

// forgetTeeth forgets the spells that were only the peaks of a standing queue. TCP fills a queue and backs off, again and again.
func (s *spells) forgetTeeth(in Input, usual map[trace.Path]time.Duration) {
	t := in.Record
	count := counter{record: t, usual: usual, longest: t.SlotOf(in.Running.Timeouts.Token), full: in.fullFrom() / 2}

	isTooth := func(x *spell) bool {
		began := t.Start.Add(t.At(x.from))
		known := slices.ContainsFunc(in.Queues, func(q Queue) bool { return q.Seen.After(began) })

		return known && !x.admitted && count.standsAround(x.hits[0].path, x.from)
	}

	before := len(s.all)
	if s.all = slices.DeleteFunc(s.all, isTooth); len(s.all) < before {
		s.costlyPair = false
		s.forgetTrials()
	}
}

// standsAround reports whether a slot lies in a queue that has stood for as long as the longest spell.
func (c counter) standsAround(path trace.Path, slot int) bool {
	step, enough := max(1, c.record.SlotOf(spellApart/2)), c.record.SlotOf(longestSpell)

	from, until := slot, slot
	for until-from < enough && c.queued(path, from-step) {
		from -= step
	}
	for until-from < enough && c.queued(path, until+step) {
		until += step
	}
	return until-from >= enough
}
