package probe

import (
	"math"
	"net/netip"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/size"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// flow is one source port of a path. path.mu guards it.
type flow struct {
	socket  *socket
	history stats.Flow
	seq     uint32
	sent    time.Time // when the newest probe was sent; zero: its fate is decided
	passed  time.Time // when the newest answered one was sent
}

// Flows is the number of source ports, Port and those after it, from which an agent probes. Bonds and routers with several equal-cost paths choose one of them
// by addresses and ports, so a faulty member affects some flows only. Losses are counted for each flow; the statistics of a path come from one flow that works.
const Flows = 8

const (
	flowIntervals   = 6                // intervals between probes of flows other than the path's own
	retryFlowsAfter = time.Second      // time after which all flows of a silent path are tried again
	overrunFor      = 10 * time.Second // how long drops of its socket explain the losses of a flow
)

// sources returns the local addresses and ports from which a target is probed, the main one first.
func (p *Prober) sources(t Target) []netip.AddrPort {
	out := []netip.AddrPort{netip.AddrPortFrom(t.Local, t.From)}
	for i := 1; i < p.cfg.Flows && t.Burst == 0 && int(t.From)+i <= math.MaxUint16; i++ {
		if t.SkipFlows&(1<<i) == 0 {
			out = append(out, netip.AddrPortFrom(t.Local, t.From+uint16(i)))
		}
	}
	return out
}

// setFlows sets the sockets of the flows.
func (q *path) setFlows(sockets []*socket) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(sockets) < 2 {
		return
	}
	if q.flows == nil {
		q.flows = make([]flow, len(sockets))
	}
	for i, s := range sockets {
		q.flows[i].socket = s
	}
}

// extra is a probe outside the two sessions of a path: one of a search for the largest packet, or one from another source port. Both belong to the session of
// searches, which has no effect on the statistics of the peer.
type extra struct {
	size.Probe
	path   *path
	socket *socket
}

// tryFlows sends the next probes of other flows. Only the pacer's goroutine calls it, after it has read the sockets.
func (p *Prober) tryFlows(now time.Time) {
	p.flowsAt = now.Add(maxInterval)
	p.turn++
	var due []extra
	for _, q := range p.all() {
		// A program that has the main port here probably has it on the peer too, and must not get probes.
		if _, _, blind := q.socket.Load().home.state(); !blind {
			due = q.tryFlows(due, p.turn, now)
		}

		// The lead makes up for late wake-ups, so that these probes stay at the instant of the others.
		interval := q.target.Interval
		if at := now.Add(flowIntervals*interval - interval/slots/2); at.Before(p.flowsAt) {
			p.flowsAt = at
		}
	}
	p.sendExtra(due)
}

// tryFlows decides the fates of earlier probes and appends those to send now: one flow in turn, and all whose state is changing.
func (q *path) tryFlows(due []extra, turn int, now time.Time) []extra {
	q.mu.Lock()
	defer q.mu.Unlock()
	for i := range q.flows {
		f := &q.flows[i]
		if !f.sent.IsZero() {
			missed, decided := q.stats.Missed(f.sent, now)
			if !decided {
				continue
			}
			if missed { // and the path's own flow passed at that time
				f.history.Add(true)
				q.passedOwn(f)
				q.weak.miss(now, i, f.seq, q.ownCount(now))
			}
			f.sent = time.Time{}
		}
		if turn%len(q.flows) == i || f.history.Unstable() && q.stats.Unanswered(now) == 0 {
			due = q.try(due, f, now)
		}
	}

	if len(q.weak.misses) > 0 || q.weak.found.Faulty > 0 {
		own := slices.IndexFunc(q.flows, func(f flow) bool { return f.socket == q.socket.Load() })
		q.weak.judge(now, max(own, 0), q.ownCount(now))
	}
	return due
}

// ownCount counts the probes of the path's own flow. The caller holds q.mu.
func (q *path) ownCount(now time.Time) probeCount {
	total := q.stats.Present(now).Total

	return probeCount{lost: float64(total.Lost), sent: float64(total.Lost + total.Received)}
}

