package model

import (
	"math"
	"math/rand/v2"
	"slices"
	"sort"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// Replay is a Sample as the network of one ring.
type Replay struct {
	// Stress is the factor on the loss of single packets. It is 1 at first.
	Stress float32

	// Packets counts those that were delivered or lost.
	Packets uint64

	slot         time.Duration
	begin        time.Duration
	nodes, links int
	paths        []replayed // by Cluster.PathNumber
	rand         *rand.Rand
	noisy        bool // Any packet may be lost.

	// The ring asks CalmUntil before each ping, so its search of all paths is kept for as long as it holds.
	known struct {
		from, until time.Duration
		calm        bool
	}
}

// replayed is the place of a path in its stretches.
type replayed struct {
	*SampledPath
	stretch
	index       int
	from, until time.Duration // The stretch holds between these times of the ring.
}

// Network returns the sample for a ring of a cluster. It begins at some time after the end of the record, as it repeats.
func (s *Sample) Network(c Cluster, begin time.Duration, rng *rand.Rand) *Replay {
	r := &Replay{Stress: 1, slot: s.slot, begin: begin, nodes: len(c.Nodes), links: len(c.Links), rand: rng}
	r.paths = slices.Repeat([]replayed{{delay: totem.DefaultHandling, until: math.MaxInt64}}, r.nodes*r.nodes*r.links)
	for _, p := range c.Paths() {
		if sampled := s.paths[p]; sampled != nil {
			r.paths[c.PathNumber(p)], r.noisy = replayed{SampledPath: sampled}, r.noisy || sampled.Loss > 0
		}
	}

	return r
}

// Deliver implements totem.Network.
func (r *Replay) Deliver(p totem.Packet) (time.Duration, bool) {
	r.Packets++

	path := &r.paths[(p.From*r.nodes+p.To)*r.links+p.Link]
	if p.At < path.from || p.At >= path.until {
		r.seek(path, p.At)
	}

	return path.delay, path.loss == 0 || path.loss < 1 && r.rand.Float32() >= r.Stress*path.loss
}

// seek moves a path to the stretch of a time. That is mostly the next one.
func (r *Replay) seek(p *replayed, at time.Duration) {
	round := time.Duration(p.slots) * r.slot
	within := (r.begin + at) % round
	slot := int32(within / r.slot)

	if p.index++; p.index >= len(p.stretches) || p.stretches[p.index-1].until > slot || p.stretches[p.index].until <= slot {
		p.index = sort.Search(len(p.stretches), func(k int) bool { return p.stretches[k].until > slot })
	}

	p.stretch, p.from = p.stretches[p.index], at-within
	p.until = p.from + time.Duration(p.stretch.until)*r.slot
	if p.index > 0 {
		p.from += time.Duration(p.stretches[p.index-1].until) * r.slot
	}
}

// CalmUntil implements totem.Calm.
func (r *Replay) CalmUntil(now time.Duration) time.Duration {
	if r.noisy {
		return now
	}

	if now < r.known.from || now >= r.known.until {
		r.known.from = now
		r.known.until, r.known.calm = r.stateAt(now)
	}
	if !r.known.calm {
		return now
	}

	return min(now+time.Hour, r.known.until-1)
}

// stateAt reports whether no path loses packets at a time, and until when that answer holds.
func (r *Replay) stateAt(now time.Duration) (until time.Duration, calm bool) {
	until = math.MaxInt64
	for k := range r.paths {
		p := &r.paths[k]
		if now < p.from || now >= p.until {
			r.seek(p, now)
		}
		if p.loss > 0 {
			return p.until, false
		}
		until = min(until, p.until)
	}

	return until, true
}
