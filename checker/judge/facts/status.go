package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// pvestatd asks all storages of its node in turn, and reports nothing more while one of them hangs (pve-manager
// Service/pvestatd.pm update_status). As with HA's daemons, what counts is for how long this node has seen no change.

// statusStaleAfter is far longer than a round of pvestatd that gives up on a storage which is merely offline.
const statusStaleAfter = 12 * proxmox.StatusRound

// nodeStatuses is what one Step passes to the next about the reports of pvestatd.
type nodeStatuses struct {
	// Waits is stored, so that the restart of an agent does not end an incident.
	Waits []statusWait `json:",omitempty"`

	// read is the time of the last reading by its source, and seen is when this agent got it.
	read, seen time.Time
}

// statusWait is the last report of a node.
type statusWait struct {
	Node   string
	Stamp  int64
	Since  time.Time
	Lasted time.Duration
}

func (w statusWait) stale() bool { return w.Lasted >= statusStaleAfter }

// readStatuses continues the waits with each new reading. While this node cannot see reports, it keeps the stale ones.
func readStatuses(f *Facts, prev nodeStatuses) nodeStatuses {
	pve := &f.In.Proxmox
	if !pve.Known(proxmox.PartRunning) || pve.Quorate != checker.Yes || LacksQuorum(f) || f.Unrest.blocksWrites() {
		return nodeStatuses{Waits: slices.DeleteFunc(slices.Clone(prev.Waits), func(w statusWait) bool { return !w.stale() })}
	}

	next := nodeStatuses{read: pve.Origins[proxmox.PartRunning].At, seen: f.Now}
	if next.read.Equal(prev.read) {
		return prev
	}

	passed := min(f.Ago(prev.seen), proxmox.StatusRound*3/2)
	for _, n := range pve.Nodes {
		k := slices.IndexFunc(prev.Waits, func(w statusWait) bool { return w.Node == n.Name })
		if !CanWriteClusterFS(f, n.Name) || (k < 0 && pve.Reported == nil) {
			continue
		}

		w := statusWait{Node: n.Name, Stamp: pve.Reported[n.Name], Since: f.Now}
		if expired := w.Stamp == 0; k >= 0 && (expired || w.Stamp == prev.Waits[k].Stamp) { // pmxcfs drops old reports.
			w = prev.Waits[k]
			w.Lasted += passed
		}
		next.Waits = append(next.Waits, w)
	}

	return next
}

// StaleStatuses returns the nodes that have stopped reporting. A disk that stops pmxcfs has its own incident.
func StaleStatuses(f *Facts) (stale []statusWait) {
	for _, w := range f.statuses.Waits {
		if id := f.NodeID(w.Node); w.stale() && id != 0 && !f.DiskOf(id).StopsPmxcfs() {
			stale = append(stale, w)
		}
	}

	return stale
}
