package pvesim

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
func (c *Cluster) start(d *haDaemon, state string) {
	*d = haDaemon{program: d.program, run: running, state: state, mode: "active", next: c.now}
}

// due reports whether a daemon begins a round, or continues one. It cannot while /etc/pve makes it wait.
func (c *Cluster) due(n *node, d *haDaemon) bool {
	if d.run != running || n.awaits(&d.status, c.now) || c.now.Before(d.next) {
		return false
	}
	if d.trying.IsZero() {
		d.trying = c.now
	}
	return n.write() != waits && !n.awaits(&messages{1, d.trying}, c.now)
}

// sleep ends a round.
func (c *Cluster) sleep(d *haDaemon, pause time.Duration) {
	d.trying, d.next = time.Time{}, c.now.Add(pause)
}

// takeLock gets or renews a lock, as HA/Env/PVE2.pm get_pve_lock does.
func (c *Cluster) takeLock(n *node, d *haDaemon, which uint32) bool {
	l := c.shared.locks[which]
	own := l.owner == d && !d.locked.IsZero() && c.now.Sub(d.locked) < LockExpires
	if n.write() != succeeds || !own && !l.at.IsZero() && min(c.now.Sub(l.at), c.locksKnownFor(n)) <= LockExpires {
		return false
	}

	c.setLock(which, lock{c.now, d})
	return true
}

// locksKnownFor returns how long any pmxcfs on the side of a node has seen the locks. After all nodes were fenced, real
// daemons got their locks two minutes after the return of the quorum, however old these were.
func (c *Cluster) locksKnownFor(n *node) (longest time.Duration) {
	for _, id := range n.online {
		if since := c.node(id).knowsLocks; !since.IsZero() {
			longest = max(longest, c.now.Sub(since))
		}
	}
	return longest
}

func (c *Cluster) setLock(which uint32, l lock) {
	c.shared.locks = slices.Clone(c.shared.locks)
	c.shared.locks[which] = l
}

// renew renews a daemon's own lock and then its watchdog.
func (c *Cluster) renew(n *node, d *haDaemon, which uint32) bool {
	got := c.takeLock(n, d, which)
	if got {
		d.locked, d.fed = c.now, c.now
	}

	switch {
	case which == managerLock: // the agent does not read the log of the CRM
	case got && !d.hasLock:
		c.logf(n, d.program, "successfully acquired lock 'ha_agent_%s_lock'", n.Name)
	case !got && d.hasLock:
		c.logf(n, d.program, "lost lock 'ha_agent_%s_lock - cfs lock update failed - Permission denied", n.Name)
	}
	d.hasLock = got
	return got
}

// retries reports whether a daemon tries a failed renewal again in a second.
func (c *Cluster) retries(d *haDaemon) bool {
	d.next = c.now.Add(time.Second)
	return c.now.Sub(d.trying) < haRetry
}

// release closes a daemon's watchdog, and releases its lock.
func (c *Cluster) release(d *haDaemon, which uint32) {
	if d.hasLock {
		c.setLock(which, lock{})
	}
	d.fed, d.hasLock = time.Time{}, false
}

// end lets a daemon exit cleanly.
func (c *Cluster) end(d *haDaemon, which uint32) {
	c.release(d, which)
	d.run = notRunning
}

// has reports whether a node has a service in that state.
func (db *database) has(node uint32, state string) bool {
	return slices.ContainsFunc(db.services, func(v guest) bool { return v.Node == node && v.state == state })
}

// stepLRM runs a round of HA/LRM.pm work.
func (c *Cluster) stepLRM(n *node) {
	d := &n.lrm
	if !c.due(n, d) {
		return
	}

	switch {
	case d.mode == "active" && n.db.disarm != "":
		d.mode = "disarm"
	case d.mode == "disarm" && n.db.disarm == "" && !c.muted: // In a replay, the lines of the real LRM say when it is armed again.
		d.mode = "active"
	}

	fenced := n.db.nodes[n.ID].state == "fence"
	switch {
	case d.state == lrmActive && !fenced && !c.renew(n, d, n.ID):
		if c.retries(d) {
			return
		}
		d.state = lrmLost
	case d.state == lrmActive && fenced:
		d.state = lrmLost
	case d.state == lrmActive && d.mode == "disarm":
		c.release(d, n.ID)
		d.state = lrmIdle
	case d.state == lrmLost && !fenced && c.renew(n, d, n.ID):
		d.state = lrmActive
	case d.state == lrmIdle && !fenced && d.mode == "active" && n.db.has(n.ID, "started") && c.renew(n, d, n.ID):
		d.state = lrmActive
	}

	if d.state == lrmActive {
		c.startGuests(n, n.db.services)
	}
	if d.state != lrmLost {
		c.writeStatus(n)
		d.status = messages{fileMessages, c.now}
	}

	done := d.mode == "shutdown" || d.mode == "restart" && (d.state == lrmIdle || !n.db.has(n.ID, "started"))
	switch {
	case done && d.state != lrmLost:
		c.end(d, n.ID)
	case d.state == lrmActive:
		c.sleep(d, Round)
	default:
		c.sleep(d, haRetry)
	}
}

