package model

import (
	"cmp"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Recorded is a totem.Network that replays a trace: a packet is delivered, delayed or lost like the probes in its slot. Where the trace has no data packets arrive,
// with the last known delay of the path. Several rings can share a Recorded, but not concurrently.
type Recorded struct {
	Trace   *trace.Trace
	Begin   time.Duration // time of the trace at ring time 0
	Excused []bool        // by the node's number: losses on the paths of this node are ignored
	Packets uint64        // delivered or lost so far

	cluster Cluster
	paths   []cursor // by Cluster.PathNumber
}

// cursor caches the last sample of a path, because most packets are in the same slot as the one before.
type cursor struct {
	series      *trace.Series
	place       trace.Place
	from, until int // slots in which sample holds
	sample      trace.Sample
	usual       time.Duration // delay of the last packet that arrived
	dead        bool          // knet's packets are lost regardless of the trace
}

// unmeasured is the assumed delay of a path without any data.
const unmeasured = time.Millisecond

// NewRecorded returns a network that replays a trace for a cluster.
func NewRecorded(c Cluster, t *trace.Trace) *Recorded {
	r := &Recorded{Trace: t, cluster: c, paths: make([]cursor, len(c.Nodes)*len(c.Nodes)*len(c.Links)), Excused: make([]bool, len(c.Nodes))}
	for i := range r.paths {
		r.paths[i].usual = unmeasured
	}
	return r
}

func (r *Recorded) path(p totem.Packet) *cursor {
	return &r.paths[(p.From*len(r.cluster.Nodes)+p.To)*len(r.cluster.Links)+p.Link]
}

// Deliver implements totem.Network.
func (r *Recorded) Deliver(p totem.Packet) (time.Duration, bool) {
	r.Packets++
	c := r.path(p)
	if c.dead {
		return 0, false
	}
	switch v := c.sampleAt(r, p, r.Trace.SlotOf(r.Begin+p.At)); {
	case v.State == trace.Arrived:
		c.usual = cmp.Or(v.Delay, unmeasured)
		return v.Delay, true
	case v.State == trace.Lost && !r.Excused[p.From] && !r.Excused[p.To]:
		return 0, false
	}
	return c.usual, true
}

// Expected returns the delay of a packet that arrives.
func (r *Recorded) Expected(p totem.Packet) time.Duration { return r.path(p).usual }

// sampleAt returns the sample of a slot. If the series does not have it yet, it is looked up again next time.
func (c *cursor) sampleAt(r *Recorded, p totem.Packet, slot int) trace.Sample {
	if slot >= c.from && slot < c.until {
		return c.sample
	}
	if c.series == nil {
		if c.series = r.Trace.Paths[r.cluster.Path(p.From, p.To, p.Link)]; c.series == nil {
			return trace.Sample{}
		}
	}
	v, until := c.series.RunNear(slot, &c.place)
	if slot >= c.series.First() && slot < c.series.Next() {
		c.from, c.until, c.sample = slot, until, v
	}
	return v
}

// Kill sets the paths on which knet's packets are lost.
func (r *Recorded) Kill(paths []trace.Path) {
	for i := range r.paths {
		r.paths[i].dead = false
	}
	for _, p := range paths {
		if i := r.cluster.PathNumber(p); i >= 0 {
			r.paths[i].dead = true
		}
	}
}

// Calms are the times in which every packet of a trace arrives and no path changes its delay, in the order of their slots.
type Calms []trace.Stretch

// CalmsOf returns the calm times of a trace that does not grow.
func CalmsOf(t *trace.Trace) (calms Calms) {
	// Slots without data have the delay of the last packet, which must not be one that a ring has asked for ahead of time.
	beforeUnknown := t.SlotOf(10 * time.Second)

	first, next := t.Span()
	changes := make([]bool, next-first+1)
	flaws := make([]int, next-first+1) // Each slot has the number of those that begin in it, less those that end.
	for _, s := range t.Paths {
		for v := range s.Between(first, next) {
			if v.State == trace.Unknown {
				v.From = max(v.From-beforeUnknown, first)
			}
			changes[v.From-first], changes[v.Until-first] = true, true
			if v.State != trace.Arrived {
				flaws[v.From-first]++
				flaws[v.Until-first]--
			}
		}
	}

	from, open := first, flaws[0]
	for slot := first + 1; slot <= next; slot++ {
		if changes[slot-first] {
			if open == 0 {
				calms = append(calms, trace.Stretch{From: from, Until: slot})
			}
			from, open = slot, open+flaws[slot-first]
		}
	}
	return calms
}

// Skipping returns the network for one ring, which may skip the calm times of the trace.
func (r *Recorded) Skipping(calms Calms) totem.Network { return &skipping{r, calms} }

// skipping is a Recorded that implements totem.Calm.
type skipping struct {
	*Recorded
	ahead Calms
}

// CalmUntil implements totem.Calm.
func (s *skipping) CalmUntil(now time.Duration) time.Duration {
	for len(s.ahead) > 0 && s.Trace.At(s.ahead[0].Until) <= s.Begin+now {
		s.ahead = s.ahead[1:]
	}
	if len(s.ahead) == 0 || s.Trace.At(s.ahead[0].From) > s.Begin+now {
		return now
	}
	return s.Trace.At(s.ahead[0].Until) - s.Begin - 1
}
