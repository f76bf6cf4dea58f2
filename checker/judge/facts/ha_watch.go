package facts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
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
func (m *haState) watchOwn(f *Facts, in *proxmox.FenceInput, node *haNodeState) {
	own := &m.own
	if in.Booted.IsZero() {
		in.Booted = in.Log.Opened
	}
	own.booted.place(&in.Booted, f.Now)

	if in.Mux == checker.Yes {
		own.muxSeen = f.In.Proxmox.Origins[proxmox.PartWatchdog].At
	}
	in.MuxSeen = own.muxSeen

	fault, since := ownFault(f, in)
	if fault != own.fault || !since.IsZero() {
		own.fault = fault
		own.since = cmp.Or(since, f.Now)
	}
	if fault != "" || f.In.Status.Daemon == corosync.DaemonStarting {
		own.faultAt = f.Now
	}
	if fault != "" || in.Quorate == checker.No {
		node.Interrupted = f.Now
	}
	in.Interrupted = node.Interrupted

	switch {
	case fault != "" && in.LRM.Lock.After(own.since.Add(time.Second)):
		// The LRM renews its lock despite the fault, as in pmxcfs's local mode.
		in.Fault = ""
		in.Passing = true
	case fault != "":
		in.Fault = fault
		in.Passing = f.Ago(own.since) < DaemonDown && !m.countedBeforeStart(f)
	case f.Within(instants.Later(own.faultAt, f.Daemon.Restarted), resuming):
		in.Passing = true
	default:
		m.watchRing(f, in, node)
	}
}

// countedBeforeStart reports whether the countdown of this node began before its agent started. The fault then only seems new, and
// gets no grace period.
func (m *haState) countedBeforeStart(f *Facts) bool {
	return slices.ContainsFunc(m.Resets, func(r ResetState) bool {
		return r.Node == f.Local.ID && r.Running() && r.Since.Before(f.Started)
	})
}

// ownFault returns the daemon that keeps this node from renewing, and since when it does if that is known.
func ownFault(f *Facts, in *proxmox.FenceInput) (proxmox.FenceCause, time.Time) {
	since := f.Daemon.Since

	switch daemon := f.In.Status.Daemon; {
	case daemon == corosync.DaemonStopped && !f.Standalone:
		if logged := in.Log.LostQuorum; !logged.IsZero() && logged.Before(since) {
			since = logged
		}
		return proxmox.FenceCorosyncStopped, since
	case daemon == corosync.DaemonHanging && f.LostByPeers():
		return proxmox.FenceCorosyncHung, since
	}
	return in.Fault, time.Time{}
}

// watchPeer completes the evidence about another node's watchdog. That matters if the node has no agent to report its own state.
func (m *haState) watchPeer(f *Facts, in *proxmox.FenceInput, node *haNodeState) {
	p := f.PeerNamed(in.Node)
	if p == nil {
		return
	}
	if in.Quorate == checker.No {
		node.Interrupted = f.Now
	}

	quorate := f.Daemon.Quorate()
	state, _ := f.In.Proxmox.Node(in.Node)

	// A node that has just started has neither quorum nor peers. That says nothing about their Corosync.
	seen := (p.State.SeenMember && (quorate || CorosyncStopped(f, p))) || p.State.Left == LeftCleanly

	switch {
	case p.Member == checker.No && p.State.Left != LeftByLoss && !p.State.InCut && !p.State.LeftAt.IsZero() && seen:
		in.Fault = proxmox.FenceCorosyncStopped
		in.Passing = true
	case p.Member == checker.Yes && quorate && state.Online == checker.No && !p.State.InCut:
		in.Quorate = checker.Yes
		in.Fault = proxmox.FencePmxcfsStopped
		in.Passing = true
	default:
		m.watchRing(f, in, node)
	}
}

// watchRing allows for the ring: while it forms, and for a moment afterwards, even a node with quorum cannot renew.
func (m *haState) watchRing(f *Facts, in *proxmox.FenceInput, node *haNodeState) {
	if in.Quorate == checker.No {
		return
	}
	if f.Ring.Forming || f.In.Status.Daemon == corosync.DaemonHanging {
		m.formingAt = f.Now
		if in.Node == f.OwnName || f.Daemon.Member(f.NodeID(in.Node)) == checker.Yes {
			in.Fault = proxmox.FenceRing
		}
	}
	in.Passing = f.Within(instants.Later(m.formingAt, node.Interrupted), resuming)
}
