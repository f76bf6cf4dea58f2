package explain

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file decides what may be said not to have happened. A missing line proves nothing, so each such claim needs
// lines that show the opposite.

// ranThrough reports whether one process of Corosync or pmxcfs logged both at or before from, and at or after to.
func (n *node) ranThrough(from, to time.Time) bool {
	for _, p := range n.processes {
		if !p.first.After(from) && !p.last.Before(to) {
			return true
		}
	}
	return false
}

// harmlessLoss is a time without quorum after which HA resets no node.
const harmlessLoss = proxmox.SafeFreeze - 10*time.Second

// tooShortToReset reports whether quorum came back long before HA resets a node.
func (s quorumGap) tooShortToReset() bool {
	return s.back && s.length() < harmlessLoss
}

// survived reports whether a node's log shows that it was still in the same boot when a fault could no longer reset it.
func (l *Logs) survived(n *node, f *fault) bool {
	const noticedWithin = 15 * time.Second

	safe := f.from.Add(proxmox.ResetLatest)
	if f.healed {
		safe = instants.Earlier(safe, f.to.Add(-clockNoise))
	}
	for _, s := range n.spells {
		switch {
		case s.to.Before(f.from) || s.sign.At.After(f.to.Add(nearby)):
		case s.tooShortToReset():
			safe = instants.Later(safe, s.to)
		default:
			contactLost := instants.Later(instants.Earlier(f.from, s.sign.At), s.sign.At.Add(-noticedWithin))
			safe = instants.Later(safe, contactLost.Add(proxmox.ResetLatest))
		}
	}

	until := instants.Later(safe, f.to).Add(nearby)
	warned := n.has(f.from, until, logs.WatchdogWarning) && !n.has(f.from, until, logs.WatchdogAverted)
	lockLost := slices.ContainsFunc(n.between(f.from, until), (*sign).lostOwnLock) && !n.has(f.from, until, logs.LockAcquired)
	fenced := slices.ContainsFunc(l.signs(f.from, until.Add(quietPeriod), logs.FencePlanned, logs.FenceResult),
		func(s *sign) bool { return l.byName(s.Value("target")) == n })
	booted := n.endIn(f.from, until) != nil || n.has(f.from, until, journalStarts) || n.has(f.from, safe, logs.WatchdogOpened, logs.WatchdogLast)
	mayBeReset := warned || lockLost || fenced || booted
	return !mayBeReset && n.ranThrough(f.from.Add(noticedWithin), safe)
}

// witnessed reports whether a node logged the beginning of a fault that ended, and left no room for a reset. Nodes that
// boot alike have the same PIDs again, so a long fault needs a log without a pause in which the node could have booted.
func (l *Logs) witnessed(n *node, f *fault) bool {
	const shortestReset = 15 * time.Second

	noticed := n.has(f.from.Add(-clockNoise), f.from.Add(bootPause), logs.LinkDown, logs.TokenLate, logs.TokenLost,
		logs.NotScheduled, logs.NodeShutdown, logs.CorosyncStop, logs.PmxcfsMembers)
	if !f.healed || !noticed {
		return false
	}
	if f.to.Sub(f.from) < harmlessLoss || l.keptQuorum(n, f.from, f.to) != nil {
		return true
	}

	for at := instants.Earlier(f.from.Add(proxmox.ResetLatest+shortestReset), n.until()); at.After(f.from.Add(harmlessLoss)); {
		earlier := n.lastBefore(at)
		if at.Sub(earlier) >= shortestReset {
			return false
		}
		at = earlier
	}
	return true
}

