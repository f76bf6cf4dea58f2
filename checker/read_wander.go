package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// The wait on a shared line wanders: it rises and falls all day, and never ends. Near the limit of a full queue, each swing
// would begin or end a fault. This file makes both steps slower for a queue that never becomes empty.

const (
	// A queue is empty below 1/emptyBelow of the wait from which it is full.
	emptyBelow = 8

	// The fault of a queue that is not empty ends when its wait has stayed low for easesIn.
	easesIn = 5 * time.Second

	// A wandering wait becomes a fault when it has stayed high for standsIn.
	standsIn = time.Minute

	// A wait wanders if its queue had not been empty for wandersAfter when it became full. A transfer fills a queue faster.
	wandersAfter = 20 * time.Second
)

// wanderState records how the wait of a path rises and falls.
type wanderState struct {
	waitedAt time.Time // When a packet last waited.
	emptyAt  time.Time // When the queue was last empty, or the path was first measured.
}

// follow adds the present wait.
func (m *wanderState) follow(f *facts, wait time.Duration) {
	if wait >= fullFrom(f)/emptyBelow {
		m.waitedAt = f.now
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
	return policy.QueueStands
}
