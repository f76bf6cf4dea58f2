package totem

// event is an internal event. It is a value, so that a run does not allocate.
type event struct {
	at   int64
	arg  uint64
	idx  int32
	ord  uint32 // order of creation of events with the same time
	kind kind
	node uint8 // the processor
	from uint8 // packets: sender
	link uint8
	meta uint8
}

// kind is the kind of an internal event.
type kind uint8

const (
	kindTimer       kind = iota // idx: the timer
	kindTick                    // knet's heartbeat thread of a processor
	kindPing                    // arg: when the ping was sent
	kindPong                    // arg: when the ping was sent
	kindUnreachable             // an ICMP error of a host without the daemon
	kindToken                   // idx: the sender's sentNo
	kindMessage                 // idx: sequence number, arg: ring, meta: content
	kindJoin                    // idx: index in joins
	kindCommit                  // idx: index in commits
	kindMerge                   // arg: ring
	kindHoldCancel              // arg: ring
	kindBatch                   // idx: index in batches: one packet for each of several processors, all arriving now
	kindPongs                   // idx: index in batches: pongs of several processors, arriving now
)

func (e *event) before(o *event) bool {
	return e.at < o.at || e.at == o.at && e.ord < o.ord
}

// eventHeap is a four-ary heap. It has half the levels of a binary heap, and siblings share cache lines.
type eventHeap []event

func (h *eventHeap) push(e event) {
	s := append(*h, e)
	i := len(s) - 1
	for i > 0 {
		up := (i - 1) / 4
		if !e.before(&s[up]) {
			break
		}
		s[i] = s[up]
		i = up
	}
	s[i] = e
	*h = s
}

func (h *eventHeap) pop() event {
	s := *h
	top, last := s[0], s[len(s)-1]
	s = s[:len(s)-1]
	*h = s
	if len(s) == 0 {
		return top
	}
	i := 0
	for {
		first := 4*i + 1
		if first >= len(s) {
			break
		}
		least := first
		for c := first + 1; c < min(first+4, len(s)); c++ {
			if s[c].before(&s[least]) {
				least = c
			}
		}
		if !s[least].before(&last) {
			break
		}
		s[i] = s[least]
		i = least
	}
	s[i] = last
	return top
}

// push queues an event. The earliest event except ticks is kept in a slot. It is nearly always the token, which
// therefore never enters the heap.
func (r *Ring) push(e event) {
	r.ord++
	e.ord = r.ord
	slot := &r.slots[r.which]
	switch {
	case r.full && e.before(slot):
		r.queue.push(*slot)
		*slot = e
	case r.full:
		r.queue.push(e)
	case len(r.queue) > 0 && !e.before(&r.queue[0]):
		r.queue.push(e)
	default:
		*slot, r.full = e, true
	}
}

// pushToken is push for the token. It writes the fields in place, because copying the event so shortly before it is
// read would stall the CPU's store buffer.
func (r *Ring) pushToken(p *proc, at int64, l int) {
	if r.full || len(r.queue) > 0 && r.queue[0].at <= at {
		r.push(event{at: at, kind: kindToken, node: uint8(p.next), from: uint8(p.index), link: uint8(l), idx: p.sentNo})
		return
	}
	r.ord++
	e := &r.slots[r.which]
	e.at, e.ord = at, r.ord
	e.kind, e.node, e.from, e.link = kindToken, uint8(p.next), uint8(p.index), uint8(l)
	e.idx = p.sentNo
	r.full = true
}

func (r *Ring) pushTick(e event) {
	r.ord++
	e.ord = r.ord
	r.ticks.push(e)
}

// peekQueue returns the earliest event that is not a tick, or nil.
func (r *Ring) peekQueue() *event {
	switch {
	case r.full:
		return &r.slots[r.which]
	case len(r.queue) > 0:
		return &r.queue[0]
	}
	return nil
}

