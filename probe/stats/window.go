package stats

import (
	"math"
	"time"
)

// level is one sliding window: its slots, and the histogram of the current slot.
type level struct {
	width  int64
	slots  []slot
	cached *slot // the last result of at and its start time: usually the next one requested, and divisions are slow
	begin  int64
	open   int64 // number of the slot that dense belongs to; -1: none
	dense  [binCount]uint16
	first  int // bins from first to last are in use
	last   int
}

// slot holds the events that began in one period (RTT samples: that arrived in it).
type slot struct {
	number   int64 // start of the period / width; -1: empty
	count    [tallies]uint32
	run      uint32 // the run of lost probes that runLost refers to
	runLost  uint32
	bursts   [longestBurst]uint16
	round    int64 // worst gaps that ended here, in ns
	forward  int64
	backward int64

	samples uint32
	sum     time.Duration
	changes time.Duration // sum of the differences between successive round trips
	min     time.Duration
	max     time.Duration
	bins    []bin // of a closed slot
}

// bin is one non-empty bin of a closed slot's histogram.
type bin struct{ index, n uint16 }

// spans are the sliding windows of a Summary. Each has slots of its own width, so that the cost of an event does not
// depend on the length. A window covers its length and at most one slot more.
var spans = [...]struct{ length, width time.Duration }{
	{time.Second, 100 * time.Millisecond},
	{10 * time.Second, time.Second},
	{time.Minute, 5 * time.Second},
	{10 * time.Minute, time.Minute},
	{time.Hour, 5 * time.Minute},
}

// longestBurst is the length of Window.Bursts. Its last element counts runs of that many or more lost probes.
const longestBurst = 10

// tally is the index of a counter in a slot.
type tally uint8

const (
	sent tally = iota
	received
	lost
	lostForward
	lostBackward
	late
	reordered
	duplicated
	corrupt
	paused
	tallies
)

func newLevel(length, width time.Duration) level {
	l := level{width: int64(width), slots: make([]slot, length/width+1), begin: -int64(width), open: -1, first: binCount}
	for i := range l.slots {
		l.slots[i].number = -1
	}
	return l
}

// at returns the slot of an instant, or nil if it is too old.
func (l *level) at(t int64) *slot {
	if t < 0 {
		return nil
	}
	if since := t - l.begin; since >= 0 && since < l.width {
		return l.cached
	}
	number := t / l.width
	s := &l.slots[number%int64(len(l.slots))]
	if s.number > number {
		return nil
	}
	if s.number < number {
		*s = slot{number: number, bins: s.bins[:0]}
	}
	l.cached, l.begin = s, number*l.width
	return s
}

// sample adds an RTT that arrived at t, and its difference from the one before.
func (l *level) sample(t int64, rtt, change time.Duration) {
	if t = max(t, 0); t >= (l.open+1)*l.width {
		l.close()
		l.open = t / l.width
	}
	s := l.at(l.open * l.width)
	if s == nil {
		return
	}
	if s.samples == 0 || rtt < s.min {
		s.min = rtt
	}
	s.max = max(s.max, rtt)
	s.sum += rtt
	s.changes += change
	s.samples++
	i := binOf(rtt)
	l.first, l.last = min(l.first, i), max(l.last, i)
	if l.dense[i] < math.MaxUint16 {
		l.dense[i]++
	}
}

// close moves the open histogram into its slot, in compact form.
func (l *level) close() {
	if l.open < 0 {
		return
	}
	s := l.at(l.open * l.width)
	for i := l.first; i <= l.last; i++ {
		if n := l.dense[i]; n > 0 && s != nil {
			s.bins = append(s.bins, bin{uint16(i), n})
		}
		l.dense[i] = 0
	}
	l.first, l.last = binCount, 0
}

// sum adds the slots from oldest to newest to a window, and their round trips to h.
func (l *level) sum(oldest, newest int64, w *Window, h *Histogram) {
	var changes, samples time.Duration
	for i := range l.slots {
		s := &l.slots[i]
		if s.number < 0 || s.number < oldest || s.number > newest {
			continue
		}
		s.addTo(w, h)
		changes, samples = changes+s.changes, samples+time.Duration(s.samples)
		if s.number == l.open {
			for k := l.first; k <= l.last; k++ {
				h.bins[k] += uint32(l.dense[k])
			}
		}
	}
	w.Jitter = changes / max(samples, 1)
}

