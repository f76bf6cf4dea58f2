package writes

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file takes the last seconds of a link from the record, and repeats them as a network for the model.

const (
	// Window is how much of the record counts. Loss that fills half of it is taken to go on.
	Window = 20 * time.Second
	blocks = 10

	// A run of gapRun lost probes is a gap, which takes every packet. Shorter runs show how likely each packet is lost.
	gapRun = 4

	// A link needs no model while no path is troubled for more than leastTrouble of the time. Beside the worst path, one
	// with less than a share soundBelow of its trouble is sound.
	leastTrouble = 0.01
	soundBelow   = 0.25

	// A packet is late if it takes more than 1/lateShare of the token timeout.
	lateShare = 8
)

// A sample is the last Window of one link.
type sample struct {
	cluster model.Cluster // It has only that link.
	slot    time.Duration
	slots   int
	paths   []samplePath // by Cluster.PathNumber

	// delays has the paths of one slot side by side, because the model asks for them in that order. It is negative in a gap.
	delays []time.Duration

	// height has the loss of each block, as a multiple of the mean.
	height [blocks]float64

	// trouble is the sum of that of the paths, and worst the greatest.
	trouble, worst float64
}

type samplePath struct {
	loss    float64 // outside the gaps
	trouble float64 // the share of the packets that were lost or late
}

// sampleOf returns the end of a record. It leaves out outages, which are no property of a line, and what is unknown.
func sampleOf(c model.Cluster, link int, t *trace.Trace) *sample {
	c = alone(c, link)
	_, end := t.Span()
	s := &sample{cluster: c, slot: t.Slot, slots: max(t.SlotOf(Window), blocks), paths: make([]samplePath, len(c.Nodes)*len(c.Nodes))}

	s.delays = slices.Repeat([]time.Duration{totem.DefaultHandling}, s.slots*len(s.paths))

	var lost, sent [blocks]float64
	for _, path := range c.Paths() {
		if series := t.Paths[path]; series != nil {
			number := c.PathNumber(path)
			p := s.read(series, number, min(end, max(series.Next(), end-s.slots/2)), &lost, &sent)
			s.paths[number] = p
			s.trouble, s.worst = s.trouble+p.trouble, max(s.worst, p.trouble)
		}
	}

	var mean float64
	for b := range blocks {
		s.height[b] = lost[b] / max(sent[b], 1)
		mean += s.height[b] / blocks
	}

	median := slices.Sorted(slices.Values(s.height[:]))[blocks/2]
	for b := range blocks {
		s.height[b] = max(s.height[b], median) / cmp.Or(mean, 1)
	}

	return s
}

// A silence is a run of slots in which nothing arrived. An agent that is short of CPU sends no probe in some of them.
type silence struct {
	from, until int // of the lost probes
	lost        int
	bounded     bool // Probes arrived before and after it.
}

// silences returns those with lost probes from slot first to just before slot end.
func silences(series *trace.Series, first, end int) (all []silence) {
	var open silence
	for v := range series.Between(first, end) {
		switch {
		case v.State == trace.Lost && open.lost == 0:
			open.from, open.until, open.lost = v.From, v.Until, v.Len()
		case v.State == trace.Lost:
			open.until, open.lost = v.Until, open.lost+v.Len()
		case v.State == trace.Arrived:
			if open.lost > 0 {
				all = append(all, open)
			}
			open = silence{bounded: true}
		}
	}

	if open.bounded = false; open.lost > 0 {
		all = append(all, open)
	}

	return all
}

// read returns the path with a number up to a slot. It notes its delays, and adds its packets to the blocks. Only the time
// since its last outage counts: a path that is down is no bad path, and one that has returned may have been repaired.
func (s *sample) read(series *trace.Series, number, end int, lost, sent *[blocks]float64) (p samplePath) {
	first, token := end-s.slots, s.cluster.Timeouts.Token
	cell := func(slot int) *time.Duration { return &s.delays[(slot-first)*len(s.paths)+number] }
	block := func(slot int) int { return (slot - first) * blocks / s.slots }

	since, recent := first, silences(series, first, end)
	for k, x := range slices.Backward(recent) {
		if x.lost >= gapRun && time.Duration(x.until-x.from)*s.slot > token {
			since, recent = x.until, recent[k+1:]
			break
		}
	}

	var single, counted, troubled float64
	delay := totem.DefaultHandling
	for v := range series.Between(since, end) {
		arrived := v.State == trace.Arrived
		if arrived && v.Delay <= token {
			delay = v.Delay
		}

		for slot := v.From; slot < v.Until; slot++ {
			if *cell(slot) = delay; !arrived {
				continue
			}
			if sent[block(slot)], counted = sent[block(slot)]+1, counted+1; delay > token/lateShare {
				troubled++
			}
		}
	}

	for _, x := range recent {
		switch n, b := float64(x.lost), block(x.from); {
		case !x.bounded: // It may be a part of an outage.
		case x.lost >= gapRun:
			for slot := x.from; slot < x.until; slot++ {
				*cell(slot) = -1
			}
			troubled += n
		default:
			lost[b], sent[b] = lost[b]+n, sent[b]+n
			single, counted, troubled = single+n, counted+n, troubled+n
		}
	}

	p.loss, p.trouble = single/max(counted, float64(s.slots)/2), troubled/float64(s.slots)

	return p
}

// network repeats the sample.
func (s *sample) network(rng *rand.Rand) totem.Network {
	return totem.NetworkFunc(func(packet totem.Packet) (time.Duration, bool) {
		number, slot := packet.From*len(s.cluster.Nodes)+packet.To, int(packet.At/s.slot)%s.slots
		delay, loss := s.delays[slot*len(s.paths)+number], s.paths[number].loss
		lost := delay < 0 || loss > 0 && rng.Float64() < loss*s.height[slot*blocks/s.slots]

		return delay, !lost
	})
}

// isBad reports whether a path has a good part of the trouble of the worst one.
func (s *sample) isBad(p samplePath) bool { return p.trouble >= soundBelow*s.worst }

// loss returns the mean loss of the bad paths.
func (s *sample) loss() float64 {
	var sum, bad float64
	for _, p := range s.paths {
		if s.isBad(p) {
			sum, bad = sum+p.loss, bad+1
		}
	}

	return sum / max(bad, 1)
}

// answer runs the model. The link is too bad from a pause of border on.
func (s *sample) answer(border time.Duration) Link {
	answer := Link{Number: s.cluster.Links[0].Number}
	if s.worst < leastTrouble {
		return answer
	}

	if answer.Pause = pause(s.cluster, s.loss(), s.network); answer.Pause < border {
		return answer
	}

	for _, path := range s.cluster.Paths() {
		if s.isBad(s.paths[s.cluster.PathNumber(path)]) {
			answer.TooBad = withPair(answer.TooBad, path)
		}
	}

	return answer
}

// withPair adds a path from its lower node, unless it is there.
func withPair(pairs []trace.Path, p trace.Path) []trace.Path {
	if p.From, p.To = min(p.From, p.To), max(p.From, p.To); slices.Contains(pairs, p) {
		return pairs
	}

	return append(pairs, p)
}

// Recorded returns the answer for a link at the end of a record.
func Recorded(c model.Cluster, link int, t *trace.Trace) Link {
	return sampleOf(c, link, t).answer(Border)
}
