package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// When a node joins, the pmxcfs of one member sends it all files that it lacks (pve-cluster, dcdb.c). Until that transfer
// ends, neither of the two can write to /etc/pve, so their HA services seem to hang. If the sender leaves, another member starts
// the transfer again from the beginning. A restart of a service therefore does not help.

const (
	// transferBeginsWithin is the time from a new membership to the last write before the transfer. The pmxcfs of the
	// new member must connect to Corosync first.
	transferBeginsWithin = 15 * time.Second

	// joinLasts is for how long a new member may still lack the database, while one sender after the other is fenced.
	joinLasts = 10 * time.Minute
)

// joinedAt returns when a node has last joined this membership. It is zero if this agent has not seen that.
func joinedAt(f *Facts) (at time.Time) {
	for _, p := range f.Peers {
		if p.Member == checker.Yes {
			at = instants.Later(at, p.State.JoinedAt)
		}
	}

	return at
}

// Newcomers returns the members that may still be waiting for the database, or nil if this agent cannot tell them.
func Newcomers(f *Facts) []checker.NodeRef {
	joined := PeersWith(f, func(f *Facts, p *Peer) bool { return p.Member == checker.Yes && f.Within(p.State.JoinedAt, joinLasts) })

	// All other members are new to a node that joins, but also to an agent that has only just started or read a new nodelist.
	if len(joined) > 1 && len(joined) == len(f.Daemon.Members)-1 {
		return nil
	}

	return joined
}

// waitsForTransfer reports whether that transfer explains a countdown, which would otherwise be blamed on a service.
func (m *haState) waitsForTransfer(f *Facts, n *nodeFence, node *haNodeState) bool {
	written := lastWrite(&n.in)

	switch cause := n.out.Cause; {
	case !cause.WaitsForRing(), cause == proxmox.FenceRing:
		return false
	case cause == proxmox.FenceRepaired && !written.After(node.Interrupted): // The node is recovering from a fault of its own.
		return false
	case cause == proxmox.FenceCRMBlocked:
		written = n.in.Managed
	}

	switch recorded := m.recordedCause(node.Name); {
	case recorded == proxmox.FenceJoin:
		return true
	case recorded.WaitsForRing() && checker.CauseWords(recorded).Fault != incident.Unknown: // The service hung before the join.
		return false
	}

	changed := f.Daemon.membersAt

	return f.Within(joinedAt(f), joinLasts) && f.Within(changed, proxmox.WatchdogTimeout) && written.Before(changed.Add(transferBeginsWithin))
}

// stalledByJoin reports whether a watchdog counts down because of that transfer.
func stalledByJoin(resets []ResetState) bool {
	return slices.ContainsFunc(resets, func(r ResetState) bool { return r.Running() && r.Cause == string(proxmox.FenceJoin) })
}
