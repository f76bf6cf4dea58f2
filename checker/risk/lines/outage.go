package lines

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Each path is probed at other moments, so the record shifts a common gap or stall by up to a slot from path to path. That
// makes it cost several times more or fewer tokens in the model. This file finds the one downtime behind such hits.

// A downtime is a time in which some paths all carried nothing.
type downtime struct {
	paths  map[trace.Path]bool
	length time.Duration
	holds  bool // Its packets are not lost, but arrive when it ends.
}

// asDowntime returns the downtime that explains an interruption, or nil. Its length is the mean of what the hits show.
func (x *interruption) asDowntime(slot, token time.Duration) *downtime {
	hits := x.hits

	o := &downtime{paths: map[trace.Path]bool{}, holds: x.losesNothing()}
	if o.holds { // The record blurs the slight delays at the end of a stall.
		hits = slices.DeleteFunc(slices.Clone(hits), func(h hit) bool { return !h.grave(token) })
	}
	if len(hits) == 0 {
		return nil
	}

	begin := slices.MinFunc(hits, hit.compare).From

	var first hit // of the present path
	var lengths []time.Duration

	for k, h := range hits {
		joins := k > 0 && h.From == hits[k-1].Until
		if !o.paths[h.path] {
			o.paths[h.path], first = true, h
			joins = h.From <= begin+1
		}
		if !joins || h.State != hits[0].State {
			return nil
		}

		lengths = append(lengths, h.lengthsOfDowntime(first.From, slot)...)
	}

	for _, length := range lengths {
		o.length += length / time.Duration(len(lengths))
	}
	for _, length := range lengths {
		if (length - o.length).Abs() > 3*slot/2 { // The record rounds delays, too.
			return nil
		}
	}
	return o
}

// losesNothing reports whether an interruption only delays packets.
func (x *interruption) losesNothing() bool {
	return !slices.ContainsFunc(x.hits, func(h hit) bool { return h.State == trace.Lost })
}

// lengthsOfDowntime returns how long a downtime since a slot was, according to a run of lost packets or to each late one.
// On average, it began half a slot before its first packet.
func (h hit) lengthsOfDowntime(from int, slot time.Duration) (all []time.Duration) {
	if h.State == trace.Lost {
		return []time.Duration{time.Duration(h.Until-from) * slot}
	}

	for at := h.From; at < h.Until; at++ {
		all = append(all, slot/2+time.Duration(at-from)*slot+h.Delay)
	}
	return all
}
