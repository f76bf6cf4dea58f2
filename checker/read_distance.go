package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// This file finds the round trip that a path has without a queue.

// distanceState follows the length of a path. The agent stores the exported fields, because a queue may be full at its start.
type distanceState struct {
	Shortest time.Duration `json:",omitzero"` // The shortest round trip so far, or 0.
	Rerouted time.Duration `json:",omitzero"` // That of a longer route, or 0.

	reroutedAt  time.Time     // When the longer route was accepted.
	steadySince time.Time     // Since when a supposed queue has neither varied nor dropped packets.
	steadyFrom  time.Duration // The shortest round trip of the minute before that.

	raisedAt time.Time // Since when the path has had half the wait of a full queue, or zero.
	grownAt  time.Time // When the wait of the full queue last grew.
}

const (
	// A wait is the distance of another route if it has varied by less than a steadyWithin-th for reroutedAfter, and
	// has grown by less than a growsBy-th.
	reroutedAfter = 2 * time.Minute
	steadyWithin  = 10
	growsBy       = 50

	// A route changes in one step. A wait that has built up must be steady for as long as that took, up to mostSteady.
	mostSteady = time.Hour
)

// followDistance accepts the round trip of a longer route as the usual one.
func (p *path) followDistance(f *facts) {
	m := &p.state.Distance
	if s := &p.obs.Summary; s.RTT.Min > 0 {
		m.Shortest, m.Rerouted = p.shortestTrip(), min(m.Rerouted, s.RTT.Latest)
	}

	if !p.queue.Full() && p.extraDelay(f) < fullFrom(f)/2 {
		m.raisedAt = time.Time{}
	} else if m.raisedAt.IsZero() {
		m.raisedAt = f.now
	}

	if !p.mayBeDistance(f) {
		m.steadySince = time.Time{}
		return
	}

	grown := growsBy*(p.minute.RTT.Min-m.steadyFrom) >= p.queue.Wait.Duration()
	if grown {
		m.grownAt = f.now
	}
	if m.steadySince.IsZero() || grown {
		m.steadySince, m.steadyFrom = f.now, p.minute.RTT.Min
	}

	builtUp := instants.Later(m.grownAt, p.state.queue.filled).Sub(m.raisedAt)
	if f.ago(m.steadySince) >= min(max(reroutedAfter, builtUp), mostSteady) {
		m.Rerouted, m.reroutedAt = p.minute.RTT.Min, f.now
	}
}

// mayBeDistance reports whether nothing but its delay speaks for the queue of a path. Traffic makes a queue vary or drop
// packets. A wait as long as the retransmit timer of the token is always a queue.
func (p *path) mayBeDistance(f *facts) bool {
	ofTraffic := p.queue.AtPort() || p.queue.Task != "" || p.loss != lossNone
	tooFar := f.clustered && p.queue.Wait.Duration() >= f.timers.TokenRetransmit
	if !p.queue.Full() || ofTraffic || tooFar || p.minute == nil {
		return false
	}

	explained := func(q mesh.Queue) bool { return q.Link == p.obs.Link && (q.Own || q.Task != "") }
	byPeer := func(v *PeerView) bool { return v.Node == p.obs.Node && slices.ContainsFunc(v.Queues, explained) }

	trips := p.minute.RTT
	return steadyWithin*(trips.P90-trips.Min) < p.queue.Wait.Duration() && !slices.ContainsFunc(f.views, byPeer)
}

// extraDelay returns how much longer than the shortest one the newest round trip took, or 0 if that is not recent.
func (p *path) extraDelay(f *facts) time.Duration {
	s := &p.obs.Summary
	if !f.within(s.LastReply, recent) {
		return 0
	}
	return s.RTT.Latest - max(p.shortestTrip(), p.state.Distance.Rerouted)
}

// shortestTrip returns the shortest round trip of the path, including the time before a restart.
func (p *path) shortestTrip() time.Duration {
	s := &p.obs.Summary

	least := min(s.RTT.Min, cmp.Or(p.state.Distance.Shortest, s.RTT.Min))
	if hour := window(s, time.Hour); hour != nil && hour.RTT.Count > 0 {
		least = min(least, hour.RTT.Min)
	}
	return least
}

// detour returns by how much the paths of an incident have become longer since it began. It is 0 unless their wait counts
// as distance.
func detour(f *facts, i *Incident) (longest time.Duration) {
	for _, p := range f.paths {
		m := &p.state.Distance
		longer := m.Rerouted - m.Shortest

		if m.reroutedAt.After(i.Began()) && longer >= fullFrom(f)/2 && i.Place.Concerns(f.edge(p)) {
			longest = max(longest, longer)
		}
	}
	return longest
}
