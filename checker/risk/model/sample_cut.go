package model

import (
	"iter"
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file turns the record of each path into the stretches of a Sample.

const (
	// A run of gapRun lost probes is a gap, which takes every packet.
	gapRun = 4

	// Downtimes are a property of a path if it has had recurs of them.
	recurs = 3

	// A packet is late if it takes more than 1/lateShare of the token timeout. Delays that differ by less than
	// 1/sameShare of it do the same to the ring.
	lateShare = 8
	sameShare = 256
)

// cutter has the parts of all paths. They all end at one slot.
type cutter struct {
	Source
	first, end int

	// These have for each slot from first on how many probes were lost, and how many the steady loss explains.
	lost     []uint16
	expected []float32
	bursts   []bool // See findBursts.
}

// cut returns the sample of some paths. partsOf says from which slot on each of them counts, and with which losses.
func (from Source) cut(paths []trace.Path, partsOf func(trace.Path, *period.Course) []part) *Sample {
	s := &Sample{slot: from.Record.Slot, paths: map[trace.Path]*SampledPath{}}
	c := cutter{Source: from, first: math.MaxInt}
	parts := map[trace.Path][]part{}
	for _, p := range paths {
		if course := c.course(p); !course.Present.From.IsZero() && from.Record.Paths[p] != nil {
			parts[p] = partsOf(p, course)
			c.first, c.end = min(c.first, parts[p][0].from), max(c.end, from.slotOf(course.Present.To))
		}
	}
	if c.first >= c.end {
		return s
	}

	for p, own := range parts {
		c.countLost(p, own)
	}
	c.findBursts()
	for p, own := range parts {
		if sampled := c.sample(p, own); sampled.Known > 0 {
			s.paths[p] = sampled
		}
	}

	return s
}

func (c *cutter) course(p trace.Path) *period.Course {
	return c.Periods.Course(period.PathOf(p.From, p.To, p.Link))
}

// each yields the stretches of the record in the parts of a path, each with its part.
func (c *cutter) each(p trace.Path, parts []part) iter.Seq2[trace.Stretch, *part] {
	return func(yield func(trace.Stretch, *part) bool) {
		for k := range parts {
			until := c.end
			if k+1 < len(parts) {
				until = parts[k+1].from
			}
			for v := range c.Record.Paths[p].Between(parts[k].from, until) {
				if !yield(v, &parts[k]) {
					return
				}
			}
		}
	}
}

// countLost adds the short runs of a path to the counts of the slots.
func (c *cutter) countLost(p trace.Path, parts []part) {
	if !slices.ContainsFunc(parts, func(x part) bool { return x.Lost > 0 }) {
		return
	}
	if c.lost == nil {
		c.lost, c.expected = make([]uint16, c.end-c.first), make([]float32, c.end-c.first)
	}

	for v, in := range c.each(p, parts) {
		loss := float32(in.Ratio())
		for slot := v.From - c.first; slot < v.Until-c.first; slot++ {
			if c.expected[slot] += loss; v.State == trace.Lost && v.Len() < gapRun {
				c.lost[slot]++
			}
		}
	}
}

// findBursts marks the slots whose probe more paths have lost than chance explains. Such a burst takes all of knet's pings, too.
func (c *cutter) findBursts() {
	const rare = 1e-5

	c.bursts = make([]bool, len(c.lost))
	for k, lost := range c.lost {
		chance := 1.0
		for n := range lost {
			chance *= float64(c.expected[k]) / float64(n+1)
		}
		c.bursts[k] = lost >= 2 && chance < rare
	}
}

func (c *cutter) inBurst(slot int) bool { return c.lost != nil && c.bursts[slot-c.first] }

// downtime is a period in which a path was down. Unless it is a gap, its packets count as unknown.
type downtime struct {
	from, until int
	isGap       bool
	bypassed    bool // Another link has worked meanwhile.
}

// downtimes returns those of a path from a slot on, and when the last one before that ended.
func (c *cutter) downtimes(p trace.Path, first int) (all []downtime, earlier time.Time) {
	course, gaps := c.course(p), 0
	for k, o := range course.Downtimes {
		if until := c.slotOf(o.To); until <= first {
			earlier = o.To
		} else if packetsOf(p, &o).Lost > 0 {
			open := course.IsDown && k == len(course.Downtimes)-1
			d := downtime{c.slotOf(o.From), until, o.Length() <= c.Token && !open, c.withDeadLinks && c.bypassed(course.Path, o)}
			if all = append(all, d); d.isGap {
				gaps++
			}
		}
	}
	for k := range all {
		all[k].isGap = all[k].isGap && gaps >= recurs || all[k].bypassed
	}

	return all, earlier
}

// bypassed reports whether another link of a path's nodes was not down with it, or only for a clearly shorter time. So of the
// downtimes that make a cut together, at least one is not bypassed.
func (c *cutter) bypassed(p period.Path, down period.Period) bool {
	downToo := func(o period.Period) bool {
		return o.From.Before(down.To) && o.To.After(down.From) && o.Length() >= down.Length()-c.Token
	}

	return slices.ContainsFunc(c.Periods.Courses, func(other *period.Course) bool {
		return other.A == p.A && other.B == p.B && other.Link != p.Link && !slices.ContainsFunc(other.Downtimes, downToo)
	})
}

// sample returns what a path does in its parts.
func (c *cutter) sample(p trace.Path, parts []part) *SampledPath {
	first, present := parts[0].from, c.course(p).Present
	downtimes, earlier := c.downtimes(p, first)
	s := &SampledPath{slots: c.end - first}
	for _, x := range parts {
		s.Lost += x.Lost
	}
	s.Evidence = max(c.Record.At(s.slots), present.To.Sub(instants.Later(present.From, earlier)))

	var known, single, inBursts, late int
	delay, inGap := max(present.RoundTrip.Typical.Duration()/2, totem.DefaultHandling), false
	for v, in := range c.each(p, parts) {
		for len(downtimes) > 0 && downtimes[0].until <= v.From {
			downtimes = downtimes[1:]
		}

		longRun := v.Len() >= gapRun && v.Until < c.end
		gap := false
		switch down := len(downtimes) > 0 && downtimes[0].from < v.Until; {
		case v.State == trace.Arrived:
			if v.Delay <= c.Token && (v.Delay-delay).Abs() >= min(c.Token/sameShare, delay/4) {
				delay = max(v.Delay, totem.DefaultHandling)
			}
			if delay > c.Token/lateShare {
				late += v.Len()
			}
		case down:
			gap = downtimes[0].isGap
		case v.State == trace.Lost && (longRun || c.inBurst(v.From) || c.inBurst(v.Until-1)):
			gap, inBursts = true, inBursts+v.Len()
		case v.State == trace.Lost:
			single += v.Len()
		}

		if v.State != trace.Unknown {
			known += v.Len()
		}
		s.add(stretch{int32(v.Until - first), float32(in.Ratio()), delay}, gap)
		if gap && !inGap {
			s.Gaps = append(s.Gaps, 0)
		}
		if inGap = gap; gap {
			s.Gaps[len(s.Gaps)-1] += c.Record.At(v.Len())
		}
	}

	s.Known = float64(known) / float64(max(s.slots, 1))
	s.addUp(float64(single+1)/float64(single+inBursts+1), late)

	return s
}

// add appends a stretch. A gap has the loss 1.
func (s *SampledPath) add(x stretch, gap bool) {
	if gap {
		x.loss = 1
	}
	if n := len(s.stretches); n > 0 && s.stretches[n-1].loss == x.loss && s.stretches[n-1].delay == x.delay {
		s.stretches = s.stretches[:n-1]
	}
	s.stretches = append(s.stretches, x)
}

// addUp sets the figures of a path. A period counts its bursts as loss, and only this share of that is lost at random.
func (s *SampledPath) addUp(random float64, late int) {
	var lost, inGaps float64
	var from int32
	for k := range s.stretches {
		x := &s.stretches[k]
		if slots := float64(x.until - from); x.loss == 1 {
			inGaps += slots
		} else {
			x.loss *= float32(random)
			lost += float64(x.loss) * slots
		}
		from = x.until
	}

	s.Loss, s.Trouble = lost/max(float64(s.slots)-inGaps, 1), (lost+inGaps+float64(late))/float64(max(s.slots, 1))
}