// keptQuorum returns the list of members with which a node kept quorum when others left at about a time, or nil. Corosync
// logs a loss of quorum right before that list, so the list has to be there, and has to be a majority.
func (l *Logs) keptQuorum(n *node, from, to time.Time) *sign {
	if n.has(from.Add(-clockNoise), to.Add(nearby), quorumLosses...) || slices.ContainsFunc(n.spells, func(s quorumGap) bool {
		return s.sign.At.Before(to) && s.to.After(from)
	}) {
		return nil
	}

	total := len(l.allIDs())
	var smallest *sign
	for _, ring := range n.between(from, to, logs.NewMembership) {
		if ring.Value("left") == "" {
			continue
		}
		members := n.nextAfter(ring, logs.Members)
		if members == nil || members.At.Sub(ring.At) > syncTakes {
			return nil
		}

		votes := 2 * members.Int("count")
		withDevice := n.withDevice(ring.At) && n.has(members.At, members.At.Add(clockNoise), logs.Synchronized)
		if votes < total || votes == total && !withDevice {
			return nil
		}
		if smallest == nil || members.Int("count") < smallest.Int("count") {
			smallest = members
		}
	}
	return smallest
}

// withDevice reports whether the ring that formed at a time waited for the quorum device, and no line says in vain.
func (n *node) withDevice(at time.Time) bool {
	return n.has(at.Add(-clockNoise), at.Add(clockNoise), logs.WaitsForDevice) &&
		!n.has(at.Add(-nearby), at.Add(nearby), logs.DeviceLost, logs.DeviceUnreachable, logs.DeviceRefused)
}

// ringHeld reports whether the logs show that the ring kept all its members through a fault: no line tells of a change,
// and one node's log goes on until its links were back and its lost tokens were replaced.
func (l *Logs) ringHeld(f *fault) bool {
	from := f.from.Add(-clockNoise)
	to := f.to.Add(30 * time.Second)
	changes := l.signs(from, to, logs.NewMembership, logs.QuorumLost, logs.QuorumGained, logs.PmxcfsNoQuorum, logs.CorosyncStart)
	changed := slices.ContainsFunc(changes, func(s *sign) bool {
		return s.Kind != logs.NewMembership || s.Cut || s.Value("joined") != ""
	})
	alone := slices.ContainsFunc(l.signs(from, to, logs.Members), func(s *sign) bool { return s.Int("count") == 1 })
	unexplained := f.name == CauseUnknown && f.cause != tokenOnly && f.cause != unheard
	costMembers := f.left || len(f.spells) > 0 || len(f.ends) > 0
	if changed || alone || unexplained || costMembers {
		return false
	}

	return slices.ContainsFunc(l.nodes, func(n *node) bool {
		recovered := false
		for _, d := range n.downs {
			if d.At.Before(from) || d.At.After(to) {
				continue
			}
			if d.up.IsZero() || f.costsQuorum() && d.up.Sub(d.At) > nearby/2 {
				return false
			}
			recovered = true
		}
		for _, s := range n.between(from, to, logs.TokenLost) {
			if n.nextAfter(s, logs.NewMembership) == nil {
				return false
			}
			recovered = true
		}
		return recovered
	})
}

// quorateThroughout reports whether programs on a node with a local fault logged that they had quorum during it.
func (l *Logs) quorateThroughout(f *fault) bool {
	return f.local && len(l.signs(f.from, f.to, logs.WriteTimeout)) > 0 &&
		len(l.signs(f.from.Add(-nearby), f.to, logs.QuorumLost, logs.PmxcfsNoQuorum, logs.WriteNoQuorum, logs.LeaveMissing)) == 0
}

// missing returns the members of the cluster whose logs were not given, or not recognized.
func (l *Logs) missing() []uint32 {
	return slices.DeleteFunc(l.allIDs(), func(id uint32) bool { return l.byID(id) != nil })
}

// unidentified returns the nodes whose id is not known, and can be one of these.
func (l *Logs) unidentified(ids []uint32) []*node {
	return slices.DeleteFunc(slices.Clone(l.nodes), func(n *node) bool {
		return n.id < noID || n.deviceServer() || !slices.ContainsFunc(ids, func(id uint32) bool { return !n.peers[id] })
	})
}

// deviceServer reports whether the log is that of the quorum device's server, which is no member.
func (n *node) deviceServer() bool {
	return n.programs["corosync-qnetd"] && !n.daemons[logs.Corosync] && !n.daemons[logs.Pmxcfs]
}
