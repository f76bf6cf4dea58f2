package scenario

import (
	"slices"
	"time"
)

// The states of the HA daemons, and the number of the manager's lock.
const (
	lrmIdle   = "wait_for_agent_lock"
	lrmActive = "active"
	lrmLost   = "lost_agent_lock"
	crmSlave  = "slave"
	crmMaster = "master"

	managerLock = 0
)

// start starts an HA daemon.
func (p *PVE) start(d *haDaemon, state string) {
	*d = haDaemon{program: d.program, run: running, state: state, mode: "active", next: p.now}
}

// due reports whether a daemon begins a round, or continues one. It cannot while /etc/pve makes it wait.
func (p *PVE) due(n *pveNode, d *haDaemon) bool {
	if d.run != running || n.awaits(&d.status, p.now) || p.now.Before(d.next) {
		return false
	}
	if d.trying.IsZero() {
		d.trying = p.now
	}
	return n.write() != waits && !n.awaits(&messages{1, d.trying}, p.now)
}

// sleep ends a round.
func (p *PVE) sleep(d *haDaemon, pause time.Duration) {
	d.trying, d.next = time.Time{}, p.now.Add(pause)
}

// takeLock gets or renews a lock, as HA/Env/PVE2.pm get_pve_lock does.
func (p *PVE) takeLock(n *pveNode, d *haDaemon, which uint32) bool {
	l := p.shared.locks[which]
	own := l.owner == d && !d.locked.IsZero() && p.now.Sub(d.locked) < lockExpires
	if n.write() != succeeds || !own && !l.at.IsZero() && p.now.Sub(l.at) <= lockExpires {
		return false
	}

	p.setLock(which, lock{p.now, d})
	return true
}

func (p *PVE) setLock(which uint32, l lock) {
	p.shared.locks = slices.Clone(p.shared.locks)
	p.shared.locks[which] = l
}

// renew renews a daemon's own lock and then its watchdog.
func (p *PVE) renew(n *pveNode, d *haDaemon, which uint32) bool {
	got := p.takeLock(n, d, which)
	if got {
		d.locked, d.fed = p.now, p.now
	}

	switch {
	case which == managerLock: // the agent does not read the log of the CRM
	case got && !d.hasLock:
		p.logf(n, d.program, "successfully acquired lock 'ha_agent_%s_lock'", n.Name)
	case !got && d.hasLock:
		p.logf(n, d.program, "lost lock 'ha_agent_%s_lock - cfs lock update failed - Permission denied", n.Name)
	}
	d.hasLock = got
	return got
}

// retries reports whether a daemon tries a failed renewal again in a second.
func (p *PVE) retries(d *haDaemon) bool {
	d.next = p.now.Add(time.Second)
	return p.now.Sub(d.trying) < haRetry
}

// release closes a daemon's watchdog, releases its lock and ends it.
func (p *PVE) release(d *haDaemon, which uint32) {
	if d.hasLock {
		p.setLock(which, lock{})
	}
	d.run, d.fed, d.hasLock = notRunning, time.Time{}, false
}

// has reports whether a node has a service in that state.
func (db *database) has(node uint32, state string) bool {
	return slices.ContainsFunc(db.services, func(v haService) bool { return v.node == node && v.state == state })
}

// stepLRM runs a round of HA/LRM.pm work.
func (p *PVE) stepLRM(n *pveNode) {
	d := &n.lrm
	if !p.due(n, d) {
		return
	}

	fenced := n.db.nodes[n.ID].state == "fence"
	switch {
	case d.state == lrmActive && !fenced && !p.renew(n, d, n.ID):
		if p.retries(d) {
			return
		}
		d.state = lrmLost
	case d.state == lrmActive && fenced:
		d.state = lrmLost
	case d.state == lrmLost && !fenced && p.renew(n, d, n.ID):
		d.state = lrmActive
	case d.state == lrmIdle && !fenced && d.mode == "active" && n.db.has(n.ID, "started") && p.renew(n, d, n.ID):
		d.state = lrmActive
	}

	n.awaitsLRM = n.awaitsLRM && d.state != lrmActive

	if d.state != lrmLost {
		p.writeStatus(n)
		d.status = messages{fileMessages, p.now}
	}

	done := d.mode == "shutdown" || d.mode == "restart" && (d.state == lrmIdle || !n.db.has(n.ID, "started"))
	switch {
	case done && d.state != lrmLost:
		p.release(d, n.ID)
	case d.state == lrmActive:
		p.sleep(d, haRound)
	default:
		p.sleep(d, haRetry)
	}
}

