package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// When the whole cluster is shut down, the last nodes lose their quorum, and at its start the first ones have none.
// This file tells that from a fault. If no node has failed, the loss of quorum may last for a while: the less this node
// has to lose, the longer.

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
	// lostAt is when this node lost its quorum, or the time for planned work ran out. It is zero while it has quorum.
	lostAt time.Time

	// patience is how long the loss may last. It never shrinks, because a node without quorum starts no guest and opens
	// no watchdog, whereas the sources that show this end in a shutdown.
	patience time.Duration

	// faultAt is when the loss began to count as a fault. It is zero while planned work may explain it.
	faultAt time.Time
}

// readShutdown decides whether a loss of quorum is a fault. open are the incidents of the last Step.
func readShutdown(f *facts, s shutdownState, open []Incident) shutdownState {
	switch {
	case !f.daemon.noQuorum, f.in.Status.Daemon == corosync.DaemonStopped:
		return shutdownState{}
	case f.daemon.quorumLost:
		s = shutdownState{lostAt: f.now}
	case s.lostAt.IsZero(), !s.faultAt.IsZero():
		return s
	case !f.daemon.fresh: // A Corosync that is being stopped does not answer. One that hangs is a fault of its own.
		return s
	}

	s.patience = max(s.patience, patience(f))

	costly := slices.ContainsFunc(open, func(i Incident) bool { return i.NoQuorum || len(i.Lost) > 0 })
	if costly || !s.mayBePlanned(f) || f.ago(s.lostAt) >= s.patience {
		s.faultAt = f.now
		if f.ago(s.lostAt) >= shutdownWithin { // The fault begins now, so that its cause has the time to show.
			s.lostAt = f.now
		}
	}

	return s
}

// mayBePlanned reports whether the quorum has gone with nodes of which none has failed.
func (s *shutdownState) mayBePlanned(f *facts) bool {
	missing := slices.DeleteFunc(slices.Clone(f.peers), (*peer).inRing)

	// Only an idle node waits for a peer of which it does not know how that has left.
	failed := func(p *peer) bool {
		unseen := p.state.Left == notLeft && (!p.state.seenMember || p.state.leftAt.IsZero())

		return p.state.InCut || expelled(f, p) || unseen && s.patience < idleShutdownWithin
	}

	// Quorum that goes long after the last node has left goes for another reason, such as the QDevice.
	followsMembers := s.lostAt.Sub(f.daemon.membersAt) <= formTime+restartWithin

	return len(missing) > 0 && followsMembers && !slices.ContainsFunc(missing, failed)
}

// patience returns for how long this node can do without quorum, by what is known of it now.
func patience(f *facts) time.Duration {
	var own HANode
	if f.ha != nil {
		if k := slices.IndexFunc(f.ha.Nodes, func(n HANode) bool { return n.Name == f.ownName }); k >= 0 {
			own = f.ha.Nodes[k]
		}
	}

	// No guest starts before the first quorum.
	justBooted := !f.daemon.wasQuorate && f.within(f.booted, firstStart+formTime)
	noGuests := justBooted || f.in.Proxmox.Known(proxmox.PartGuests) && own.Guests == 0

	switch {
	case own.Armed == No && noGuests:
		return idleShutdownWithin
	case own.Armed == No, f.in.NoWatchdog:
		return shutdownWithin
	}

	return restartWithin
}
