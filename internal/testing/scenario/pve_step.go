package scenario

import "time"

// Step advances the simulation for a player outside this package. It switches off the nodes whose watchdog fires, and
// returns them. ring gives the state of a node's Corosync, and whether no message goes around its ring.
func (p *PVE) Step(now time.Time, ring func(node uint32) (d Daemon, stalled bool)) (reset []uint32) {
	reset = p.step(now, func(node uint32) ringState {
		d, stalled := ring(node)
		return ringState{Daemon: d, stalled: stalled}
	})

	for _, node := range reset {
		p.do(func() { p.powerOff(p.node(node)) })
	}
	return reset
}

// Restart switches a node off and on again, with its watchdog-mux and pmxcfs. HA's daemons stay off.
func (p *PVE) Restart(node uint32) {
	p.do(func() {
		n := p.node(node)
		p.powerOff(n)
		p.boot(n)
		p.startPmxcfs(n)
	})
}

// RestartWithoutGuests is Restart. The node's guests of HA stay down until its LRM has its lock again.
func (p *PVE) RestartWithoutGuests(node uint32) {
	p.Restart(node)
	p.do(func() { p.node(node).awaitsLRM = true })
}

// RenewLocks lets all locks last for their whole time from now. After all nodes were fenced, real daemons took that long from
// the return of the quorum.
func (p *PVE) RenewLocks() {
	p.do(func() {
		for which, l := range p.shared.locks {
			p.setLock(uint32(which), lock{p.now, l.owner})
		}
	})
}

// StartHA starts the CRM and the LRM of a node that has booted.
func (p *PVE) StartHA(node uint32) {
	p.do(func() {
		if n := p.node(node); n.on {
			p.start(&n.crm, crmSlave)
			p.start(&n.lrm, lrmIdle)
		}
	})
}
