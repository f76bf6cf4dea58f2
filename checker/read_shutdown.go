package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// When the whole cluster is shut down, the last nodes lose their quorum, and at its start the first ones have none.
// This file tells that from a fault: no node was lost, and this one has nothing to lose.

// How long a node may be without quorum, while the others have left cleanly or have yet to start.
const (
	// restartWithin is for any node: a Corosync that is restarted is back by then.
	restartWithin = 5 * time.Second

	// shutdownWithin is for a host without a watchdog, whose peers were shut down as a whole.
	shutdownWithin = time.Minute

	// idleShutdownWithin is for a node of Proxmox VE that runs no guest, and cannot be fenced.
	idleShutdownWithin = 5 * time.Minute
)

// shutdownState follows a loss of quorum until it counts as a fault.
type shutdownState struct {
	// lostAt is when this node lost its quorum, or the time for planned work ran out. It is zero while it has quorum.
	lostAt time.Time

	// idle says that the node had nothing to lose then. Without quorum it can start nothing.
	idle bool

	// faultAt is when the loss began to count as a fault. It is zero while planned work may explain it.
	faultAt time.Time
}

// readShutdown decides whether a loss of quorum is a fault. open are the incidents of the last Step.
func readShutdown(f *facts, s shutdownState, open []Incident) shutdownState {
	switch {
	case !f.daemon.noQuorum, f.in.Status.Daemon == corosync.DaemonStopped:
		return shutdownState{}
	case f.daemon.quorumLost:
		s = shutdownState{lostAt: f.now, idle: hasNothingToLose(f)}
	case s.lostAt.IsZero(), !s.faultAt.IsZero():
		return s
	}

	costly := slices.ContainsFunc(open, func(i Incident) bool { return i.NoQuorum || len(i.Lost) > 0 })
	if costly || f.ago(s.lostAt) >= s.patience(f) {
		s.faultAt = f.now
		if f.ago(s.lostAt) >= shutdownWithin { // The fault begins now, so that its cause has the time to show.
			s.lostAt = f.now
		}
	}

	return s
}

// patience returns for how long planned work may explain the loss of quorum.
func (s *shutdownState) patience(f *facts) time.Duration {
	missing := slices.DeleteFunc(slices.Clone(f.peers), func(p *peer) bool { return p.member != No })

	failed := func(p *peer) bool { return p.state.InCut || expelled(f, p) }
	unseen := func(p *peer) bool { return p.state.Left == notLeft && (!p.state.seenMember || p.state.leftAt.IsZero()) }

	// The goodbye of an agent may arrive after that of its Corosync.
	stillUp := func(p *peer) bool {
		return p.heard && !p.out && !p.leaving() && !f.within(p.state.leftAt, restartWithin)
	}

	// Quorum that goes long after the last node has left goes for another reason, such as the QDevice.
	followsMembers := s.lostAt.Sub(f.daemon.membersAt) <= formTime+restartWithin

	switch {
	case len(missing) == 0, !followsMembers, slices.ContainsFunc(missing, failed):
		return 0
	case s.idle:
		return idleShutdownWithin
	case slices.ContainsFunc(missing, unseen):
		return 0
	case f.in.NoWatchdog && !slices.ContainsFunc(missing, stillUp):
		return shutdownWithin
	}

	return restartWithin
}

// hasNothingToLose reports whether this is a node of Proxmox VE that is known to hold no watchdog and to run no guest.
func hasNothingToLose(f *facts) bool {
	if f.ha == nil {
		return false
	}

	k := slices.IndexFunc(f.ha.Nodes, func(n HANode) bool { return n.Name == f.ownName })
	if k < 0 || f.ha.Nodes[k].Armed != No {
		return false
	}

	// No guest starts before the first quorum.
	justBooted := !f.daemon.wasQuorate && f.within(f.booted, firstStart+formTime)

	return justBooted || f.in.Proxmox.Known(proxmox.PartGuests) && f.ha.Nodes[k].Guests == 0
}
