package explain

import (
	"cmp"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file chooses how Corosync is restarted.

// restart returns the procedure that fits the software in these logs.
func (l *Logs) restart(order corosync.RestartOrder) proxmox.Restart {
	return proxmox.Restart{Order: order, WithoutProxmox: l.pacemaker()}
}

// unappliedKeys returns what reloads could not change on the nodes of a fault. A restart applies all of it at once, also
// what an earlier or a later reload has refused.
func (f *fault) unappliedKeys() (keys []string) {
	for _, n := range f.nodes {
		for _, s := range n.between(time.Time{}, n.until(), logs.RestartNeeded, configIgnored) {
			switch {
			case s.Kind == logs.RestartNeeded:
				keys = appendNew(keys, cmp.Or(s.Value("key"), "the address of link "+s.Value("link")))
			case s.row != nil && s.row.text == reloadRefused:
				keys = appendNew(keys, "the transport or the encryption")
			}
		}
	}

	return keys
}

// restartOrder returns the order of restarts that is safe for all of these keys.
func (f *fault) restartOrder() corosync.RestartOrder {
	order := corosync.OneAtATime
	for _, key := range f.unappliedKeys() {
		order = max(order, corosync.RestartOrderOf(key))
	}

	return order
}

const reloadRefused = "a reload cannot make this change"
