package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// read returns the facts of this instant, and a State with the next state of each reader.
//
// A reader gets its last state and the facts so far, so the order matters. Four readers complete what an earlier one
// has made: readReportedFlaps the bulletins, readPeers the paths, readCuts the peers, and readWatchdogs the Outcome.
func read(prev *readerState, in *Input) (*facts, readerState) {
	var next readerState
	next.started = cmp.Or(prev.started, in.Now)

	f := readInput(in, next.started)
	next.pauses = prev.pauses
	next.pauses.add(f.instant, in.Host.Pause)
	f.worstPause = next.pauses.longest(f.instant, 10*time.Minute)

	f.inFault = slices.ContainsFunc(prev.Incidents.Open, func(i Incident) bool { return i.Severity == Critical })

	f.daemon = readDaemon(f, &prev.daemon)
	next.daemon = f.daemon.daemonState

	f.ring = readRing(f, &prev.ring)
	next.ring = f.ring.ringState

	f.shutdown = prev.shutdown
	f.paths, next.Paths = readPaths(f, prev.Paths)
	next.unprobed = readReportedFlaps(f, prev.unprobed)
	f.peers, next.Peers = readPeers(f, prev.Peers)
	next.Changes = readRoutes(f, prev.Changes)
	f.routeChanges = next.Changes

	f.survey = readSurvey(f)
	next.flaps = readFlaps(f, prev.flaps)
	f.flaps = next.flaps

	f.device, next.Device = readDevice(f, prev.Device)
	f.deviceStates = next.Device
	if f.device != nil {
		f.voting.Heuristics = f.device.heuristics()
	}

	f.cuts, next.LastCut = readCuts(f, prev.Cuts, prev.LastCut)
	next.Cuts = f.cuts.states()
	f.split, f.deadPairs = readOutcome(f)

	next.repair = readRepair(f, prev.repair)
	f.repair = next.repair

	next.fate = readFate(f, prev.fate)
	f.fate = next.fate
	next.Forced = f.fate.fate == incident.FateForced
	f.grades = readGrades(f)
	f.damage = damageOf(f.grades)

	f.machines, f.disks = readMachines(f), readDisks(f)
	next.Statuses = readStatuses(f, prev.Statuses)
	f.statuses = next.Statuses

	next.Health = readHAHealth(f, prev.Health)
	f.health = next.Health

	f.watchdogs, next.HA = readWatchdogs(f, &prev.HA)
	next.HA.Resets = readResets(f, &prev.HA, &prev.Incidents)
	f.resets = next.HA.Resets

	next.shutdown = readShutdown(f, prev.shutdown, prev.Incidents.Open)
	f.shutdown = next.shutdown

	next.drops = readDrops(f, prev.drops)
	f.drops = next.drops

	next.Protection = readProtection(f, prev.Protection)
	f.protection = next.Protection

	next.NoSpare = readSpare(f, prev.NoSpare)
	f.noSpareSince = next.NoSpare

	next.standing = readPresent(f, &prev.standing, prev.Incidents.Open)
	f.standing = next.standing

	return f, next
}

// readInput returns the facts that need no memory.
func readInput(in *Input, started time.Time) *facts {
	f := &facts{
		in:        in,
		instant:   instant{now: in.Now, started: started},
		roster:    rosterOf(&in.Cluster),
		timing:    timingOf(in.Cluster.Timeouts, in.CutAfter),
		voting:    in.Cluster.Quorum,
		clustered: in.Status.Daemon != corosync.DaemonNone,
		views:     viewsByNode(in.Views),
	}

	f.standalone = f.clustered && inNoCluster(in)
	f.ownName = cmp.Or(in.Proxmox.Origins[proxmox.PartWatchdog].View, f.local.Name)
	f.virtual, f.noVirtual = virtualToken(in.Margin, in.Now)

	return f
}

// viewsByNode returns the bulletins in the order of their authors.
func viewsByNode(views []PeerView) []*PeerView {
	sorted := make([]*PeerView, len(views))
	for i := range views {
		sorted[i] = &views[i]
	}
	slices.SortStableFunc(sorted, func(a, b *PeerView) int { return cmp.Compare(a.Node, b.Node) })

	return sorted
}

// inNoCluster reports whether this host has no corosync.conf, and Corosync does not run.
func inNoCluster(in *Input) bool {
	if len(in.Cluster.Nodes) > 0 || in.Status.Daemon == corosync.DaemonRunning {
		return false
	}

	if pve := &in.Proxmox; pve.Origins[proxmox.PartMembers].Source == proxmox.FromFiles {
		return pve.Standalone == Yes
	}
	return in.NoConfig
}

// virtualToken returns the margin from the virtual token, or the reason why it is not used.
func virtualToken(m *Margin, now time.Time) (usable *Margin, reason string) {
	const (
		// Unknown paths count as healthy, so the margin would be too optimistic with a smaller share of known paths.
		enough = 0.5
		fresh  = 10 * time.Second
	)

	switch {
	case m == nil:
		return nil, ""
	case !m.Known:
		return nil, m.Reason
	case m.Coverage < enough:
		return nil, "too few paths are known (" + format.Percent(m.Coverage) + "): agents on the other nodes are missing"
	case now.Sub(m.At) > fresh:
		return nil, "the simulation could not keep up"
	}
	return m, ""
}
