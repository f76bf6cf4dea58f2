package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
)

// pathStep is the step for a fault of paths that has not divided the cluster: what ends it, and then what makes it harmless.
func (tell Describer) pathStep(i *checker.Incident, paths incident.Target, cause checker.Cause) incident.Instruction {
	f := tell.Facts
	action, known := pathActions[cause]
	tooBad := len(i.Among(f.Writes.TooBad)) > 0

	switch lastIsBad := f.Danger.Has(outage.BadLink); {
	case !known && lastIsBad, tooBad && f.Danger.HasBackup:
		return BadLinkCondition(f, tell.Open).instruction
	case !known:
		return readLogs(f)
	case tooBad && lastIsBad:
		return relieve(f, paths, i.Queue, nil, tell.Open)
	case onLastLink(f, i, tell.Open) && !(cause == incident.Delay && i.Queue.Loaded()): // Stopping a load touches no cable.
		return otherLinksFirst(f, paths, linksWhere(f, func(link int) bool { return link != i.Place.Link }), tell.Open)
	}
	if first, found := deadLinkFirst(f, action, paths, tell.Open); found {
		return first
	}

	in := workOn(f, action, paths, tell.Open)
	if action == incident.ActionLimitTraffic {
		in.Queue = i.Queue
	}
	if tooBad || i.Place.Link != incident.AllLinks && cause == incident.Cut && otherLinks(f, i, tell.Open) <= 1 {
		in.Avoid = incident.AvoidOtherLinks
	}

	if mitigation := mitigationOf(f, i); mitigation != nil && !facts.ReloadHarms(f) {
		if in.Absent = facts.NonMembers(f); len(in.Absent) == 0 {
			in.Cure = mitigation
		}
	}
	in.Measuring = awaitsMeasurement(f, i)

	if tooBad {
		in.Disarm, in.HAVersion = true, f.In.Proxmox.HAVersion
	}

	return in
}

// readLogs is the instruction if nothing explains what the ring has lost.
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

// pathActions says what ends a fault of paths.
var pathActions = map[checker.Cause]incident.Action{
	incident.Cut:   incident.ActionRepair,
	incident.Knet:  incident.ActionRemoveFilter,
	incident.Loss:  incident.ActionStopLoss,
	incident.Delay: incident.ActionLimitTraffic,
	incident.MTU:   incident.ActionAlignMTU,
	incident.Flows: incident.ActionRemoveBondMember,
}
