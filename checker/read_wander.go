package checker

import "time"

// The wait on a shared line wanders: it rises and falls all day, and never ends. Near the limit of a full queue, each swing
// would begin or end a fault. This file makes both steps slower for a queue that never becomes empty.
// It also keeps a single peak from paging.

const (
	// A queue is empty below 1/emptyBelow of the wait from which it is full.
	emptyBelow = 8

	// The fault of a queue that is not empty ends when its wait has stayed low for easesIn.
	easesIn = 5 * time.Second

	// A wandering wait becomes a fault when it has stayed high for standsIn.
	standsIn = time.Minute

	// A wait wanders if its queue had not been empty for wandersAfter when it became full. A transfer fills a queue faster.
	wandersAfter = 20 * time.Second

	// A long wait in a standing queue is only a peak until it has lasted for peaksFor.
	peaksFor = 5 * time.Second
)

// wanderState records how the wait of a path rises and falls.
type wanderState struct {
	waitedAt  time.Time // When a packet last waited.
	emptyAt   time.Time // When the queue was last empty, or the path was first measured.
	shallowAt time.Time // When the wait was last below the token's retransmit timer.
}

// follow adds the present wait.
func (m *wanderState) follow(f *facts, wait time.Duration) {
	if wait >= fullFrom(f)/emptyBelow {
		m.waitedAt = f.now
	}
	if wait < f.timers.TokenRetransmit {
		m.shallowAt = f.now
	}
	if m.empty(f) || m.emptyAt.IsZero() {
		m.emptyAt = f.now
	}
}

func (m *wanderState) empty(f *facts) bool { return !f.within(m.waitedAt, drainsIn/2) }

// drainsAfter returns how long the wait of a full queue must stay low until the queue has ended.
func (p *path) drainsAfter(f *facts) time.Duration {
	if p.state.queue.fault && !p.state.wander.empty(f) {
		return easesIn
	}
	return drainsIn
}

// faultAfter returns how long a harmless queue must be full until it is a fault. The shorter time also applies if it has
// filled within pausesFor after a fault.
func (p *path) faultAfter(f *facts) time.Duration {
	wanders := p.state.queue.filled.Sub(p.state.wander.emptyAt) >= wandersAfter
	if wanders && p.state.queue.filled.Sub(p.state.FaultyAt) >= pausesFor {
		return standsIn
	}
	return passesIn
}

// onlyPeaks reports whether the queue of a warning has stood for a while, and its wait has not stayed above the token's
// retransmit timer on any path of this node.
func onlyPeaks(f *facts, i *Incident) (standing bool) {
	if i.Severity == Critical {
		return false
	}

	for _, p := range f.paths {
		if !p.queue.Full() || !i.Place.Concerns(f.edge(p)) {
			continue
		}
		if !f.within(p.state.wander.shallowAt, peaksFor) {
			return false
		}
		standing = standing || f.ago(p.state.queue.filled) >= passesIn
	}
	return standing
}
