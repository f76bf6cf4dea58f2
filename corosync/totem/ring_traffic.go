package totem

// SetBurst changes Traffic.Burst for processor i. The ring must have been created with bursts.
func (r *Ring) SetBurst(i, messages int) { r.cfg.Traffic.Burst[i] = messages }

// startTraffic starts the traffic of processor i at its own phase.
func (r *Ring) startTraffic(i int) {
	if r.t.every > 0 {
		r.arm(&r.procs[i], timerTraffic, r.now+1+r.phase(r.t.every, r.common[2]))
	}
}

// trafficDue sends a multicast of a service on p. During synchronization IPC returns "try again"; in all other states
// Corosync accepts and queues the message (exec/main.c, corosync_sending_allowed).
func (r *Ring) trafficDue(p *proc) {
	if r.t.until == 0 || r.now+r.t.every <= r.t.until {
		r.arm(p, timerTraffic, r.now+r.t.every)
	}
	messages := int32(1)
	if t := &r.cfg.Traffic; len(t.Burst) > 0 && (r.now+int64(p.index)*r.t.every)%int64(t.Period) < r.t.every { // the processors take turns
		messages += int32(t.Burst[p.index])
	}
	if p.transAck && p.state == StateOperational {
		p.deferred = max(p.deferred, messages)
		return
	}
	p.newQueue += messages
	r.cancelHold(p)
}

// cancelHold is token_hold_cancel_send: it asks the representative to pass on a held token.
func (r *Ring) cancelHold(p *proc) {
	if !p.held {
		return
	}
	p.held = false
	e := event{kind: kindHoldCancel, arg: uint64(p.ring)}
	r.spread(p, ClassMembership, e)
	r.sendSelf(p, e)
}

// onHoldCancel is message_handler_token_hold_cancel.
func (r *Ring) onHoldCancel(p *proc, ev *event) {
	if RingID(ev.arg) != p.ring {
		return
	}
	p.seqUnchanged = 0
	if p.isRep() {
		r.retransmitTimeout(p)
	}
}
