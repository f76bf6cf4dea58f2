package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Queue is congestion: a queue in which Corosync's packets wait.
type Queue struct {
	// Wait is how much longer than usual a round trip takes now. It is zero once the queue is empty.
	Wait format.Seconds `json:"wait"`

	// Longest is the longest Wait of an incident.
	Longest format.Seconds `json:"longest,omitempty"`

	// InUse says that the token passes through the queue. On a backup link only knet's heartbeats do.
	InUse bool `json:"in_use,omitempty"`

	// Node is the node whose own port has the queue. It is zero if no agent has seen that, as for a queue on a line.
	Node model.NodeRef `json:"node,omitzero"`

	// Port is the name of that port, if it is known.
	Port string `json:"port,omitempty"`

	// Task loads the network at one end of the paths, such as "migration of guest 104 on pve1". It need not be the cause.
	Task string `json:"task,omitempty"`

	// TaskFor is how long Task has run.
	TaskFor format.Seconds `json:"task_for,omitempty"`

	// Traffic is what jobs have sent into it while it was full, if that was measured.
	Traffic Traffic `json:"traffic,omitzero"`

	// HadLoad says that the queue of an incident has been at a port, or has had a Task.
	HadLoad bool `json:"had_load,omitempty"`

	// Jitters says that the wait differs much from one packet to the next.
	Jitters bool `json:"jitters,omitempty"`
}

// Traffic is the rate at which jobs have sent into a full queue, and so the most that its line or port carries for them.
type Traffic struct {
	Load proxmox.Load `json:"load"`
	Node uint32       `json:"node"` // In an incident, all nodes at its site count.
	Rate float64      `json:"rate"` // in KiB/s

	samples int
}

// With returns the mean after one more measurement, which may be zero. Another kind of job begins a new mean.
func (t Traffic) With(newest Traffic) Traffic {
	switch {
	case newest.Rate == 0:
		return t
	case newest.Load != t.Load:
		t = Traffic{}
	}

	newest.samples = t.samples + 1
	newest.Rate = t.Rate + (newest.Rate-t.Rate)/float64(newest.samples)

	return newest
}

// Loaded reports whether there is a sign that traffic fills the queue. Without one, only the wait is known.
func (q Queue) Loaded() bool { return q.HadLoad || q.AtPort() || q.Task != "" }

// OnlyJitters reports whether the wait is jitter, and shows no sign of a load.
func (q Queue) OnlyJitters() bool { return q.Jitters && !q.Loaded() }

// Full reports whether packets wait in the queue now.
func (q Queue) Full() bool { return q.Wait > 0 }

// AtPort reports whether the queue is that of a node's own port.
func (q Queue) AtPort() bool { return q.Node.ID != 0 }

// lossOutlastsJitter reports whether the latency of an incident was only jitter, and persistent packet loss remains after it. The
// drops of a congested queue would have ended with the congestion.
func (i *Incident) lossOutlastsJitter(line *PersistentFault) bool {
	return i.Cause.IsLossOrDelay() && !i.Silent && i.Queue.OnlyJitters() && !i.Queue.Full() && line.Loss.Lost > 0
}

// atOnePort reports whether the incident is the queue of a single node's port. That node has measured it, so the place is certain.
func (i *Incident) atOnePort() bool {
	return i.Cause == Delay && i.Queue.AtPort() && !i.Place.Inside
}

// drainedBefore reports whether the congested port of the incident has drained, and a fault lies elsewhere. Any two nodes share a
// path, so a backup job that moves on to the next node would otherwise keep the incident open.
func (i *Incident) drainedBefore(f fault) bool {
	if drained := i.atOnePort() && !i.Queue.Full(); !drained {
		return false
	}

	samePlace := f.whole && f.place.Key() == i.Place.Key()

	// The drops of the port stay in the figures for a while, and leave one path after the other.
	itsDrops := i.Place.crossesAll(pathsOn(AllLinks, f.paths)) && !slices.ContainsFunc(f.paths, (*badPath).delayed)

	return f.kind == impaired && !samePlace && !itsDrops
}

// weighQueue changes the cause from congestion to packet loss if a path keeps losing packets after the queue has drained, and after
// its drops have left the statistics. The incident would otherwise blame the congestion for minutes.
func (i *Incident) weighQueue(now time.Time, x Symptom, b *badPath) {
	if x.Cause == Delay {
		i.delayedAt = now
	}

	// A late answer or a dropped probe stays in the figures of its path for that long.
	const showsFor = 13 * time.Second

	ofQueue := i.Cause == Delay && i.Queue.Longest > 0 && !i.delayedAt.IsZero()
	keepsLosing := x.Cause == Loss && policy.RoundTrips(x.Loss) >= policy.LossInTenSeconds && b.warned.Sub(b.steady) >= badFor

	if ofQueue && keepsLosing && now.Sub(i.delayedAt) >= showsFor {
		i.Evidence = map[Cause]format.Seconds{Loss: format.Seconds(time.Second)}
	}
}