// writeStatus writes lrm_status.
func (p *PVE) writeStatus(n *pveNode) {
	if n.write() == succeeds {
		p.shared.lrms = slices.Clone(p.shared.lrms)
		p.shared.lrms[n.ID] = lrmStatus{n.lrm.state, n.lrm.mode, p.now}
	}
}

// stopLRM tells the LRM to stop. The mode is "restart", also for a reboot, or "shutdown".
func (p *PVE) stopLRM(n *pveNode, mode string) {
	n.lrm.mode = mode
	p.writeStatus(n)
}

// stepCRM runs a round of HA/CRM.pm work.
func (p *PVE) stepCRM(n *pveNode) {
	d := &n.crm
	if !p.due(n, d) {
		return
	}

	switch {
	case d.mode == "shutdown":
		p.release(d, managerLock)
	case !n.db.has(n.ID, "fence") && len(n.db.services) > 0 && p.renew(n, d, managerLock):
		if d.state != crmMaster {
			d.state, d.masterSince = crmMaster, p.now
		}
		p.manage(n)
		d.status = messages{fileMessages, p.now}
		p.sleep(d, haRound)
	case d.state == crmMaster && p.retries(d):
	default: // a manager that has lost its lock closes its watchdog
		d.state, d.fed = crmSlave, time.Time{}
		p.sleep(d, haRetry)
	}
}

// manage runs a round of HA/Manager.pm.
func (p *PVE) manage(manager *pveNode) {
	db := &p.shared
	db.master, db.managed = manager.Name, p.now
	db.nodes, db.services = slices.Clone(db.nodes), slices.Clone(db.services)

	for _, n := range p.nodes {
		status := &db.nodes[n.ID]
		online := slices.Contains(manager.online, n.ID)
		mode := db.lrms[n.ID].mode
		offlineFor := min(p.now.Sub(status.seen), p.now.Sub(manager.crm.masterSince)) // HA/NodeStatus.pm node_is_offline_delayed

		switch {
		case status.state == "fence":
			p.recover(manager, n)
		case online:
			*status = nodeStatus{"online", p.now}
		case offlineFor >= fenceDelay && db.has(n.ID, "started"):
			status.state = "fence"
			db.setState(n.ID, func(haService) string { return "fence" })
		default:
			status.state = "unknown"
		}

		switch {
		case status.state == "fence":
		case mode == "restart":
			db.setState(n.ID, func(haService) string { return "freeze" })
		case online:
			db.setState(n.ID, haService.wanted)
		}
	}
}

// recover moves the services of a fenced node to the manager's, once that has the lock of the node.
func (p *PVE) recover(manager, n *pveNode) {
	if !p.takeLock(manager, &manager.crm, n.ID) {
		return
	}

	p.shared.nodes[n.ID].state = "unknown"
	for k, v := range p.shared.services {
		if v.node == n.ID {
			p.shared.services[k] = haService{v.vmid, manager.ID, v.wanted()}
		}
	}
}

// setState sets the state of all services of a node.
func (db *database) setState(node uint32, state func(haService) string) {
	for k, v := range db.services {
		if v.node == node {
			db.services[k].state = state(v)
		}
	}
}

// wanted returns the state that is configured for a service. Guests whose id ends in 2 or 4 are stopped.
func (v haService) wanted() string {
	if last := v.vmid % 10; last == 2 || last == 4 {
		return "stopped"
	}
	return "started"
}

// guests returns all guests; those outside of HA have no state.
func (p *PVE) guests(db *database) []haService {
	all := slices.Clone(db.services)
	for _, n := range p.nodes {
		all = append(all, haService{vmid: 100*int(n.ID) + 3, node: n.ID}, haService{vmid: 100*int(n.ID) + 4, node: n.ID})
	}
	return all
}

// runningGuests counts the guests that run on a node.
func (p *PVE) runningGuests(node uint32) (count int) {
	for _, g := range p.guests(&p.shared) {
		if g.node == node && g.wanted() == "started" {
			count++
		}
	}
	return count
}
