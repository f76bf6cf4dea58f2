package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file finds standing queues: paths on which every packet is late. Jitter and stalls let some pass in time.

// queueState is the history of the queue on one path.
type queueState struct {
	full     bool
	since    time.Time // Since when every packet has been late, or, in a full queue, none has.
	received uint64    // The number of answers then.
	filled   time.Time // When it became full.
	fault    bool      // It has become a fault, and stays one until it is empty.

	wait     time.Duration // Both are smoothed.
	portWait time.Duration
	at       time.Time // When they were updated.
}

const (
	// A queue is full from a share of the token timeout, but not below leastFull. It ends below half of that.
	leastFull = 100 * time.Millisecond

	// Packets must be late for fillsIn, with fillAnswers answers, and then in time for drainsIn.
	fillsIn     = 500 * time.Millisecond
	fillAnswers = 4
	drainsIn    = time.Second

	// A queue that is back within pausesFor has only paused.
	pausesFor = time.Minute

	// A late answer is in the figures of ten seconds for at most showsFor.
	showsFor = 12 * time.Second

	// waitOver is the time over which a wait is smoothed.
	waitOver = time.Second
)

// fullFrom returns the wait from which a queue is full.
func fullFrom(f *facts) time.Duration { return max(leastFull, f.share(policy.FullQueue)) }

// readQueue finds out whether packets wait on the path, and where.
func (p *path) readQueue(f *facts) {
	s, m := &p.obs.Summary, &p.state.queue
	wait := max(p.extraDelay(f), s.PortWait)

	p.followOverflow(f, wait)
	p.state.wander.follow(f, wait)

	limit := p.fullFrom(f, wait)
	if m.full {
		limit /= 2
	}

	late := wait >= limit
	if late {
		m.smooth(f.now, wait, s.PortWait)
	}

	if late == m.full {
		m.since = time.Time{}
	} else if m.since.IsZero() {
		m.since, m.received = f.now, s.Total.Received
	}

	confirmed := s.PortWait >= limit || s.Total.Received >= m.received+fillAnswers
	portDrops := s.PortWait >= limit && p.state.overflow.droppedAt.Equal(f.now) // It has been busy for long enough.

	switch lasted := f.ago(m.since); {
	case !m.full && (lasted >= fillsIn && confirmed || portDrops):
		m.full, m.since, m.filled = true, time.Time{}, f.now
	case m.full && lasted >= p.drainsAfter(f), !m.full && !late:
		*m = queueState{}
	}

	if m.full {
		p.queue = p.describeQueue(f)
		p.state.fullAt, p.state.passingAt = f.now, time.Time{}

		if !m.fault && (p.fullBeforeStart(f) || p.fullBeforeCut(f) || !p.mayPass(f)) {
			m.fault = true
			p.noteRefill(f)
		}
		if m.fault {
			p.state.FaultyAt = f.now
		} else {
			p.state.passingAt = f.now
		}
	}
	if p.longOut && p.state.FaultyAt.After(p.since) {
		p.state.cutWhileFullAt = f.now
	}
	p.followDistance(f)
}

// noteRefill notes whether a queue that has just become a fault has only paused.
func (p *path) noteRefill(f *facts) {
	if last := p.state.FaultyAt; last.After(f.started) && f.within(last, pausesFor) {
		p.state.refilledAt = f.now
	}
}

// fullBeforeStart reports whether the queue of a path was a fault shortly before a restart, and this run has yet to measure it.
func (p *path) fullBeforeStart(f *facts) bool {
	const restartsIn, measuredIn = time.Minute, 5 * time.Second

	return f.ago(f.started) < measuredIn && f.within(p.state.FaultyAt, restartsIn)
}

// fullBeforeCut reports whether a path has just come back from an outage, before which its queue was a fault.
func (p *path) fullBeforeCut(f *facts) bool {
	return f.within(p.state.cutWhileFullAt, policy.QueueStands)
}

// mayPass reports whether the full queue of a path is no fault yet.
func (p *path) mayPass(f *facts) bool {
	hasTask := func(q mesh.Queue) bool { return q.Task != "" }
	explained := p.queue.Task != "" || slices.ContainsFunc(f.views, func(v *PeerView) bool { return slices.ContainsFunc(v.Queues, hasTask) })

	// A port that stalls once reports a long wait, too, but its answers do not keep arriving late.
	deep := p.state.queue.wait >= f.token/2 || p.extraDelay(f) >= f.timers.TokenRetransmit
	harmless := f.clustered && p.loss != lossMatters && !p.overflows(f) && !deep

	young := f.ago(p.state.queue.filled) < p.faultAfter(f)

	return harmless && !explained && young && !p.sharesFaultyQueue(f)
}

