package period

import (
	"math"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file counts the packets of a path, and tells its downtimes from its loss.

// way is one direction of a path.
type way struct {
	series *trace.Series // It is nil if the record lacks that direction.
	run    run           // It is zero unless the newest packets were lost.
	long   [2]int        // The last two runs of leastDowntime packets or more ended at these slots, the older one first.
	place  trace.Place
}

// A run is lost packets in a row. It may include slots without a probe.
type run struct {
	from, until, lost int
	down              bool
}

const (
	// A run of leastDowntime packets is a downtime, unless the loss of its path makes one that long with more than rareRun.
	leastDowntime = 4
	rareRun       = 1e-6

	// The third such run within oftenWithin is loss, too, if it is shorter than longestOften.
	oftenWithin  = 8 * time.Second
	longestOften = time.Second

	// No loss explains a run of longestByChance.
	longestByChance = 2 * time.Second

	// A short run before a time of longestHole without probes may be the beginning of a downtime, and does not count.
	longestHole = 5 * time.Second
)

// at returns the sample of a slot, and the end of the equal ones.
func (w *way) at(slot int) (trace.Sample, int) {
	if w.series == nil || slot >= w.series.Next() {
		return trace.Sample{}, math.MaxInt
	}

	return w.series.RunNear(slot, &w.place)
}

// readSteps counts the packets between two slots, one step at a time unless nothing changes. It returns the number of new events.
func (k *track) readSteps(from, until int) (events int) {
	width := k.clock.slots(step)
	for until-from > width {
		from += max(1, (min(k.quietUntil(), until)-from)/width) * width
		events += k.read(from)
	}

	return events + k.read(until)
}

// read counts the packets up to a slot, or as far as the record has both directions. It returns the number of new events.
func (k *track) read(until int) int {
	const waitsFor = 10 * time.Second // A direction that ends earlier has no more probes.

	limit := until
	for _, w := range k.ways {
		if w.series != nil && w.series.Next() > limit-k.clock.slots(waitsFor) {
			until = min(until, w.series.Next())
		}
	}
	if until <= k.next {
		return 0
	}

	b := block{from: k.next, until: until}
	var trips, slowest time.Duration
	for k.next < until {
		out, outUntil := k.ways[0].at(k.next)
		back, backUntil := k.ways[1].at(k.next)
		end := min(outUntil, backUntil, until)
		k.count(&b, 0, out.State, end)
		k.count(&b, 1, back.State, end)
		if trip := out.Delay + back.Delay; out.State == trace.Arrived && back.State == trace.Arrived {
			b.timed += float64(end - k.next)
			trips, slowest = trips+time.Duration(end-k.next)*trip, max(slowest, trip)
		}
		k.next = end
	}
	if b.timed > 0 {
		b.typical, b.high = b.timed*levelOf(trips/time.Duration(b.timed)), b.timed*levelOf(slowest)
	}

	if len(k.blocks) > 0 || b.arrived() > 0 || k.downtime.Condition == Down {
		k.append(b)
		k.clumps.add(int(b.events()))
	}

	return int(b.events())
}

// count adds the equal samples of a direction from the next slot to just before another one.
func (k *track) count(b *block, direction int, state trace.State, end int) {
	r := &k.ways[direction].run
	switch state {
	case trace.Arrived:
		b.sent[direction] += float64(end - k.next)
		if r.lost > 0 {
			k.endRun(b, direction)
		}
	case trace.Lost:
		if r.lost == 0 {
			r.from = k.next
		}
		r.until, r.lost = end, r.lost+end-k.next
		k.followDowntime(direction, end-k.next)
	case trace.Unknown:
		if !r.down && end-r.until > k.clock.slots(longestHole) {
			*r = run{}
		}
	}
}

// followDowntime adds the newest lost packets of a direction to the downtime of the path, if its run is one.
func (k *track) followDowntime(direction, newest int) {
	r := &k.ways[direction].run
	if !r.down {
		if r.down = k.isDowntime(&k.ways[direction]); !r.down {
			return
		}
		newest = r.lost
	}

	o, from := &k.downtime, k.clock.timeOf(r.from)
	if o.Condition != Down || from.Before(o.From) {
		o.Condition, o.From, o.Since = Down, from, from
	}
	o.To, k.changed = instants.Later(o.To, k.clock.timeOf(r.until)), true

	packets := [2]*Packets{&o.Out, &o.Back}[direction]
	packets.Lost, packets.Sent = packets.Lost+uint64(newest), packets.Sent+uint64(newest)
}

// isDowntime reports whether the present run of a direction is longer than the loss of its path explains.
func (k *track) isDowntime(w *way) bool {
	const leastRate = 0.009 // Even a sound path may have just begun to lose packets.

	switch length := w.run.until - w.run.from; {
	case w.run.lost < leastDowntime:
		return false
	case length >= k.clock.slots(longestByChance):
		return true
	case length < k.clock.slots(longestOften) && w.long[0] > 0 && w.run.from-w.long[0] < k.clock.slots(oftenWithin):
		return false
	}

	all := k.earlier
	all.add(&k.sum, 1)

	return math.Pow(max(all.rate(), leastRate), float64(w.run.lost-1)) < rareRun
}

// endRun counts the run of a direction as loss, or ends its downtime.
func (k *track) endRun(b *block, direction int) {
	w := &k.ways[direction]
	r := w.run
	if w.run, k.changed = (run{}), true; r.lost >= leastDowntime {
		w.long = [2]int{w.long[1], r.until}
	}

	switch {
	case !r.down:
		b.sent[direction] += float64(r.lost)
		b.lost[direction] += float64(r.lost)
		b.runs[direction]++
		k.LastLost = instants.Later(k.LastLost, k.clock.timeOf(r.until))
	case !k.ways[1-direction].run.down:
		k.Downtimes, k.downtime = k.withNewest(k.Downtimes, k.downtime), Period{}
	}
}

// quietUntil returns the slot up to which the path has only packets that arrive as the last ones did, or none at all.
func (k *track) quietUntil() int {
	until := math.MaxInt
	for n := range k.ways {
		v, end := k.ways[n].at(k.next - k.clock.slots(step))
		if v.State == trace.Lost && !k.ways[n].run.down {
			return k.next
		}
		until = min(until, end)
	}
	if len(k.blocks) > 1 { // A change may be about to show.
		until = min(until, k.next+max(k.next-k.blocks[len(k.blocks)-1].from, 8)/8)
	}

	return until
}
