package lines

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/model"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file runs one ring into one spell.

// costsToken runs a ring into the spell.
func (x *spell) costsToken(lab laboratory, slot time.Duration, rng *rand.Rand) bool {
	token := lab.cluster.Timeouts.Token

	r := &replay{spell: x, lab: lab, factor: x.growth.draw(rng), heldUntil: map[trace.Path]time.Duration{}}
	r.begin = time.Second + time.Duration(rng.Int64N(int64(2*time.Second)))
	r.slot = r.grown(slot)
	r.end = r.begin + time.Duration(x.until-x.from)*r.slot
	if r.outage = x.asOutage(slot, token); r.outage != nil {
		longest := max(r.outage.length, longestGap(token)) // It does not grow into a cut.
		r.end = r.begin + min(r.grown(r.outage.length), longest)
	}

	until := r.end + 2*token
	outcome, _ := model.Run(lab.cluster, r, model.Settings{Rand: rng}, until) // A cluster that cannot be simulated loses nothing.

	return outcome.Disruptions > 0
}

// A replay is a network that has one spell.
type replay struct {
	spell  *spell
	outage *outage // If it is not nil, it stands for the hits of the spell.
	lab    laboratory
	begin  time.Duration
	end    time.Duration // By then the spell is over, and its last packet has arrived.
	factor float64       // The spell is this much longer and deeper than its hits.
	slot   time.Duration

	// heldUntil is when the last late packet of each path arrives. No packet overtakes it: a stall that lets its packets
	// out in any order can cost only half as many tokens.
	heldUntil map[trace.Path]time.Duration
}

func (r *replay) grown(d time.Duration) time.Duration { return time.Duration(float64(d) * r.factor) }

// CalmUntil implements totem.Calm, so that the ring can skip the time around the spell.
func (r *replay) CalmUntil(now time.Duration) time.Duration {
	if now >= r.end {
		return now + time.Hour
	}
	return r.begin
}

// Deliver implements totem.Network.
func (r *replay) Deliver(p totem.Packet) (time.Duration, bool) {
	path := r.lab.cluster.Path(p.From, p.To, p.Link)
	delay := max(totem.DefaultHandling, r.lab.distances[path], r.heldUntil[path]-p.At)

	if r.outage != nil {
		if p.At < r.begin || p.At >= r.end || !r.outage.paths[path] {
			return delay, true
		}
		return delay + r.end - p.At, r.outage.holds
	}

	now := r.spell.from + int((p.At-r.begin)/r.slot)
	if p.At < r.begin || now >= r.spell.until {
		return delay, true
	}

	h, found := r.spell.hitAt(path, now)
	if !found || h.State == trace.Lost {
		return delay, !found
	}

	delay = max(delay, r.lab.shortest[path]+r.grown(h.Delay))
	r.heldUntil[path] = p.At + delay
	r.end = max(r.end, p.At+delay)

	return delay, true
}

// hitAt returns what the spell did to a path in a slot. The model asks that for each packet.
func (x *spell) hitAt(path trace.Path, slot int) (hit, bool) {
	k, found := slices.BinarySearchFunc(x.hits, slot, func(h hit, slot int) int {
		nearest := min(max(slot, h.From), h.Until-1)

		return cmp.Or(h.path.Compare(path), cmp.Compare(nearest, slot))
	})
	if !found {
		return hit{}, false
	}

	return x.hits[k], true
}
