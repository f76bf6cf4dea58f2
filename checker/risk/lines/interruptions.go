package lines

import (
	"iter"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// interruptions are the short gaps and delays of the last day. They reach further back than the record.
type interruptions struct {
	start time.Time // It is that of the record, which gives the slots their meaning.
	slot  time.Duration
	next  int // The record has been read up to this slot.
	now   int
	all   []*interruption // The oldest is first.

	// dropouts are also in all while they recur: see dropouts.go.
	dropouts []*interruption

	// watchedFrom is the first slot that was read. costlyPair is true if the first two interruptions were enough: see young.go.
	watchedFrom int
	costlyPair  bool

	// worstPending is true if the newest gap or delay is the longest so far, and the record does not have all of it yet.
	worstPending bool

	unseen  *interruption // It is worse than all, and yet to come. It may be nil.
	cost    cost          // The newest estimate rests on it.
	highest cost
	past    past
}

// An interruption is a short time in which paths carried nothing, or delayed their packets.
type interruption struct {
	from, until int
	hits        []hit  // Those of an interruption that is kept are sorted by path, and then by time.
	growth      growth // It is zero for an interruption that was recorded.
	inserted    bool   // It has been added to the interruptions, which may have dropped it since.
	admitted    bool   // It is one of several dropouts that recur.

	// followers can come after it in a trial, if it is a stall.
	followers followers

	// The model has run into it trials times, and has lost the token in losses of them.
	trials, losses int
}

const (
	// A packet is late if it takes this share of the token timeout longer than usual.
	lateShare = 32

	// Hits that are less than interruptionApart apart are one interruption. One that lasts longer than longestInterruption is an event.
	interruptionApart   = time.Second
	longestInterruption = 30 * time.Second

	// The record is complete after this time.
	recordSettles = 3 * time.Second

	// Interruptions recur if there are leastInterruptions of them over at least recurOver, or manyInterruptions over oftenOver.
	leastInterruptions = 3
	recurOver          = 5 * time.Minute
	manyInterruptions  = 8
	oftenOver          = time.Minute

	// Interruptions are kept for keepFor, in which one that comes each night recurs, and at most maxInterruptions of them.
	keepFor          = 4 * 24 * time.Hour
	maxInterruptions = 200
)

// follow forgets the interruptions if the record is another one than before.
func (s *interruptions) follow(t *trace.Trace) {
	if !s.start.Equal(t.Start) || s.slot != t.Slot {
		first, _ := t.Span()
		*s = interruptions{start: t.Start, slot: t.Slot, watchedFrom: first}
	}
}

// add reads what is new in the record. After a restart that is an hour, whose hits would take too much memory at once.
func (s *interruptions) add(t *trace.Trace, c model.Cluster, loss steadyLoss) {
	const piece = 10 * longestInterruption

	first, end := t.Span()
	s.next = max(s.next, first)

	for s.next+t.SlotOf(piece) < end {
		s.readUpTo(s.next+t.SlotOf(piece), t, c, loss)
	}
	s.readUpTo(end, t, c, loss)

	s.followDropouts(t)
	s.expire(t)
}

// expire forgets old interruptions, and all of them if they have ended.
func (s *interruptions) expire(t *trace.Trace) {
	s.trim(s.now - t.SlotOf(keepFor))
	if n := len(s.all); (n >= leastInterruptions || s.costlyPair) && s.now-s.all[n-1].until > s.endingPause(t) {
		s.end()
	}
}

// trim forgets what came before a slot, or before the present series. Of the rest it keeps the newest interruptions.
func (s *interruptions) trim(oldest int) {
	if begin := s.seriesBegin(); begin > 0 {
		oldest = max(oldest, s.all[begin].from)
	}
	s.all = slices.DeleteFunc(s.all, func(x *interruption) bool { return x.from < oldest })
	s.costlyPair = s.costlyPair && len(s.pathsWith(pair)) > 0
	s.past.forgetBefore(oldest)
	if s.highest.from < oldest {
		s.highest = cost{}
	}

	excess := max(0, len(s.all)-maxInterruptions)
	for _, x := range s.all[:excess] {
		s.past.add(x)
	}
	s.all = slices.Delete(s.all, 0, excess)
}

// end forgets a series that is over.
func (s *interruptions) end() {
	s.all, s.costlyPair = nil, false
	s.forgetTrials()
	s.setDropoutsAside()
}

// readUpTo adds the interruptions that have ended before a slot.
func (s *interruptions) readUpTo(end int, t *trace.Trace, c model.Cluster, loss steadyLoss) {
	from := s.next
	s.now = end - t.SlotOf(recordSettles)
	settled := beforeOpenGaps(t, s.now, longestDropout(t, c))
	s.next = max(from, settled)
	s.worstPending = false

	for x := range group(hitsIn(t, c, loss, from, end), t.SlotOf(interruptionApart)) {
		lasting := x.until-x.from > t.SlotOf(longestInterruption)
		if lasting { // The line is no longer the one that had these interruptions.
			s.end()
		}
		if x.until+t.SlotOf(interruptionApart) > settled { // It may go on.
			s.next = min(s.next, max(x.from, x.until-2*t.SlotOf(longestInterruption)))
			s.worstPending = s.recur() && s.deeperThanAll(x)
			break
		}
		if !lasting && !x.amidLoss(t) && !x.amidPeak(t) {
			x.hits = slices.SortedStableFunc(slices.Values(x.hits), func(a, b hit) int { return a.path.Compare(b.path) })
			s.keep(x, t, c)
		}
	}
}

// amidLoss reports whether the first path of an interruption lost more single packets around it than a property can. The interruption is
// then a part of that event, and has ended with it.
func (x *interruption) amidLoss(t *trace.Trace) bool {
	const around = 5 * time.Second

	var sent, single int
	for v := range t.Paths[x.hits[0].path].Between(x.from-t.SlotOf(around), x.until+t.SlotOf(around)) {
		switch {
		case v.State == trace.Arrived:
			sent += v.Len()
		case v.State == trace.Lost && v.Len() < gapRun:
			sent += v.Len()
			single += v.Len()
		}
	}

	return float64(single) > tooMuchLoss*float64(sent)
}

// endingPause returns the number of slots without an interruption after which the interruptions have ended.
func (s *interruptions) endingPause(t *trace.Trace) int {
	// A few interruptions would need days to rule chance out. They have ended after maxPause, and maxDistances.
	const (
		leastPause   = 10 * time.Minute
		maxPause     = time.Hour
		maxDistances = 12
	)

	longest := max(t.SlotOf(maxPause), maxDistances*meanDistance(s.all))

	return max(t.SlotOf(leastPause), min(pauseByChance(s.all), longest))
}

// pauseByChance returns the longest pause that chance gives a series, in slots. A line has hundreds of pauses a day, so next
// to none of them may be longer. The fewer interruptions are known, the less certain their distance is.
func pauseByChance(series []*interruption) int {
	const byChance = 1e-5

	// After n pauses that have taken the time 1 together, the next is longer than x with the chance (1+x)^-n.
	n := float64(len(series) - 1)

	return int(n * float64(meanDistance(series)) * (math.Pow(byChance, -1/n) - 1))
}

// meanDistance returns the mean number of slots from one interruption to the next.
func meanDistance(series []*interruption) int {
	return (series[len(series)-1].from - series[0].from) / (len(series) - 1)
}

// seriesBegin returns the index of the first interruption of the present series. Interruptions from long before it would make it seem rare.
// Chance brings a few interruptions close together, so they are a series only when they recur by themselves, and far more often
// than the earlier ones did.
func (s *interruptions) seriesBegin() int {
	const (
		leastSeries = 5
		longBefore  = 20 // times the mean distance in the series
	)

	for k := len(s.all) - leastSeries; k > 0; k-- {
		pause, usualPause := s.all[k].from-s.all[k-1].from, meanDistance(s.all[:k+1])

		if min(pause, usualPause) > longBefore*meanDistance(s.all[k:]) && s.lasting(s.all[k:]) {
			return k
		}
	}
	return 0
}

// has reports whether the packet of a path in a slot belongs to an interruption. Jitter keeps a line in interruptions most of
// the time, and the single packets that it loses meanwhile are no part of them.
func (s *interruptions) has(path trace.Path, slot int) bool {
	k := sort.Search(len(s.all), func(k int) bool { return s.all[k].until > slot })
	if k == len(s.all) {
		return false
	}

	_, found := s.all[k].hitAt(path, slot)

	return found
}

// group yields the interruptions of some hits that are sorted by time. They share the memory of these.
func group(hits []hit, apart int) iter.Seq[*interruption] {
	return func(yield func(*interruption) bool) {
		for rest := hits; len(rest) > 0; {
			x := &interruption{from: rest[0].From, until: rest[0].Until}

			n := 1
			for ; n < len(rest) && rest[n].From < x.until+apart; n++ {
				x.until = max(x.until, rest[n].Until)
			}

			x.hits, rest = rest[:n], rest[n:]
			if !yield(x) {
				return
			}
		}
	}
}

// over returns the time since the first interruption.
func (s *interruptions) over() time.Duration { return time.Duration(s.now-s.all[0].from) * s.slot }

// recur reports whether the interruptions are a property of the line.
func (s *interruptions) recur() bool { return s.costlyPair || s.lasting(s.all) && len(s.paths()) > 0 }

// lasting reports whether there are enough interruptions, over a long enough time.
func (s *interruptions) lasting(series []*interruption) bool {
	if len(series) < leastInterruptions {
		return false
	}

	over := s.span(series)

	return over >= recurOver || len(series) >= manyInterruptions && over >= oftenOver
}

// span returns the time from the first interruption of a series to its last.
func (s *interruptions) span(series []*interruption) time.Duration {
	return time.Duration(series[len(series)-1].from-series[0].from) * s.slot
}

func (s *interruptions) summary() incident.Interruptions {
	out := incident.Interruptions{Count: len(s.all), Over: format.Seconds(s.over())}
	for _, x := range slices.Concat(s.all, s.recurringDropouts()) { // Much jitter soon pushes a dropout out of all.
		for _, h := range x.hits {
			if h.State == trace.Lost {
				out.LongestGap = max(out.LongestGap, format.Seconds(time.Duration(h.Len())*s.slot))
			}
			out.LongestDelay = max(out.LongestDelay, format.Seconds(h.Delay))
		}
		if x.admitted { // A stall carries nothing from its first packet on, and is a gap, too.
			out.LongestGap = max(out.LongestGap, format.Seconds(x.depth(s.slot)-s.slot))
		}
	}
	return out
}

// paths returns the paths on which interruptions recur.
func (s *interruptions) paths() []trace.Path {
	paths := s.pathsWith(leastInterruptions)
	if len(paths) == 0 && s.costlyPair {
		return s.pathsWith(pair)
	}
	return paths
}

// pathsWith returns the paths that have had at least that many interruptions, and half as many as the worst path.
func (s *interruptions) pathsWith(least int) (paths []trace.Path) {
	counts, most := map[trace.Path]int{}, 0
	for _, x := range s.all {
		seen := map[trace.Path]bool{}
		for _, h := range x.hits {
			if !seen[h.path] {
				seen[h.path] = true
				counts[h.path]++
				most = max(most, counts[h.path])
			}
		}
	}

	for p, n := range counts {
		if 2*n >= most && n >= least {
			paths = append(paths, p)
		}
	}
	return paths
}
