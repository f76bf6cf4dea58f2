package facts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// This file finds the latency that a path has without congestion. After a change to a longer route that latency must rise, or the
// path would count as congested forever.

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

	// A route changes in one step. A wait that has built up must be steady for as long as that took, up to maxSteady.
	maxSteady = time.Hour
)

// followDistance accepts the round trip of a longer route as the usual one.
func (p *Path) followDistance(f *Facts) {
	m := &p.State.Distance
	if s := &p.Obs.Summary; s.RTT.Min > 0 {
		m.Shortest, m.Rerouted = p.shortestTrip(), min(m.Rerouted, s.RTT.Latest)
	}

	if !p.Queue.Full() && p.ExtraDelay(f) < FullQueueWait(f)/2 {
		m.raisedAt = time.Time{}
	} else if m.raisedAt.IsZero() {
		m.raisedAt = f.Now
	}

	if !p.mayBeDistance(f) {
		m.steadySince = time.Time{}
		return
	}

	grown := growsBy*(p.Minute.RTT.Min-m.steadyFrom) >= p.Queue.Wait.Duration()
	if grown {
		m.grownAt = f.Now
	}
	if m.steadySince.IsZero() || grown {
		m.steadySince, m.steadyFrom = f.Now, p.Minute.RTT.Min
	}

	builtUp := instants.Later(m.grownAt, p.State.queue.filled).Sub(m.raisedAt)
	if f.Ago(m.steadySince) >= min(max(reroutedAfter, builtUp), maxSteady) {
		m.Rerouted, m.reroutedAt = p.Minute.RTT.Min, f.Now
	}
}

// mayBeDistance reports whether the added latency of a path could be a longer route. Real congestion varies, drops packets, or is
// explained by a port or a task. Latency as high as the token retransmit timeout is never accepted as normal.
func (p *Path) mayBeDistance(f *Facts) bool {
	ofTraffic := p.Queue.AtPort() || p.Queue.Task != "" || p.Loss.Shows()
	tooFar := f.Clustered && p.Queue.Wait.Duration() >= f.Timers.TokenRetransmit
	if !p.Queue.Full() || ofTraffic || tooFar || p.Minute == nil {
		return false
	}

	explained := func(q mesh.Queue) bool { return q.Link == p.Obs.Link && (q.Own || q.Task != "") }
	byPeer := func(v *checker.PeerView) bool {
		return v.Node == p.Obs.Node && slices.ContainsFunc(v.Queues, explained)
	}

	trips := p.Minute.RTT
	return steadyWithin*(trips.P90-trips.Min) < p.Queue.Wait.Duration() && !slices.ContainsFunc(f.Views, byPeer)
}

// ExtraDelay returns how much longer than the shortest one the newest round trip took, or 0 if that is not recent.
func (p *Path) ExtraDelay(f *Facts) time.Duration {
	s := &p.Obs.Summary
	if !f.Within(s.LastReply, EvidenceFor) {
		return 0
	}
	return s.RTT.Latest - max(p.shortestTrip(), p.State.Distance.Rerouted)
}

// shortestTrip returns the shortest round trip of the path, including the time before a restart.
func (p *Path) shortestTrip() time.Duration {
	s := &p.Obs.Summary

	least := min(s.RTT.Min, cmp.Or(p.State.Distance.Shortest, s.RTT.Min))
	if hour := SummaryWindow(s, time.Hour); hour != nil && hour.RTT.Count > 0 {
		least = min(least, hour.RTT.Min)
	}
	return least
}

// AddedDistance returns by how much the paths of an incident have become longer since it began. It is 0 unless their wait counts
// as distance.
func AddedDistance(f *Facts, i *checker.Incident) (longest time.Duration) {
	for _, p := range f.Paths {
		m := &p.State.Distance
		longer := m.Rerouted - m.Shortest

		if m.reroutedAt.After(i.Began()) && longer >= FullQueueWait(f)/2 && i.Place.Concerns(f.Edge(p)) {
			longest = max(longest, longer)
		}
	}
	return longest
}