// addTo adds what a slot holds to a window, and its closed histogram to h.
func (s *slot) addTo(w *Window, h *Histogram) {
	addTallies(&w.Counters, &s.count)
	w.WorstGap = max(w.WorstGap, time.Duration(s.round))
	w.WorstGapForward = max(w.WorstGapForward, time.Duration(s.forward))
	w.WorstGapBackward = max(w.WorstGapBackward, time.Duration(s.backward))
	for k, n := range s.bursts {
		w.Bursts[k] += uint64(n)
	}
	h.span(uint64(s.samples), s.sum, s.min, s.max)
	for _, b := range s.bins {
		h.bins[b.index] += uint32(b.n)
	}
}

// addTallies adds the counters of a slot or of a Path.
func addTallies[T uint32 | uint64](c *Counters, n *[tallies]T) {
	c.Sent += uint64(n[sent])
	c.Received += uint64(n[received])
	c.Lost += uint64(n[lost])
	c.LostForward += uint64(n[lostForward])
	c.LostBackward += uint64(n[lostBackward])
	c.Late += uint64(n[late])
	c.Reordered += uint64(n[reordered])
	c.Duplicated += uint64(n[duplicated])
	c.Corrupt += uint64(n[corrupt])
	c.HostPaused += uint64(n[paused])
}

// SettledAfter is the age at which the statistics of a path are final: no answer is outstanding, and a late report of a stall changes no gap.
const SettledAfter = recentGapAge

// pastLevel is the level of windows that Past reads: slots of five seconds, for a minute.
const pastLevel = 2

// Past returns the counters, gaps and round trips between two instants, in steps of five seconds. Both instants must lie within the last minute. The result
// is final once they are older than SettledAfter. A gap that lasts longer than the interval counts up to its end.
func (p *Path) Past(from, to, now time.Time) (Window, Histogram) {
	t := p.since(now)
	p.advance(t)
	p.storeOldGaps(t)
	l := &p.levels[pastLevel]
	first := func(at time.Time) int64 { return (p.since(at) + l.width - 1) / l.width } // slot that begins at an instant or after it
	w, h := Window{Length: to.Sub(from), Bursts: make([]uint64, longestBurst)}, Histogram{}
	l.sum(first(from), first(to)-1, &w, &h)
	w.Covered = time.Duration(max(0, p.since(to)-p.since(from)))
	w.RTT = h.Quantiles()
	for i := range l.slots { // a gap that ended later is stored in the slot of its end
		if s := &l.slots[i]; s.number >= first(to) {
			w.WorstGap = max(w.WorstGap, time.Duration(s.round-((s.number+1)*l.width-p.since(to))))
		}
	}
	for _, g := range p.gaps {
		if g.end >= p.since(to) {
			w.WorstGap = max(w.WorstGap, time.Duration(g.round-(g.end-p.since(to))))
		}
	}
	if o := p.downtime(p.active(t)); o.For > 0 && o.Since.Before(to) {
		start, end := p.since(o.Since), min(p.active(t), p.since(to))
		w.WorstGap = max(w.WorstGap, time.Duration(end-start-p.stalled(start, end, p.newest.seq))-p.rtt.smoothed)
	}
	return w, h
}

// recalled is a result of Past from an earlier run of the program.
type recalled struct {
	slot
	from, length int64 // from is negative: before the start
}

// Recall adds a result of Past from an earlier run of the program to the windows of ten minutes and of an hour.
func (p *Path) Recall(from time.Time, w Window, trips Histogram) {
	r := recalled{from: int64(from.Sub(p.cfg.Start)), length: int64(w.Covered)}
	r.count[sent], r.count[received], r.count[lost] = uint32(w.Sent), uint32(w.Received), uint32(w.Lost)
	r.count[lostForward], r.count[lostBackward] = uint32(w.LostForward), uint32(w.LostBackward)
	r.round, r.forward, r.backward = int64(w.WorstGap), int64(w.WorstGapForward), int64(w.WorstGapBackward)
	r.samples, r.sum, r.min, r.max = uint32(trips.count), trips.sum, trips.min, trips.max
	for i, n := range trips.bins {
		if n > 0 {
			r.bins = append(r.bins, bin{uint16(i), uint16(min(n, math.MaxUint16))})
		}
	}
	if r.from < 0 {
		p.before = append(p.before, r)
	}
}

// addRecalled adds the recalled part of a window.
func (p *Path) addRecalled(now int64, w *Window, h *Histogram) {
	if len(p.before) == 0 || w.Length < 10*time.Minute {
		return
	}
	if now > int64(spans[len(spans)-1].length) {
		p.before = nil
	}
	for i := range p.before {
		if r := &p.before[i]; r.from >= now-int64(w.Length) {
			r.addTo(w, h)
			w.Covered = min(w.Covered+time.Duration(r.length), w.Length)
		}
	}
}