// sharesFaultyQueue reports whether the queue of a path is already a fault for a peer, or on a path that filled at the same
// time. Two links may share one port or line.
func (p *path) sharesFaultyQueue(f *facts) bool {
	filledWithIt := func(o *path) bool {
		return o.state.queue.fault && o.state.queue.filled.Sub(p.state.queue.filled).Abs() < recent
	}

	return slices.ContainsFunc(f.paths, filledWithIt) || peerHasFullQueue(f, p.obs.Link)
}

// peerHasFullQueue reports whether a queue on a link is a fault for a peer. Chance decides which of its paths drops packets first,
// and the incident must have all of them.
func peerHasFullQueue(f *facts, link int) bool {
	full := func(q mesh.Queue) bool { return q.Link == link }
	delays := func(t mesh.Trouble) bool { return t.Link == link && incident.CauseOf(t.Cause) == incident.Delay }

	return slices.ContainsFunc(f.views, func(v *PeerView) bool {
		return f.current(v) && slices.ContainsFunc(v.Queues, full) && slices.ContainsFunc(v.Troubles, delays)
	})
}

// queuePasses reports whether the delay of the last ten seconds is that of a queue that is no fault.
func (p *path) queuePasses(f *facts) bool {
	return f.within(p.state.passingAt, showsFor) || p.queueFills(f)
}

// queueFills reports whether the first late answers of a path are just arriving, and their wait would page nobody.
func (p *path) queueFills(f *facts) bool {
	if p.state.queue.full || p.ten == nil || !f.within(p.state.queue.since, 2*fillsIn) {
		return false
	}

	newest := p.obs.Summary.RTT.Latest

	return newest >= p.ten.RTT.Max-leastQueue && newest < f.timers.TokenRetransmit
}

// queueDrained reports whether that delay is from a queue that is empty again. Only answers show that; silence does not.
func (p *path) queueDrained(f *facts) bool {
	return f.within(p.state.fullAt, showsFor) && f.within(p.obs.Summary.LastReply, recent)
}

// smooth updates the waits. They rise at once, because a queue can fill within a second.
func (m *queueState) smooth(now time.Time, wait, portWait time.Duration) {
	weight := min(float64(now.Sub(m.at))/float64(waitOver), 1)
	follow := func(old, present time.Duration) time.Duration {
		return max(present, old+time.Duration(weight*float64(present-old)))
	}

	m.wait, m.portWait, m.at = follow(m.wait, wait), follow(m.portWait, portWait), now
}

// describeQueue returns the full queue of a path. It is at this node's port if that has a good part of the wait.
func (p *path) describeQueue(f *facts) incident.Queue {
	m := &p.state.queue

	q := incident.Queue{Wait: Seconds(m.wait)}
	if 3*m.portWait >= m.wait {
		q = incident.Queue{Wait: Seconds(m.portWait), Node: f.ref(f.local.ID), Port: p.obs.Port}
	}

	if task, ok := newestTask(&f.in.Proxmox); ok {
		q.Task = task.String() + " on " + cmp.Or(f.local.Name, task.Node)
		q.TaskFor = Seconds(f.ago(task.Start))
	}
	return q
}

// newestTask returns the newest task that loads the network on this node.
func newestTask(pve *proxmox.Snapshot) (newest proxmox.Task, ok bool) {
	for _, t := range pve.Tasks {
		if t.Running == Yes && t.Node == pve.View && (!ok || t.Start.After(newest.Start)) {
			newest, ok = t, true
		}
	}
	return newest, ok
}

// queueing returns how long the packets of a lossy path wait in a queue, or 0. A queue drops packets only when it is
// full, so most round trips are then near the longest. Jitter spreads them evenly, and a faulty cable leaves them as they were.
func queueing(path *path) time.Duration {
	usual := window(&path.obs.Summary, 10*time.Minute)
	if path.ten == nil || usual == nil {
		return 0
	}

	least := max(leastQueue, usual.RTT.Min)

	typical, long := path.ten.RTT.P50, path.ten.RTT.P90
	if newest := &path.obs.Summary.RTT; typical-usual.RTT.Min < least { // It may have filled only a moment ago.
		typical, long = min(newest.Smoothed, newest.Latest), path.ten.RTT.P99
	}

	wait := typical - usual.RTT.Min
	nearLongest := long-typical < wait/3
	if wait < least || !nearLongest {
		return 0
	}
	return wait
}
