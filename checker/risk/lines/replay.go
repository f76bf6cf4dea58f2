package lines

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file runs rings into one interruption.

// A replay is a network that has one interruption. It serves one ring after another.
type replay struct {
	interruption *interruption
	downtime     *downtime // If it is not nil, it stands for the hits of the interruption.
	sim          simulator
	slot         time.Duration
	paths        []replayedPath // They are in the order of model.Cluster.PathNumber.

	// These are drawn anew for each ring.
	begin  time.Duration
	end    time.Duration // By then the interruption is over, and its last packet has arrived.
	factor float64       // The interruption is this much longer and deeper than its hits.

	// The paths of a downtime work between these times, and then stall once more. Both equal end if no stall follows.
	pauseFrom, pauseUntil time.Duration
}

// A replayedPath has what the model asks for each packet. Maps would take a fifth of a trial's time.
type replayedPath struct {
	trace.Path
	distance   time.Duration
	inDowntime bool

	// heldUntil is when the last late packet arrives. No packet overtakes it: a stall that lets its packets out in any
	// order can cost only half as many tokens.
	heldUntil time.Duration
}

func (x *interruption) replay(sim simulator, slot time.Duration) *replay {
	c := &sim.cluster

	r := &replay{interruption: x, downtime: x.asDowntime(slot, c.Timeouts.Token), sim: sim, slot: slot}
	r.paths = make([]replayedPath, len(c.Nodes)*len(c.Nodes)*len(c.Links))

	for _, path := range c.Paths() {
		inDowntime := r.downtime != nil && r.downtime.paths[path]
		r.paths[c.PathNumber(path)] = replayedPath{Path: path, distance: sim.distances[path], inDowntime: inDowntime}
	}
	return r
}

// costsToken runs a new ring into the interruption.
func (r *replay) costsToken(rng *rand.Rand) bool {
	token := r.sim.cluster.Timeouts.Token

	for k := range r.paths {
		r.paths[k].heldUntil = 0
	}

	r.factor = r.interruption.growth.draw(rng)
	r.begin = time.Second + time.Duration(rng.Int64N(int64(2*time.Second)))
	r.end = r.begin + time.Duration(r.interruption.until-r.interruption.from)*r.grown(r.slot)
	if r.downtime != nil {
		r.drawDowntime(rng)
	}

	until := r.end + 2*token
	outcome, _ := model.Run(r.sim.cluster, r, model.Settings{Rand: rng}, until) // A cluster that cannot be simulated loses nothing.

	return outcome.Disruptions > 0
}

// drawDowntime sets the times of the downtime, and of a stall that may follow it.
func (r *replay) drawDowntime(rng *rand.Rand) {
	longest := max(r.downtime.length, onset.LongestInterruption(r.sim.cluster.Timeouts.Token)) // It does not grow into a cut.
	first := min(r.grown(r.downtime.length), longest)

	var pause, second time.Duration
	if r.downtime.holds {
		pause, second = r.interruption.followers.draw(first, rng)
	}

	r.pauseFrom = r.begin + first
	r.pauseUntil = r.pauseFrom + pause
	r.end = r.pauseUntil + second
}

// restOfDowntime returns for how long the paths of the downtime will still carry nothing. It is zero while they work.
func (r *replay) restOfDowntime(now time.Duration) time.Duration {
	switch {
	case r.begin <= now && now < r.pauseFrom:
		return r.pauseFrom - now
	case r.pauseUntil <= now && now < r.end:
		return r.end - now
	}
	return 0
}

func (r *replay) grown(d time.Duration) time.Duration { return time.Duration(float64(d) * r.factor) }

// CalmUntil implements totem.Calm, so that the ring can skip the time around the interruption.
func (r *replay) CalmUntil(now time.Duration) time.Duration {
	if now >= r.end {
		return now + time.Hour
	}
	return r.begin
}

// Deliver implements totem.Network.
func (r *replay) Deliver(p totem.Packet) (time.Duration, bool) {
	c := &r.sim.cluster
	path := &r.paths[(p.From*len(c.Nodes)+p.To)*len(c.Links)+p.Link]
	delay := max(totem.DefaultHandling, path.distance, path.heldUntil-p.At)

	if r.downtime != nil {
		rest := r.restOfDowntime(p.At)
		if rest == 0 || !path.inDowntime {
			return delay, true
		}
		return delay + rest, r.downtime.holds
	}

	now := r.interruption.from + int((p.At-r.begin)/r.grown(r.slot))
	if p.At < r.begin || now >= r.interruption.until {
		return delay, true
	}

	h, found := r.interruption.hitAt(path.Path, now)
	if !found || h.State == trace.Lost {
		return delay, !found
	}

	delay = max(delay, r.sim.shortest[path.Path]+r.grown(h.Delay))
	path.heldUntil = p.At + delay
	r.end = max(r.end, path.heldUntil)

	return delay, true
}

// hitAt returns what the interruption did to a path in a slot. The model asks that for each packet.
func (x *interruption) hitAt(path trace.Path, slot int) (hit, bool) {
	k, found := slices.BinarySearchFunc(x.hits, slot, func(h hit, slot int) int {
		nearest := min(max(slot, h.From), h.Until-1)

		return cmp.Or(h.path.Compare(path), cmp.Compare(nearest, slot))
	})
	if !found {
		return hit{}, false
	}

	return x.hits[k], true
}
