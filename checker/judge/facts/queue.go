package facts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file detects congestion, which the code calls a full queue: every packet on a path is late. With jitter or stalls, some
// packets still arrive in time.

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

// FullQueueWait returns the wait from which a queue is full.
func FullQueueWait(f *Facts) time.Duration { return max(leastFull, f.Share(policy.FullQueue)) }

// readQueue finds out whether packets wait on the path, and where.
func (p *Path) readQueue(f *Facts) {
	s, m := &p.Obs.Summary, &p.State.queue
	wait := max(p.ExtraDelay(f), s.PortWait)

	p.followOverflow(f, wait)
	p.State.wander.follow(f, wait)

	limit := p.fullFrom(f, wait)
	if m.full {
		limit /= 2
	}

	late := wait >= limit
	if late {
		m.smooth(f.Now, wait, s.PortWait)
	}

	if late == m.full {
		m.since = time.Time{}
	} else if m.since.IsZero() {
		m.since, m.received = f.Now, s.Total.Received
	}

	confirmed := s.PortWait >= limit || s.Total.Received >= m.received+fillAnswers
	portDrops := s.PortWait >= limit && p.State.overflow.droppedAt.Equal(f.Now) // It has been busy for long enough.

	switch lasted := f.Ago(m.since); {
	case !m.full && ((lasted >= fillsIn && confirmed) || portDrops):
		m.full, m.since, m.filled = true, time.Time{}, f.Now
	case m.full && lasted >= p.drainsAfter(f), !m.full && !late:
		*m = queueState{}
	}

	if m.full {
		p.Queue = p.describeQueue(f)
		p.State.fullAt, p.State.passingAt = f.Now, time.Time{}

		if !m.fault && (p.fullBeforeStart(f) || p.fullBeforeCut(f) || !p.mayPass(f)) {
			// Congestion that was already a fault before a restart or a downtime needs no second grace period.
			m.fault = true
			p.noteRefill(f)
		}
		if m.fault {
			p.State.FaultyAt = f.Now
		} else {
			p.State.passingAt = f.Now
		}
	}
	if p.LongOut && p.State.FaultyAt.After(p.Since) {
		p.State.cutWhileFullAt = f.Now
	}
	p.followDistance(f)
}

// noteRefill notes whether a queue that has just become a fault has only paused.
func (p *Path) noteRefill(f *Facts) {
	if last := p.State.FaultyAt; last.After(f.Started) && f.Within(last, pausesFor) {
		p.State.refilledAt = f.Now
	}
}

// fullBeforeStart reports whether the queue of a path was a fault shortly before a restart, and this run has yet to measure it.
func (p *Path) fullBeforeStart(f *Facts) bool {
	const restartsIn, measuredIn = time.Minute, 5 * time.Second

	return f.Ago(f.Started) < measuredIn && f.Within(p.State.FaultyAt, restartsIn)
}

// fullBeforeCut reports whether a path has just come back from a downtime, before which its queue was a fault.
func (p *Path) fullBeforeCut(f *Facts) bool {
	return f.Within(p.State.cutWhileFullAt, policy.CongestionAfter)
}

// mayPass reports whether the congestion of a path is still in its grace period, because it is recent and harmless, and no known
// task causes it. Most transfers end by themselves.
func (p *Path) mayPass(f *Facts) bool {
	hasTask := func(q mesh.Queue) bool { return q.Task != "" }
	explained := p.Queue.Task != "" || slices.ContainsFunc(f.Views, func(v *checker.PeerView) bool { return slices.ContainsFunc(v.Queues, hasTask) })

	// A port that stalls once reports a long wait, too, but its answers do not keep arriving late.
	deep := p.State.queue.wait >= f.Token/2 || p.ExtraDelay(f) >= f.Timers.TokenRetransmit
	harmless := f.Clustered && !p.Loss.Matters() && !p.overflows(f) && !deep

	young := f.Ago(p.State.queue.filled) < p.faultAfter(f)

	return harmless && !explained && young && !p.sharesFaultyQueue(f)
}

