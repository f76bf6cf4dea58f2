package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// When the whole cluster is shut down, the last nodes lose quorum, and at its start the first nodes have none. This file
// distinguishes that from a fault. If no node has failed, the loss of quorum is tolerated for a while: the less this node has to
// lose, the longer.

// How long a node may be without quorum, while the others have left cleanly or have yet to start.
const (
	// restartWithin is for any node: a Corosync that is restarted is back by then.
	restartWithin = 5 * time.Second

	// shutdownWithin is for a node that cannot be fenced. It is far longer than the status of guests lags behind.
	shutdownWithin = time.Minute

	// idleShutdownWithin is for a node of Proxmox VE that cannot be fenced, and runs no guest.
	idleShutdownWithin = 5 * time.Minute
)

// shutdownState follows a loss of quorum until it counts as a fault.
type shutdownState struct {
	// LostAt is when this node lost its quorum, or the time for planned work ran out. It is zero while it has quorum.
	LostAt time.Time

	// patience is how long the loss of quorum is tolerated. It never shrinks: a node without quorum starts no guest and opens no
	// watchdog, but the sources that prove this stop during a shutdown.
	patience time.Duration

	// FaultAt is when the loss began to count as a fault. It is zero while planned work may explain it.
	FaultAt time.Time
}

// PlannedQuorumLoss reports whether this node has no quorum, and a shutdown or a start of the cluster still explains that.
func PlannedQuorumLoss(f *Facts) bool {
	return f.Daemon.Fresh && !f.Daemon.Quorate() && f.Shutdown.FaultAt.IsZero()
}

// stopGuestsWithin is how long the guests of a cluster may take to shut down after HA was stopped.
const stopGuestsWithin = time.Hour

// ShuttingDown reports whether the LRMs of all members were stopped on request, which is the first step of an orderly
// shutdown. An LRM writes that mode as its last status (HA/LRM.pm shutdown_request).
func ShuttingDown(f *Facts) bool {
	if !f.In.Proxmox.Known(proxmox.PartHA) {
		return false
	}

	var lastStop time.Time
	for _, l := range f.In.Proxmox.HA.LRMs {
		if f.Daemon.Member(f.NodeID(l.Node)) == checker.No || l.Mode == proxmox.LRMMaintenance { // An LRM keeps that mode when it stops.
			continue
		}
		if l.Mode != proxmox.LRMRestart && l.Mode != proxmox.LRMShutdown {
			return false
		}
		lastStop = instants.Later(lastStop, l.Stamp)
	}

	// If the cluster runs on for long without HA, somebody has changed the plan. A power failure must then page again.
	return f.Within(lastStop, stopGuestsWithin)
}

// readShutdown decides whether a loss of quorum is a fault. before is the danger of the last Step.
func readShutdown(f *Facts, s shutdownState, before *Danger) shutdownState {
	switch {
	case !f.Daemon.NoQuorum, f.In.Status.Daemon == corosync.DaemonStopped:
		return shutdownState{}
	case f.Daemon.quorumLost:
		s = shutdownState{LostAt: f.Now}
	case s.LostAt.IsZero(), !s.FaultAt.IsZero():
		return s
	case !f.Daemon.Fresh: // A Corosync that is being stopped does not answer. One that hangs is a fault of its own.
		return s
	}

	s.patience = max(s.patience, patience(f))

	costly := before.Has(outage.NoQuorum) || before.Has(outage.Lost)
	if costly || !s.mayBePlanned(f) || f.Ago(s.LostAt) >= s.patience {
		s.FaultAt = f.Now
		if f.Ago(s.LostAt) >= shutdownWithin { // The fault begins now, so that its cause has the time to show.
			s.LostAt = f.Now
		}
	}

	return s
}

// mayBePlanned reports whether the quorum has gone with nodes of which none has failed.
func (s *shutdownState) mayBePlanned(f *Facts) bool {
	missing := slices.DeleteFunc(slices.Clone(f.Peers), (*Peer).InRing)

	// If it is unknown how a peer has left, only a node without guests and watchdog gives it the benefit of the doubt.
	failed := func(p *Peer) bool {
		unseen := p.State.Left == NotLeft && (!p.State.SeenMember || p.State.LeftAt.IsZero())

		return p.State.InCut || Expelled(f, p) || (unseen && s.patience < idleShutdownWithin)
	}

	// Quorum that goes long after the last node has left goes for another reason, such as the QDevice.
	followsMembers := s.LostAt.Sub(f.Daemon.membersAt) <= QuorumAfterStart+restartWithin

	return len(missing) > 0 && followsMembers && !slices.ContainsFunc(missing, failed)
}

// patience returns for how long this node can do without quorum, by what is known of it now.
func patience(f *Facts) time.Duration {
	var own checker.HANode
	if f.HA != nil {
		if k := slices.IndexFunc(f.HA.Nodes, func(n checker.HANode) bool { return n.Name == f.OwnName }); k >= 0 {
			own = f.HA.Nodes[k]
		}
	}

	// No guest starts before the first quorum.
	justBooted := !f.Daemon.wasQuorate && f.Within(f.Booted, FirstStart+QuorumAfterStart)
	noGuests := justBooted || (f.In.Proxmox.Known(proxmox.PartGuests) && own.Guests == 0)

	switch {
	case own.Armed == checker.No && noGuests:
		return idleShutdownWithin
	case own.Armed == checker.No, f.In.NoWatchdog:
		return shutdownWithin
	}

	return restartWithin
}

// StoppedForShutdown reports whether the corosync-qdevice of a node has ended because the node shuts down. systemd stops
// it and the agent in the same moment, whereas Corosync runs on until the guests and HA have stopped.
func StoppedForShutdown(f *Facts, n deviceState) bool {
	const together = 5 * time.Second // Votequorum is read only every few seconds.

	p := f.Peer(n.Node)
	if n.Problem != checker.DeviceStopped || p == nil || !p.Leaving() {
		return false
	}

	return n.Seen.Sub(p.View.At).Abs() <= together && f.Ago(p.View.At) < lrmStoppedAfter
}
