package lines

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/model"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// spells are the short gaps and delays of the last day. They reach further back than the record.
type spells struct {
	start time.Time // It is that of the record, which gives the slots their meaning.
	slot  time.Duration
	next  int // The record has been read up to this slot.
	now   int
	all   []*spell // The oldest is first.
}

// A spell is a short time in which paths carried nothing, or delayed their packets.
type spell struct {
	from, until int
	hits        []hit

	// The model has run into it trials times, and has lost the token in losses of them.
	trials, losses int
}

// A hit is what a spell did to one path for some slots. Its Delay is that beyond the usual one.
type hit struct {
	trace.Stretch
	path trace.Path
}

const (
	// A packet is late if it takes this share of the token timeout longer than usual.
	lateShare = 32

	// Hits that are less than spellApart apart are one spell. One that lasts longer than longestSpell is an event.
	spellApart   = time.Second
	longestSpell = 30 * time.Second

	// The record is complete after this time.
	recordSettles = 3 * time.Second

	// Spells recur if there are leastSpells of them over at least recurOver, or manySpells over oftenOver.
	leastSpells = 3
	recurOver   = 5 * time.Minute
	manySpells  = 8
	oftenOver   = time.Minute

	// Spells are kept for keepFor, in which one that comes each night recurs, and at most mostSpells of them.
	keepFor    = 4 * 24 * time.Hour
	mostSpells = 200
)

// follow forgets the spells if the record is another one than before.
func (s *spells) follow(t *trace.Trace) {
	if !s.start.Equal(t.Start) || s.slot != t.Slot {
		*s = spells{start: t.Start, slot: t.Slot}
	}
}

// add reads what is new in the record.
func (s *spells) add(t *trace.Trace, c model.Cluster, loss steadyLoss) {
	first, end := t.Span()
	s.now = end - t.SlotOf(recordSettles)

	from := max(s.next, first)
	s.next = max(from, s.now)
	for _, x := range group(hitsIn(t, c, loss, from, end), t.SlotOf(spellApart)) {
		lasting := x.until-x.from > t.SlotOf(longestSpell)
		if lasting { // The line is no longer the one that had these spells.
			s.all = nil
		}
		if x.until+t.SlotOf(spellApart) > s.now { // It may go on.
			s.next = min(s.next, max(x.from, x.until-2*t.SlotOf(longestSpell)))
			break
		}
		if !lasting {
			s.all = append(s.all, x)
		}
	}

	s.all = slices.DeleteFunc(s.all, func(x *spell) bool { return s.now-x.from > t.SlotOf(keepFor) })
	s.all = s.all[max(0, len(s.all)-mostSpells, s.seriesBegin()):]
	if n := len(s.all); n >= leastSpells && s.now-s.all[n-1].until > s.endingPause(t) {
		s.all = nil
	}
}

// endingPause returns the number of slots without a spell after which the spells have ended. A line has hundreds of pauses
// a day, so chance must make next to none of them that long. The fewer spells are known, the less certain their distance is.
func (s *spells) endingPause(t *trace.Trace) int {
	const (
		byChance = 1e-5

		// A few spells would need days for that. They have ended after mostPause, and mostDistances.
		leastPause    = 10 * time.Minute
		mostPause     = time.Hour
		mostDistances = 12
	)

	// After n pauses that have taken the time 1 together, the next is longer than x with the chance (1+x)^-n.
	n, distance := float64(len(s.all)-1), s.distance()
	pause := int(n * float64(distance) * (math.Pow(byChance, -1/n) - 1))

	return max(t.SlotOf(leastPause), min(pause, max(t.SlotOf(mostPause), mostDistances*distance)))
}

// seriesBegin returns the index of the first spell of the present series. Spells from long before it would make it seem rare.
// Chance brings a few spells close together, so they are a series only when they recur by themselves.
func (s *spells) seriesBegin() int {
	const (
		leastSeries = 5
		longBefore  = 20 // times the mean distance in the series
	)

	last := len(s.all) - 1
	for k := len(s.all) - leastSeries; k > 0; k-- {
		distance := (s.all[last].from - s.all[k].from) / (last - k)
		if s.all[k].from-s.all[k-1].from > longBefore*distance && s.lasting(s.all[k:]) {
			return k
		}
	}
	return 0
}

