package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
)

// pathStep returns the action for a fault of paths that has not partitioned the cluster: first the repair, and then any mitigation.
func (desc Describer) pathStep(i *checker.Incident, paths incident.Target, cause checker.Cause) incident.Instruction {
	f := desc.Facts
	action, known := pathActions[cause]
	tooBad := len(i.Among(f.Writes.TooBad)) > 0

	switch lastIsBad := f.Danger.Has(outage.BadLink); {
	case !known && lastIsBad, tooBad && f.Danger.HasBackup:
		// Nodes may be fenced because of an unreliable link. That takes priority over a fault without a known cause, and moving to a
		// backup link is faster than a repair.
		return BadLinkCondition(f, desc.Open).instruction
	case !known:
		return readLogs(f)
	case tooBad && lastIsBad:
		return lastLinkInstruction(f, paths, i.Queue, nil, desc.Open)
	case onLastLink(f, i, desc.Open) && !(cause == incident.Delay && i.Queue.Loaded()):
		// Work on the only working link could partition the cluster, so the dead links come first. Stopping traffic is exempt, because
		// it touches no cable.
		return otherLinksFirst(f, paths, linksWhere(f, func(link int) bool { return link != i.Place.Link }), desc.Open)
	}
	if first, found := deadLinkFirst(f, action, paths, desc.Open); found {
		return first
	}

	in := workOn(f, action, paths, desc.Open)
	if action == incident.ActionLimitTraffic {
		in.Queue = i.Queue
	}
	if tooBad || (i.Place.Link != incident.AllLinks && cause == incident.Cut && otherLinks(f, i, desc.Open) <= 1) {
		in.Avoid = incident.AvoidOtherLinks
	}

	if mitigation := mitigationOf(f, i); mitigation != nil && !facts.ReloadHarms(f) {
		// A node that misses a change of corosync.conf cannot rejoin, so offer the setting only while all nodes are members.
		if in.Absent = facts.NonMembers(f); len(in.Absent) == 0 {
			in.Mitigation = mitigation
		}
	}
	in.Measuring = awaitsMeasurement(f, i)

	if tooBad {
		in.Disarm, in.HAVersion = true, f.In.Proxmox.HAVersion
	}

	return in
}

// readLogs returns the instruction for when nothing explains the loss of the token or of members.
func readLogs(f *facts.Facts) incident.Instruction {
	return incident.Instruction{
		Action:  incident.ActionReadLog,
		Target:  incident.Target{Kind: incident.TargetAllNodes, Nodes: facts.AllNodes(f), Link: incident.AllLinks},
		Command: incident.Command{"journalctl", "-u", "corosync", "-n", "100"},
	}
}

// otherLinks counts the links that work where an incident has taken its own down.
func otherLinks(f *facts.Facts, i *checker.Incident, open []checker.Incident) (working int) {
	for _, l := range f.In.Cluster.Links {
		faulty := slices.ContainsFunc(open, func(o checker.Incident) bool {
			return o.Place.Link == l.Number && facts.FaultLasts(f, &o) && slices.Equal(o.Place.Side, i.Place.Side)
		})
		if !faulty {
			working++
		}
	}

	return working
}

// pathActions has the action that repairs each kind of fault of paths.
var pathActions = map[checker.Cause]incident.Action{
	incident.Cut:   incident.ActionRepair,
	incident.Knet:  incident.ActionRemoveFilter,
	incident.Loss:  incident.ActionStopLoss,
	incident.Delay: incident.ActionLimitTraffic,
	incident.MTU:   incident.ActionAlignMTU,
	incident.Flows: incident.ActionRemoveBondMember,
}
