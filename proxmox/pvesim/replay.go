package pvesim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// This file lets the simulated daemons follow the journal of real ones.

// Mute keeps the simulation from logging, or lets it log again.
func (c *Cluster) Mute(muted bool) { c.do(func() { c.muted = muted }) }

// KeepTime gives the daemons of a node the rhythm of real ones: these have renewed their watchdog at one time, and
// watchdog-mux has warned at another. It does that in the 51st second after a renewal. Either time may be zero.
func (c *Cluster) KeepTime(id uint32, now, renewed, warned time.Time) {
	c.on(id, func(n *node) {
		c.now = now
		if !warned.IsZero() {
			n.mux.next = now.Truncate(time.Second).Add(time.Duration(warned.Nanosecond()))
			renewed = cmp.Or(renewed, warned.Add(-(muxWarnsAt+1)*time.Second))
		}

		if !renewed.IsZero() {
			n.lrm.next = now.Add(renewed.Sub(now) % Round)
			n.crm.next = n.lrm.next
		}
	})
}

// Follow adds a real line to the journal of a node, and lets its daemons do what the line says.
func (c *Cluster) Follow(id uint32, e logs.Event) {
	c.on(id, func(n *node) {
		n.log = append(n.log, e)

		switch says := func(words string) bool { return strings.Contains(e.Text, words) }; {
		case says("teardown filesystem"):
			n.pmxcfs = notRunning
		case says("resolved node name"):
			c.startPmxcfs(n)
		case says("clean exit"):
			n.mux.disabled = true
		case e.Program == n.crm.program && says("starting server"):
			c.start(&n.crm, crmSlave)
		case e.Program == n.crm.program:
			c.end(&n.crm, managerLock)
		case e.Program == n.lrm.program:
			c.followLRM(n, e)
		}
	})
}

// followLRM lets the simulated LRM do what a line of the real one says.
func (c *Cluster) followLRM(n *node, e logs.Event) {
	d := &n.lrm

	switch says := func(words string) bool { return strings.Contains(e.Text, words) }; {
	case says("starting server"):
		c.start(d, lrmIdle)
	case says("shutdown LRM"):
		c.stopLRM(n, "shutdown")
	case says("restart LRM"), says("reboot LRM"):
		c.stopLRM(n, "restart")
	case e.Kind == logs.LockLost: // it tries again when the real one has
		d.run = blocked
	case e.Kind == logs.LockAcquired && (d.run == blocked || d.fed.IsZero()):
		c.shared.locks = slices.Clone(c.shared.locks)
		c.giveLock(d, n.ID, lrmActive)
		d.run, d.mode = running, "active"
		c.writeStatus(n)
		c.sleep(d, Round)
	case says("watchdog closed") && d.mode == "active": // disarmed, or in maintenance: it stays idle
		c.end(d, n.ID)
		d.run, d.state, d.mode = running, lrmIdle, "disarm"
	case says("watchdog closed"):
		c.end(d, n.ID)
	}
}
