package pvesim

import "time"

// armed reports whether a client holds the watchdog.
func (n *node) armed() bool { return !n.lrm.fed.IsZero() || !n.crm.fed.IsZero() }

// stepMux advances watchdog-mux, and reports whether the device resets the node.
func (c *Cluster) stepMux(n *node) bool {
	m := &n.mux
	if m.gaveUp && c.now.Sub(m.fed) >= DeviceFires {
		return true
	}
	if m.disabled || m.exited || c.now.Before(m.next) {
		return false
	}
	m.next = c.now.Add(time.Second)

	if m.gaveUp {
		m.exited = true
		c.logf(n, "watchdog-mux", "exit watchdog-mux with active connections")
		return false
	}

	for _, d := range []*haDaemon{&n.lrm, &n.crm} {
		switch silent := c.now.Unix() - d.fed.Unix(); {
		case d.fed.IsZero():
		case silent > muxExpiresAt:
			m.gaveUp = true
			c.logf(n, "watchdog-mux", "client (PID 257) watchdog expired - disable watchdog updates")
		case silent > muxWarnsAt && !d.warned:
			d.warned = true
			c.logf(n, "watchdog-mux", "client (PID 257) watchdog is about to expire")
		case silent <= muxWarnsAt && d.warned:
			d.warned = false
			c.logf(n, "watchdog-mux", "client (PID 257) watchdog was updated before expiring")
		}
	}

	if !m.gaveUp {
		m.fed = c.now
	}
	return false
}

// kill ends an HA daemon without letting it close its watchdog.
func (c *Cluster) kill(n *node, d *haDaemon) {
	d.run = notRunning
	if !d.fed.IsZero() {
		n.mux.gaveUp = true
		c.logf(n, "watchdog-mux", "client (PID 257) did not stop watchdog - disable watchdog updates")
	}
}
