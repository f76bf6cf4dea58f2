package totem

import "time"

// Stats counts events since the start.
type Stats struct {
	Tokens           uint64 // accepted
	TokenRetransmits uint64 // token retransmissions
	Retransmits      uint64 // message retransmissions
	Warnings         uint64
	TokenLosses      uint64 // expired token timers in service, at all processors
	JoinEchoes       uint64 // joins that the model did not send: see joinEcho; many indicate a livelock
	Memberships      uint64 // new memberships, counted at each processor
	Disruptions      uint64 // periods in which not all processors were in service, counted once for the cluster
	Pings            uint64
	LinkDowns        uint64 // counted at each end
	LinkUps          uint64
	Muted            uint64 // packets of Totem that knet did not send or deliver
}

// Gap is a period in which a processor did not receive the token.
type Gap struct {
	Length time.Duration
	End    time.Duration // when the token arrived
}

// Stats returns the counters.
func (r *Ring) Stats() Stats { return r.stats }

// Work measures the CPU time that the ring has taken, in a unit that is the same on every host. A packet counts as one.
func (r *Ring) Work() uint64 { return r.work }

// heapWork is the Work for an event that passes through the heap.
const heapWork = 3

// LongestGap returns the longest time without the token at processor i since the start or the last ResetGaps, including
// the current one.
func (r *Ring) LongestGap(i int) Gap {
	p := &r.procs[i]
	if running := nanos(r.now - p.lastToken); p.alive && running > p.longest.Length {
		return Gap{running, nanos(r.now)}
	}
	return p.longest
}

// ResetGaps starts a new window for LongestGap.
func (r *Ring) ResetGaps() {
	for i := range r.procs {
		r.procs[i].longest = Gap{}
	}
}

// leftOperational counts a disruption if p is the first processor to leave service, and records when its freeze began.
func (r *Ring) leftOperational(p *proc) {
	if r.whole() {
		r.stats.Disruptions++
	}
	if p.served {
		p.served = false
		p.frozenSince = p.lastToken
	}
}

// whole reports whether all running processors are in service in one ring.
func (r *Ring) whole() bool {
	id := RingID(0)
	for i := range r.procs {
		switch p := &r.procs[i]; {
		case !p.alive:
		case p.state != StateOperational || id != 0 && p.ring != id:
			return false
		default:
			id = p.ring
		}
	}
	return true
}

// Members returns the last membership in which processor i was in service. It is empty if the processor does not run.
func (r *Ring) Members(i int) Set { return r.procs[i].members }

// InService reports whether processor i is in a ring and its services respond.
func (r *Ring) InService(i int) bool {
	p := &r.procs[i]
	return p.alive && p.state == StateOperational && p.served
}

// Together reports whether all processors are in service in one ring.
func (r *Ring) Together() bool {
	for i := range r.procs {
		if !r.InService(i) || r.procs[i].members.Len() != len(r.procs) {
			return false
		}
	}
	return true
}

// Usable reports whether knet at processor from uses a link to processor to.
func (r *Ring) Usable(from, to, link int) bool { return r.peer(from, to).usable&(1<<link) != 0 }