// pop removes the earliest event that is due by until and advances the time to it. The event is valid until the next
// pop.
func (r *Ring) pop(until int64) *event {
	ev := r.peekQueue()
	if !r.ticks.empty() && (ev == nil || r.ticks.peek().before(ev)) {
		if r.ticks.peek().at > until {
			return nil
		}
		r.current = r.ticks.pop()
		r.now = r.current.at
		return &r.current
	}
	if ev == nil || ev.at > until {
		return nil
	}
	if r.full { // the event stays in its slot; the next one uses the other
		r.full = false
		r.which ^= 1
	} else {
		r.work += heapWork
		r.current = r.queue.pop()
		ev = &r.current
	}
	r.now = ev.at
	return ev
}

// pool holds the contents of packets in transit, by index.
type pool[T any] struct {
	items []T
	free  []int32
}

func (p *pool[T]) put(v *T) int32 {
	if n := len(p.free); n > 0 {
		i := p.free[n-1]
		p.free = p.free[:n-1]
		p.items[i] = *v
		return i
	}
	p.items = append(p.items, *v)
	return int32(len(p.items) - 1)
}

func (p *pool[T]) release(i int32) { p.free = append(p.free, i) }

// timer is a timer of a processor. Rearming it only changes the deadline; an event that fires too early checks again.
type timer struct {
	deadline int64 // off: not armed
	queued   int64 // when its event is due; off: there is none
}

const off = 1<<63 - 1

const (
	timerToken = iota
	timerWarning
	timerRetransmit
	timerHold
	timerMerge
	timerJoin
	timerConsensus
	timerTraffic
	timerCount
)

// arm sets a timer. Setting it again replaces the deadline, as in Corosync (qb_loop_timer_del,
// qb_loop_timer_add).
func (r *Ring) arm(p *proc, which int, at int64) {
	t := &p.timers[which]
	t.deadline = at
	if t.queued > at {
		t.queued = at
		r.push(event{at: at, kind: kindTimer, node: uint8(p.index), idx: int32(which)})
	}
}

func (p *proc) cancel(which int) { p.timers[which].deadline = off }

func (r *Ring) onTimer(p *proc, which int) {
	t := &p.timers[which]
	if t.queued != r.now {
		return // replaced by an earlier event
	}
	t.queued = off
	if t.deadline > r.now {
		if t.deadline != off {
			t.queued = t.deadline
			r.push(event{at: t.deadline, kind: kindTimer, node: uint8(p.index), idx: int32(which)})
		}
		return
	}
	t.deadline = off
	switch which {
	case timerToken:
		r.tokenTimeout(p)
	case timerWarning:
		r.tokenWarning(p)
	case timerRetransmit:
		r.retransmitTimeout(p)
	case timerHold:
		r.holdTimeout(p)
	case timerMerge:
		r.mergeTimeout(p)
	case timerJoin:
		r.joinTimeout(p)
	case timerConsensus:
		r.consensusExpired(p)
	case timerTraffic:
		r.trafficDue(p)
	}
}

// dispatch handles one event.
func (r *Ring) dispatch(ev *event) {
	if ev.kind >= kindBatch {
		r.onBatch(ev)
		return
	}
	p := &r.procs[ev.node]
	if p.pausedUntil > r.now {
		r.deferPaused(p, ev)
		return
	}
	switch ev.kind {
	case kindTimer:
		if p.alive {
			r.onTimer(p, int(ev.idx))
		}
	case kindTick:
		r.onTick(p, ev)
	case kindPong:
		r.onPong(p, ev)
	case kindUnreachable:
		r.onUnreachable(p, ev)
	default:
		r.onPacket(p, ev)
	}
}

// tickQueue holds the next heartbeat of each processor, in order. All have about the same period, so a new one nearly
// always belongs at the end.
type tickQueue struct {
	events []event
	first  int // earlier events have been removed
}

func (q *tickQueue) empty() bool { return q.first == len(q.events) }

func (q *tickQueue) peek() *event { return &q.events[q.first] }

func (q *tickQueue) pop() event {
	q.first++
	return q.events[q.first-1]
}

func (q *tickQueue) push(e event) {
	if q.first > 0 && len(q.events) == cap(q.events) {
		q.events = q.events[:copy(q.events, q.events[q.first:])]
		q.first = 0
	}
	s := append(q.events, e)
	i := len(s) - 1
	for ; i > q.first && e.before(&s[i-1]); i-- {
		s[i] = s[i-1]
	}
	s[i] = e
	q.events = s
}