// sharesFaultyQueue reports whether the queue of a path is already a fault for a peer, or on a path that filled at the same
// time. Two links may share one port or line.
func (p *Path) sharesFaultyQueue(f *Facts) bool {
	filledWithIt := func(o *Path) bool {
		return o.State.queue.fault && o.State.queue.filled.Sub(p.State.queue.filled).Abs() < EvidenceFor
	}

	return slices.ContainsFunc(f.Paths, filledWithIt) || peerHasFullQueue(f, p.Obs.Link)
}

// peerHasFullQueue reports whether a queue on a link is a fault for a peer. Chance decides which of its paths drops packets first,
// and the incident must have all of them.
func peerHasFullQueue(f *Facts, link int) bool {
	full := func(q mesh.Queue) bool { return q.Link == link }
	delays := func(t mesh.Trouble) bool { return t.Link == link && incident.CauseOf(t.Cause) == incident.Delay }

	return slices.ContainsFunc(f.Views, func(v *checker.PeerView) bool {
		return f.Current(v) && slices.ContainsFunc(v.Queues, full) && slices.ContainsFunc(v.Troubles, delays)
	})
}

// QueuePasses reports whether the latency of the last ten seconds comes from congestion that does not count as a fault.
func (p *Path) QueuePasses(f *Facts) bool {
	return f.Within(p.State.passingAt, showsFor) || p.queueFills(f)
}

// queueFills reports whether the first late answers of a path are just arriving, and their wait would page nobody.
func (p *Path) queueFills(f *Facts) bool {
	if p.State.queue.full || p.Ten == nil || !f.Within(p.State.queue.since, 2*fillsIn) {
		return false
	}

	newest := p.Obs.Summary.RTT.Latest

	return newest >= p.Ten.RTT.Max-MinQueueWait && newest < f.Timers.TokenRetransmit
}

// QueueDrained reports whether the recent latency comes from congestion that has ended. Only answers show that; silence does not.
func (p *Path) QueueDrained(f *Facts) bool {
	return f.Within(p.State.fullAt, showsFor) && f.Within(p.Obs.Summary.LastReply, EvidenceFor)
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
func (p *Path) describeQueue(f *Facts) incident.Queue {
	m := &p.State.queue

	q := incident.Queue{Wait: checker.Seconds(m.wait)}
	if 3*m.portWait >= m.wait {
		q = incident.Queue{Wait: checker.Seconds(m.portWait), Node: f.Ref(f.Local.ID), Port: p.Obs.Port}
	}

	if task, ok := newestTask(&f.In.Proxmox); ok {
		q.Task = task.String() + " on " + cmp.Or(f.Local.Name, task.Node)
		q.TaskFor = checker.Seconds(f.Ago(task.Start))
		if rate := f.In.JobRates[p.Obs.Link]; rate > 0 {
			q.Traffic = incident.Traffic{Load: task.Load, Node: f.Local.ID, Rate: float64(rate)}
		}
	}
	return q
}

// newestTask returns the newest task that loads the network on this node.
func newestTask(pve *proxmox.Snapshot) (newest proxmox.Task, ok bool) {
	for _, t := range pve.Tasks {
		if t.Running == checker.Yes && t.Node == pve.View && (!ok || t.Start.After(newest.Start)) {
			newest, ok = t, true
		}
	}
	return newest, ok
}

// QueueWait returns how long the packets of a lossy path wait in a queue, or 0. A queue drops packets only when it is full, so most
// round trips are then near the longest. Jitter spreads them evenly, and a faulty cable leaves them unchanged.
func QueueWait(path *Path) time.Duration {
	usual := SummaryWindow(&path.Obs.Summary, 10*time.Minute)
	if path.Ten == nil || usual == nil {
		return 0
	}

	least := max(MinQueueWait, usual.RTT.Min)

	typical, long := path.Ten.RTT.P50, path.Ten.RTT.P90
	if newest := &path.Obs.Summary.RTT; typical-usual.RTT.Min < least { // It may have filled only a moment ago.
		typical, long = min(newest.Smoothed, newest.Latest), path.Ten.RTT.P99
	}

	wait := typical - usual.RTT.Min
	nearLongest := long-typical < wait/3
	if wait < least || !nearLongest {
		return 0
	}
	return wait
}
