package checker

import (
	"cmp"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file finds standing queues: paths on which every packet is late. Jitter and stalls let some pass in time.

// queueState is the history of the queue on one path.
type queueState struct {
	full     bool
	since    time.Time // Since when every packet has been late, or, in a full queue, none has.
	received uint64    // The number of answers then.

	wait     time.Duration // Both are smoothed.
	portWait time.Duration
	at       time.Time // When they were updated.
}

const (
	// A queue is full if packets wait for queueMatters of the token timeout, but at least for leastFull. It is empty
	// again below half of that.
	queueMatters = 0.05
	leastFull    = 100 * time.Millisecond

	// Packets must be late for fillsIn, with fillAnswers answers, and then in time for drainsIn.
	fillsIn     = 500 * time.Millisecond
	fillAnswers = 4
	drainsIn    = time.Second

	// waitOver is the time over which a wait is smoothed.
	waitOver = time.Second
)

// fullFrom returns the wait from which a queue is full.
func fullFrom(f *facts) time.Duration { return max(leastFull, f.share(queueMatters)) }

// readQueue finds out whether packets wait on the path, and where.
func (p *path) readQueue(f *facts) {
	s, m := &p.obs.Summary, &p.state.queue
	wait := max(p.extraDelay(f), s.PortWait)

	limit := fullFrom(f)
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
	switch lasted := f.ago(m.since); {
	case !m.full && lasted >= fillsIn && confirmed:
		m.full, m.since = true, time.Time{}
	case m.full && lasted >= drainsIn, !m.full && !late:
		*m = queueState{}
	}

	if m.full {
		p.queue = p.describeQueue(f)
	}
}

// extraDelay returns how much longer than the shortest one the newest round trip took, or 0 if that is not recent.
func (p *path) extraDelay(f *facts) time.Duration {
	s := &p.obs.Summary
	if !f.within(s.LastReply, recent) {
		return 0
	}

	least := s.RTT.Min
	if hour := window(s, time.Hour); hour != nil && hour.RTT.Count > 0 { // It includes the time before a restart.
		least = min(least, hour.RTT.Min)
	}
	return s.RTT.Latest - least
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
