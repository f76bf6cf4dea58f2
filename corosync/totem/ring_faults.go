package totem

import "time"

// Start starts the daemon of processor i, alone and with its links down.
func (r *Ring) Start(i int) {
	p := &r.procs[i]
	if p.alive {
		return
	}
	p.reset(i)
	p.alive, p.hostUp = true, true
	p.state = StateOperational // as in totemsrp_instance_initialize, until the interface is up
	p.ring, p.oldRing, p.tokenRingSeq = ringOf(i, 0), ringOf(i, 0), 0
	p.members, p.receivedFlag = 0, true
	p.lastToken, p.frozenSince = r.now, r.now
	p.next = i
	r.emit(Event{Kind: ProcessorStarted, Node: i})
	r.coldLinks(i)
	r.startTick(i)
	r.startTraffic(i)
	p.state = StateGather // it was never in a ring, so this is not a disruption
	r.enterGather(p, CauseStart)
}

// Stop stops the daemon of processor i cleanly: it notifies the others (memb_leave_message_send).
func (r *Ring) Stop(i int) {
	p := &r.procs[i]
	if !p.alive {
		return
	}
	j := join{ringSeq: p.ring.Seq(), proc: p.procList &^ only(i), failed: p.failed | only(i), leave: true}
	for to := range r.procs {
		if to != i {
			r.sendJoinTo(p, to, &j)
		}
	}
	r.end(p, true)
}

// Kill ends the daemon of processor i without notice. Its host keeps running and reports the port as closed.
func (r *Ring) Kill(i int) { r.end(&r.procs[i], true) }

// PowerOff ends processor i and its host, which no longer responds.
func (r *Ring) PowerOff(i int) { r.end(&r.procs[i], false) }

func (r *Ring) end(p *proc, hostUp bool) {
	p.hostUp = hostUp
	if !p.alive {
		return
	}
	p.reset(p.index)
	p.hostUp = hostUp
	r.emit(Event{Kind: ProcessorStopped, Node: p.index})
}

// Pause stops processor i and its host for d, like a stalled virtual machine: packets wait and timers fire late.
func (r *Ring) Pause(i int, d time.Duration) {
	p := &r.procs[i]
	p.pausedSince = r.now
	p.pausedUntil = max(p.pausedUntil, r.now+int64(d))
}

// SetLink sets the state of the link from processor i to a peer, to follow a real knet. Afterwards the model updates it
// as usual.
func (r *Ring) SetLink(i, peer, link int, up bool) {
	p := &r.procs[i]
	if !p.alive || i == peer {
		return
	}
	lk := &r.linksOf(i, peer)[link]
	switch {
	case !up:
		r.linkDown(p, peer, link, lk)
	case !lk.connected:
		lk.pongs, lk.pongLast, p.linksDue = r.knet[link].pongs, r.now, r.now
		r.linkUp(p, peer, link, lk, true)
	}
}

// deferPaused postpones an event until its processor runs again. Membership messages that waited for more than half a
// token are dropped (exec/totemsrp.c, pause_flush).
func (r *Ring) deferPaused(p *proc, ev *event) {
	if ev.kind == kindJoin && p.pausedUntil-p.pausedSince > r.t.token/2 {
		r.forget(ev)
		return
	}
	e := *ev
	if e.kind == kindTimer {
		t := &p.timers[e.idx]
		if t.queued != e.at {
			return
		}
		t.queued = p.pausedUntil
	}
	e.at = p.pausedUntil
	if e.kind == kindTick {
		r.pushTick(e)
		return
	}
	r.push(e)
}
