package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file adds to the evidence about a watchdog what only shows over time: whether a daemon has failed or merely
// restarts, and whether a renewal has been seen since a countdown began.

// resuming is how long after an interruption a renewal may take: pmxcfs connects to Corosync, and the LRM tries again.
const resuming = 2 * proxmox.LRMRound

// ownState is the history of this node's daemons, as far as its watchdog depends on them.
type ownState struct {
	fault   proxmox.FenceCause // The present fault.
	since   time.Time          // When that fault began.
	faultAt time.Time          // when a daemon was last seen down
	diskAt  time.Time          // when the disk was last the cause of a countdown
	muxSeen time.Time
	booted  placed
}

// watchOwn completes the evidence about this node's watchdog.
func (m *haState) watchOwn(f *facts, in *proxmox.FenceInput, node *haNodeState) {
	own := &m.own
	if in.Booted.IsZero() {
		in.Booted = in.Log.Opened
	}
	own.booted.place(&in.Booted, f.now)

	if in.Mux == Yes {
		own.muxSeen = f.in.Proxmox.Origins[proxmox.PartWatchdog].At
	}
	in.MuxSeen = own.muxSeen

	fault, since := ownFault(f, in)
	if fault != own.fault || !since.IsZero() {
		own.fault = fault
		own.since = cmp.Or(since, f.now)
	}
	if fault != "" || f.in.Status.Daemon == corosync.DaemonStarting {
		own.faultAt = f.now
	}
	if fault != "" || in.Quorate == No {
		node.Interrupted = f.now
	}
	in.Interrupted = node.Interrupted

	switch {
	case fault != "" && in.LRM.Lock.After(own.since.Add(time.Second)):
		// It renews all the same, as in pmxcfs's local mode.
		in.Fault = ""
		in.Passing = true
	case fault != "":
		in.Fault = fault
		in.Passing = f.ago(own.since) < daemonDown && !m.countedBeforeStart(f)
	case f.within(instants.Later(own.faultAt, f.daemon.restarted), resuming):
		in.Passing = true
	default:
		m.watchRing(f, in, node)
	}
}

// countedBeforeStart reports whether the countdown of this node is older than its agent, to which the fault only seems new.
func (m *haState) countedBeforeStart(f *facts) bool {
	return slices.ContainsFunc(m.Resets, func(r resetState) bool {
		return r.Node == f.local.ID && r.Running() && r.Since.Before(f.started)
	})
}

// ownFault returns the daemon that keeps this node from renewing, and since when it does if that is known.
func ownFault(f *facts, in *proxmox.FenceInput) (proxmox.FenceCause, time.Time) {
	since := f.daemon.since

	switch daemon := f.in.Status.Daemon; {
	case daemon == corosync.DaemonStopped && !f.standalone:
		if logged := in.Log.LostQuorum; !logged.IsZero() && logged.Before(since) {
			since = logged
		}
		return proxmox.FenceCorosyncStopped, since
	case daemon == corosync.DaemonHanging && f.lostByPeers():
		return proxmox.FenceCorosyncHung, since
	}
	return in.Fault, time.Time{}
}

// watchPeer completes the evidence about another node's watchdog. It matters if that node has no agent that speaks for
// it.
func (m *haState) watchPeer(f *facts, in *proxmox.FenceInput, node *haNodeState) {
	p := f.peerNamed(in.Node)
	if p == nil {
		return
	}
	if in.Quorate == No {
		node.Interrupted = f.now
	}

	quorate := f.daemon.quorate()
	state, _ := f.in.Proxmox.Node(in.Node)

	// A node that has just started has neither quorum nor peers. That says nothing about their Corosync.
	seen := p.state.seenMember && (quorate || corosyncStopped(f, p)) || p.state.Left == leftCleanly

	switch {
	case p.member == No && p.state.Left != leftByLoss && !p.state.InCut && !p.state.leftAt.IsZero() && seen:
		in.Fault = proxmox.FenceCorosyncStopped
		in.Passing = true
	case p.member == Yes && quorate && state.Online == No && !p.state.InCut:
		in.Quorate = Yes
		in.Fault = proxmox.FencePmxcfsStopped
		in.Passing = true
	default:
		m.watchRing(f, in, node)
	}
}

// watchRing allows for the ring: while it forms, and for a moment afterwards, even a node with quorum cannot renew.
func (m *haState) watchRing(f *facts, in *proxmox.FenceInput, node *haNodeState) {
	if in.Quorate == No {
		return
	}
	if f.ring.forming || f.in.Status.Daemon == corosync.DaemonHanging {
		m.formingAt = f.now
		if in.Node == f.ownName || f.daemon.member(f.nodeID(in.Node)) == Yes {
			in.Fault = proxmox.FenceRing
		}
	}
	in.Passing = f.within(instants.Later(m.formingAt, node.Interrupted), resuming)
}
