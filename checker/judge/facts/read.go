package facts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Read returns the facts of this instant, and a State with the next state of each reader.
//
// A reader gets its last state and the facts so far, so the order matters. Five readers complete what an earlier one
// has made: readReportedFlaps the bulletins, readPeers and readRises the paths, readCuts the peers, and readWatchdogs the Outcome.
func Read(prev *State, in *checker.Input) (*Facts, State) {
	var next State
	next.started = cmp.Or(prev.started, in.Now)

	f := readInput(in, next.started)
	next.pauses = prev.pauses
	next.pauses.add(f.Instant, in.Host.Pause)
	f.WorstPause = next.pauses.Longest(f.Instant, 10*time.Minute)

	f.inFault = slices.ContainsFunc(prev.Incidents.Open, func(i checker.Incident) bool { return i.Severity == checker.Critical })

	f.Daemon = readDaemon(f, &prev.daemon)
	next.daemon = f.Daemon.daemonState

	f.Ring = readRing(f, &prev.ring)
	next.ring = f.Ring.ringState

	f.Shutdown = prev.shutdown
	f.Paths, next.Paths = readPaths(f, prev.Paths)
	next.unprobed = readReportedFlaps(f, prev.unprobed)
	f.Peers, next.Peers = readPeers(f, prev.Peers)
	next.Changes = readRoutes(f, prev.Changes)
	f.RouteChanges = next.Changes

	f.Raised = readRises(f)
	f.LossAnalysis = readLossAnalysis(f)
	next.flaps = readFlaps(f, prev.flaps)
	f.flaps = next.flaps

	f.Device, next.Device = readDevice(f, prev.Device)
	f.DeviceStates = next.Device
	if f.Device != nil {
		f.Voting.Heuristics = heuristics(f.Device)
	}

	f.Cuts, next.LastCut = readCuts(f, prev.Cuts, prev.LastCut)
	next.Cuts = f.Cuts.states()
	f.Split, f.DeadPairs = readOutcome(f)
	f.Division = divisionOf(f)

	next.repair = readRepair(f, prev.repair)
	f.repair = next.repair

	next.ownSide = readOwnSide(f, prev.ownSide)
	f.OwnSide = next.ownSide
	next.Forced = f.OwnSide.Result == outage.ResultForced
	f.Rebooting = readRebooting(f, prev.HA.Resets, prev.Incidents.Open)
	f.Grades = readGrades(f)
	f.Damage = damageOf(f.Grades)
	next.LastSeen = readLastSeen(f, prev)
	f.LastSeen = next.LastSeen
	next.lossInUse = readLossInUse(f, prev)
	f.lossInUse = next.lossInUse
	f.FaultyLastLink, f.Relieved = readFaultyLastLink(f, prev.Incidents.Open), readRelieved(f)

	f.Machines, f.Disks = readMachines(f), readDisks(f, prev.Disks)
	next.Disks = f.Disks
	f.Unrest = readUnrest(f, prev)

	next.Statuses = readStatuses(f, prev.Statuses)
	f.statuses = next.Statuses

	next.Health = readHAHealth(f, prev.Health)
	f.Health = next.Health

	f.watchdogs, next.HA = readWatchdogs(f, &prev.HA)
	next.HA.Roster = readGuestRoster(f, prev.HA.Roster, prev.Incidents.Open)
	next.HA.Resets = readResets(f, &prev.HA, next.HA.Roster, &prev.Incidents)
	f.Resets = next.HA.Resets

	next.writes = readWrites(f, &prev.writes)
	f.Writes = next.writes
	f.Unrest = f.Unrest.withBadLink(f, prev.Incidents.Open)
	next.unrest = f.Unrest

	next.shutdown = readShutdown(f, prev.shutdown, &prev.danger)
	f.Shutdown = next.shutdown

	next.danger = readDanger(f, &prev.danger)
	f.Danger = next.danger

	next.drops = readDrops(f, prev.drops)
	f.Drops = next.drops

	next.Protection = readProtection(f, prev.Protection)
	f.Protection = next.Protection

	next.NoSpare = readSpare(f, prev.NoSpare)
	f.NoSpareSince = next.NoSpare

	next.standing = readPresent(f, &prev.standing, prev.Incidents.Open)
	f.Standing = next.standing

	return f, next
}

// readInput returns the facts that need no memory.
func readInput(in *checker.Input, started time.Time) *Facts {
	f := &Facts{
		In:  in,
		Now: in.Now, Started: started,
		roster:    rosterOf(&in.Cluster),
		Timing:    timingOf(&in.Cluster, in.CutAfter),
		Voting:    in.Cluster.Quorum,
		Clustered: in.Status.Daemon != corosync.DaemonNone,
		Views:     ViewsByNode(in.Views),
	}

	f.Standalone = f.Clustered && inNoCluster(in)
	f.OwnName = cmp.Or(in.Proxmox.Origins[proxmox.PartWatchdog].View, f.Local.Name)
	f.Lines, f.lineOf = readLines(in.Periods)
	f.Virtual, f.NoVirtual = virtualToken(in.Margin, in.Now)

	return f
}

// ViewsByNode returns the bulletins in the order of their authors.
func ViewsByNode(views []checker.PeerView) []*checker.PeerView {
	sorted := make([]*checker.PeerView, len(views))
	for i := range views {
		sorted[i] = &views[i]
	}
	slices.SortStableFunc(sorted, func(a, b *checker.PeerView) int { return cmp.Compare(a.Node, b.Node) })

	return sorted
}

// inNoCluster reports whether this host has no corosync.conf, and Corosync does not run.
func inNoCluster(in *checker.Input) bool {
	if len(in.Cluster.Nodes) > 0 || in.Status.Daemon == corosync.DaemonRunning {
		return false
	}

	if pve := &in.Proxmox; pve.Origins[proxmox.PartMembers].Source == proxmox.FromFiles {
		return pve.Standalone == checker.Yes
	}
	return in.NoConfig
}

// virtualToken returns the margin from the virtual token, or the reason why it is not used.
func virtualToken(m *checker.Margin, now time.Time) (usable *checker.Margin, reason string) {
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