// hitsIn returns the late packets, and the gaps that the loss does not explain.
func hitsIn(t *trace.Trace, c model.Cluster, loss steadyLoss, from, until int) (hits []hit) {
	const rareRun = 1e-8
	shortest := gapRun
	if loss.known() {
		shortest = max(gapRun, int(math.Ceil(math.Log(rareRun)/math.Log(min(loss.ratio(), 0.9)))))
	}

	var short []hit
	for path, series := range t.Paths {
		if c.PathNumber(path) < 0 {
			continue
		}
		for v := range series.Between(from, until) {
			v.Delay = max(0, v.Delay-loss.usual[path])
			late := v.State == trace.Arrived && v.Delay >= c.Timeouts.Token/lateShare

			// A gap of half the token timeout is announced as a cut, however often it comes.
			switch lost := isLoss(series, v, t.SlotOf(c.Timeouts.Token/2)); {
			case lost && series.At(v.Until).Delay >= nearlyLost:
				hits = append(hits, heldUp(hit{v, path}, series.At(v.Until).Delay-loss.usual[path], t.Slot)...)
			case late, lost && v.Len() >= shortest:
				hits = append(hits, hit{v, path})
			case lost:
				short = append(short, hit{v, path})
			}
		}
	}

	slices.SortFunc(short, hit.compare)
	hits = append(hits, coincident(short, loss.perSlot)...)

	slices.SortFunc(hits, hit.compare)
	return hits
}

// A probe counts as lost after a second. If the next one has taken nearlyLost, it was only held up for longer.
const nearlyLost = 850 * time.Millisecond

// heldUp returns the packets of a hit as late ones. They have arrived together with the next, which has waited for that long.
func heldUp(h hit, next, slot time.Duration) (late []hit) {
	for at := h.From; at < h.Until; at++ {
		waited := trace.Sample{State: trace.Arrived, Delay: next + time.Duration(h.Until-at)*slot}
		late = append(late, hit{trace.Stretch{From: at, Until: at + 1, Sample: waited}, h.path})
	}
	return late
}

func (h hit) compare(o hit) int { return cmp.Or(cmp.Compare(h.From, o.From), h.path.Compare(o.path)) }

// coincident returns those of some sorted, short gaps that several paths have had at the same moment. A burst that takes
// one probe of each path takes all of knet's pings, too, and so costs far more tokens than as many single packets do.
// perSlot is the number of packets that the steady loss takes in a slot, on all paths together.
func coincident(short []hit, perSlot float64) (hits []hit) {
	// Chance brings that many together less than once in a day.
	const rare = 1e-7

	for _, x := range group(short, 1) {
		expected := perSlot * float64(x.until-x.from+2)

		lost, chance := 0, 1.0
		for _, h := range x.hits {
			for range h.Len() {
				lost++
				chance *= expected / float64(lost)
			}
		}
		if lost >= gapRun && chance < rare {
			hits = append(hits, x.hits...)
		}
	}
	return hits
}

// has reports whether a slot lies in a spell.
func (s *spells) has(slot int) bool {
	k := sort.Search(len(s.all), func(k int) bool { return s.all[k].until > slot })
	return k < len(s.all) && s.all[k].from <= slot
}

// group makes spells of sorted hits.
func group(hits []hit, apart int) (all []*spell) {
	for _, h := range hits {
		if len(all) == 0 || h.From >= all[len(all)-1].until+apart {
			all = append(all, &spell{from: h.From})
		}

		x := all[len(all)-1]
		x.until = max(x.until, h.Until)
		x.hits = append(x.hits, h)
	}
	return all
}

// distance returns the mean number of slots from one spell to the next.
func (s *spells) distance() int { return (s.all[len(s.all)-1].from - s.all[0].from) / (len(s.all) - 1) }

// over returns the time since the first spell.
func (s *spells) over() time.Duration { return time.Duration(s.now-s.all[0].from) * s.slot }

// recur reports whether the spells are a property of the line.
func (s *spells) recur() bool { return s.lasting(s.all) && len(s.paths()) > 0 }

// lasting reports whether there are enough spells, over a long enough time.
func (s *spells) lasting(series []*spell) bool {
	if len(series) < leastSpells {
		return false
	}

	over := time.Duration(series[len(series)-1].from-series[0].from) * s.slot

	return over >= recurOver || len(series) >= manySpells && over >= oftenOver
}

func (s *spells) summary() incident.Spells {
	out := incident.Spells{Count: len(s.all), Over: units.Seconds(s.over())}
	for _, x := range s.all {
		for _, h := range x.hits {
			if h.State == trace.Lost {
				out.LongestGap = max(out.LongestGap, units.Seconds(time.Duration(h.Len())*s.slot))
			}
			out.LongestDelay = max(out.LongestDelay, units.Seconds(h.Delay))
		}
	}
	return out
}

// paths returns the paths on which spells recur.
func (s *spells) paths() (paths []trace.Path) {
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
		if 2*n >= most && n >= leastSpells {
			paths = append(paths, p)
		}
	}
	return paths
}