// passedOwn records a delivered probe for the path's own flow while that has too few samples, unless f is that flow. This lets an agent compare flows soon
// after its start. The caller holds q.mu.
func (q *path) passedOwn(f *flow) {
	for i := range q.flows {
		if own := &q.flows[i]; own != f && own.socket == q.socket.Load() && own.history.Sparse() {
			own.history.Add(false)
		}
	}
}

// try appends a probe from the port of a flow. The caller holds q.mu.
func (q *path) try(due []extra, f *flow, now time.Time) []extra {
	if q.sizes.search != nil { // a search counts the packets of this session
		return due
	}
	f.seq, f.sent = q.sizes.seq, now
	q.sizes.seq++

	// The socket is read at least once after the fate of the probe is decided.
	until := now.Add(q.stats.MissedAfter() + min(flowIntervals*q.target.Interval, maxInterval))
	if until.After(f.socket.awaitsUntil) {
		f.socket.awaitsUntil = until
	}

	return append(due, extra{size.Probe{Seq: f.seq, Size: smallSize(q.tx)}, q, f.socket})
}

// unsent records that a probe could not be sent because the socket is not open.
func (q *path) unsent(seq uint32) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for i := range q.flows {
		if f := &q.flows[i]; f.seq == seq {
			f.sent = time.Time{}
		}
	}
}

// flowPassed records the reply to a probe of a flow. The caller holds q.mu.
func (q *path) flowPassed(seq uint32) {
	for i := range q.flows {
		if f := &q.flows[i]; f.seq == seq && !f.sent.IsZero() {
			f.history.Add(false)
			f.passed, f.sent = f.sent, time.Time{}
			q.weak.tried[i]++

			return
		}
	}
	q.weak.answeredLate(seq)
}

// flowLoss compares the flows. The caller holds q.mu.
func (q *path) flowLoss(now time.Time) stats.FlowLoss {
	var all [Flows]stats.Flow
	for i := range q.flows {
		all[i] = q.flows[i].history
	}
	out := stats.CompareFlows(all[:len(q.flows)])
	if out.Faulty == 0 {
		out.Faulty, out.Loss = q.weak.found.Faulty, q.weak.found.Loss
	}
	out.Overrun = out.Faulty > 0 && slices.ContainsFunc(q.flows, func(f flow) bool {
		at := f.socket.dropped.Load()
		return f.history.Lost() > 0 && at != nil && now.Sub(*at) < overrunFor
	})
	return out
}

// switchFlow tries all flows of a path whose current flow is silent. As soon as one of them is answered, the sessions of the path move
// there, so that a faulty member does not look like a downtime of the path. Whether Corosync's own flow uses that member shows in the state
// of knet's link. It requires that the peer accepts sessions from all ports.
func (p *Prober) switchFlow(q *path, now time.Time) {
	best, due := q.alternatives(now)
	p.sendExtra(due)
	if best == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.sockets[best.listen.Addr] == best && p.paths[q.target.Path] == q {
		best.side = false
		q.socket.Store(best)
		p.version++
		p.setPlan(now)
	}
}

// alternatives returns the socket of the best other flow that was answered since the path went silent, or nil. If there is none, it returns
// probes for all other flows.
func (q *path) alternatives(now time.Time) (best *socket, due []extra) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.multiPort || len(q.flows) == 0 {
		return nil, nil
	}
	since, least := q.stats.Present(now).Downtime.Since, math.MaxInt
	if since.IsZero() {
		return nil, nil
	}
	for i := range q.flows {
		if f := &q.flows[i]; f.socket != q.socket.Load() && f.passed.After(since) && f.history.Lost() < least {
			best, least = f.socket, f.history.Lost()
		}
	}
	if best != nil || now.Sub(q.triedAll) < retryFlowsAfter {
		return best, nil
	}
	q.triedAll = now
	for i := range q.flows {
		if f := &q.flows[i]; f.socket != q.socket.Load() {
			due = q.try(due, f, now)
		}
	}
	return nil, due
}