// writeStatus writes lrm_status.
func (c *Cluster) writeStatus(n *node) {
	if n.write() == succeeds {
		c.shared.lrms = slices.Clone(c.shared.lrms)
		c.shared.lrms[n.ID] = lrmStatus{n.lrm.state, n.lrm.mode, c.now}
	}
}

// stopLRM tells the LRM to stop. The mode is "restart", also for a reboot, or "shutdown".
func (c *Cluster) stopLRM(n *node, mode string) {
	n.lrm.mode = mode
	c.writeStatus(n)
}

// stepCRM runs a round of HA/CRM.pm work.
func (c *Cluster) stepCRM(n *node) {
	d := &n.crm
	if !c.due(n, d) {
		return
	}

	switch {
	case d.mode == "shutdown":
		c.end(d, managerLock)
	case !n.db.has(n.ID, "fence") && len(n.db.services) > 0 && c.renew(n, d, managerLock):
		if d.state != crmMaster {
			d.state, d.masterSince = crmMaster, c.now
		}
		if c.manage(n); c.shared.disarm == "disarmed" { // The manager keeps its lock, but closes its watchdog.
			d.fed = time.Time{}
		}
		d.status = messages{fileMessages, c.now}
		c.sleep(d, Round)
	case d.state == crmMaster && c.retries(d):
	default: // a manager that has lost its lock closes its watchdog
		d.state, d.fed = crmSlave, time.Time{}
		c.sleep(d, haRetry)
	}
}

// manage runs a round of HA/Manager.pm.
func (c *Cluster) manage(manager *node) {
	db := &c.shared
	db.master, db.managed = manager.Name, c.now
	db.nodes, db.services = slices.Clone(db.nodes), slices.Clone(db.services)
	c.followDisarming(manager)

	for _, n := range c.nodes {
		status := &db.nodes[n.ID]
		online := slices.Contains(manager.online, n.ID)
		mode := db.lrms[n.ID].mode
		offlineFor := min(c.now.Sub(status.seen), c.now.Sub(manager.crm.masterSince)) // HA/NodeStatus.pm node_is_offline_delayed

		switch {
		case status.state == "fence":
			c.recover(manager, n)
		case online:
			*status = nodeStatus{"online", c.now}
		case offlineFor >= FenceDelay && db.has(n.ID, "started"):
			status.state = "fence"
			db.setState(n.ID, func(guest) string { return "fence" })
		default:
			status.state = "unknown"
		}

		switch {
		case status.state == "fence":
		case mode == "restart", db.disarm != "":
			db.setState(n.ID, func(guest) string { return "freeze" })
		case online:
			db.setState(n.ID, guest.wanted)
		}
	}
}

// followDisarming sets the state of the disarming, as HA/Manager.pm handle_disarm does.
func (c *Cluster) followDisarming(manager *node) {
	db := &c.shared
	armed := func(id uint32) bool { return db.lrms[id].mode != "disarm" }

	switch {
	case !c.disarm:
		db.disarm = ""
	case db.disarm == "":
		db.disarm = "disarming"
	case !slices.ContainsFunc(manager.online, armed):
		db.disarm = "disarmed"
	}
}

// recover moves the services of a fenced node to the manager's, once that has the lock of the node.
func (c *Cluster) recover(manager, n *node) {
	if !c.takeLock(manager, &manager.crm, n.ID) {
		return
	}

	c.shared.nodes[n.ID].state = "unknown"
	for k, v := range c.shared.services {
		if v.Node == n.ID {
			c.shared.services[k].Node, c.shared.services[k].state = manager.ID, v.wanted()
		}
	}
}

// setState sets the state of all services of a node.
func (db *database) setState(node uint32, state func(guest) string) {
	for k, v := range db.services {
		if v.Node == node {
			db.services[k].state = state(v)
		}
	}
}

// wanted returns the state that is configured for a guest.
func (g guest) wanted() string {
	if g.Stopped {
		return "stopped"
	}
	return "started"
}

func (c *Cluster) guests(db *database) []guest { return slices.Concat(db.services, c.unmanaged) }

// startGuests starts those of some guests that should run on a node.
func (c *Cluster) startGuests(n *node, guests []guest) {
	for _, g := range guests {
		if c.down[g.ID] && g.Node == n.ID && (!g.HA || g.state == "started") {
			delete(c.down, g.ID)
			c.restarted[g.ID] = c.now
		}
	}
}
