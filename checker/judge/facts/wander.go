package facts

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// The latency of a shared link wanders: it rises and falls all day, and never returns to zero. Near the threshold for congestion,
// each swing would begin or end a fault. This file slows both transitions for a queue that never becomes empty.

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
func (m *wanderState) follow(f *Facts, wait time.Duration) {
	if wait >= FullQueueWait(f)/emptyBelow {
		m.waitedAt = f.Now
	}
	if m.empty(f) || m.emptyAt.IsZero() {
		m.emptyAt = f.Now
	}
}

func (m *wanderState) empty(f *Facts) bool { return !f.Within(m.waitedAt, drainsIn/2) }

// drainsAfter returns how long the wait of a full queue must stay low until the queue has ended.
func (p *Path) drainsAfter(f *Facts) time.Duration {
	if p.State.queue.fault && !p.State.wander.empty(f) {
		return easesIn
	}
	return drainsIn
}

// faultAfter returns how long a harmless queue must be full until it is a fault. The shorter time also applies if it has
// filled within pausesFor after a fault.
func (p *Path) faultAfter(f *Facts) time.Duration {
	wanders := p.State.queue.filled.Sub(p.State.wander.emptyAt) >= wandersAfter
	if wanders && p.State.queue.filled.Sub(p.State.FaultyAt) >= pausesFor {
		return standsIn
	}
	return policy.CongestionAfter
}
