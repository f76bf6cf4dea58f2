package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// The one thing to do follows from all present faults, and nothing changes it afterwards. Each function here returns a whole
// step. They ask step_links.go which link may be touched, and onServices whether a disk comes first.
// checker/instruction_text.go has the words.

// step returns the one thing to do about an incident on these paths, at this moment and on this node's side of it. The first
// case that applies counts.
func (tell Describer) step(i *checker.Incident, paths incident.Target) incident.Instruction {
	f := tell.Facts
	paths, cause := aim(f, i, paths)
	lasts, divides := facts.FaultLasts(f, i), Divides(f, i)
	returns := (facts.ExpectedBack(f, i) || i.Tolerated) && !divides

	badPath, badLinkRemains := facts.BadLinkRemains(f)

	switch own := OwnCountdown(f, i, tell.Open); {
	case tell.keepsOff(i):
		return ForcedInstruction(f)
	case own != nil:
		return ResetInstruction(f, own, tell.Open)
	case i.Cause.IsLocal() && (lasts || returns && i.Cause == incident.Stall):
		return hostStep(f, i)
	case LossOutlastsCut(f, i):
		return tell.pathStep(i, paths, incident.Loss)
	case !lasts && (!returns || i.Cause.IsLocal()):
		return incident.Instruction{Action: incident.ActionFindCause}
	case returns && passingGaps(i): // Their step stays the same during a gap, and while the ring forms after it.
		return tell.inTime(i, tell.pathStep(i, paths, cause))
	case f.Danger.Repaired:
		return incident.Instruction{Action: incident.ActionAwaitRing}
	case i == DepartureIncident(f, tell.Open):
		return tell.inTime(i, bringBack(f, facts.NonMembers(f), false))
	case badLinkRemains && (repaired(f, i) || facts.CutEnded(f, i)): // The lost nodes answer again, but only because they have booted.
		return workOn(f, pathActions[incident.Loss], pathTarget(f, badPath), tell.Open)
	case lasts && repaired(f, i), divides && facts.CutEnded(f, i):
		return afterRepair(f)
	case divides:
		return tell.inTime(i, tell.splitStep(i, paths))
	case facts.CutEnded(f, i) && !returns:
		return incident.Instruction{Action: incident.ActionAwaitRing}
	}

	return tell.inTime(i, tell.pathStep(i, paths, cause))
}

// WithoutIncident returns the step for a fault that has no incident yet, or never gets one.
func WithoutIncident(f *facts.Facts) incident.Instruction {
	if faults := deviceFaults(f); len(faults) > 0 {
		return deviceInstruction(f, faults[0].problem, deviceTarget(f, faults[0].nodes))
	}

	switch absent := facts.NonMembers(f); {
	case len(absent) > 0 && facts.FencesOf(f, absent) != nil:
		return bringBack(f, absent, false)
	case f.Split != nil || len(f.Damage) > 0: // Its incident opens in a moment.
	case !f.Danger.Settled:
		return readLogs(f)
	case len(absent) > 0:
		return bringBack(f, absent, false)
	}

	return incident.Instruction{Action: incident.ActionWatch}
}

// inTime returns a step with the fences that it prevents, and the time that is left for it.
func (tell Describer) inTime(i *checker.Incident, in incident.Instruction) incident.Instruction {
	in.Saves, in.Deadline = avoidableResets(tell.Facts, i, tell.Open)
	in.Deadline = triedDeadline(tell.Facts, in)

	return in
}

// keepsOff reports whether quorum is forced, and the repair of an incident would bring the other nodes back.
func (tell Describer) keepsOff(i *checker.Incident) bool {
	f := tell.Facts
	if !facts.ForcedQuorum(f) || !facts.FaultLasts(f, i) {
		return false
	}

	outside := func(n checker.NodeRef) bool {
		return i.Place.Separates(n.ID, f.Local.ID) || slices.Contains(i.Lost, n.ID)
	}

	return Divides(f, i) || i == DepartureIncident(f, tell.Open) || slices.ContainsFunc(facts.NonMembers(f), outside)
}

// Completed adds to any instruction what must not be done meanwhile, and this node's port of the link to repair.
func Completed(f *facts.Facts, in incident.Instruction) incident.Instruction {
	if facts.LacksQuorum(f) && incident.Pressing(in) {
		in.Avoid = incident.AvoidForcedQuorum
	}

	link, atEnd := in.Target.Link, slices.Contains(checker.IDsOf(slices.Concat(in.Target.Nodes, in.Target.Across)), f.Local.ID)
	switch in.Action {
	case incident.ActionRepair, incident.ActionStopLoss, incident.ActionUseBackupLink:
	case incident.ActionRepairOtherLinks, incident.ActionRelieveRing:
		if link = incident.AllLinks; len(in.Down) == 1 {
			link = in.Down[0]
		}
	default:
		return in
	}
	if c := f.In.Cabling; c != nil && c.LinkPorts[link] != "" && atEnd {
		in.Port = incident.LinkPort{Node: f.Ref(f.Local.ID), Name: c.LinkPorts[link]}
	}

	return in
}

// bringBack returns the step for nodes whose votes are missing. cutOff says that their paths are known to be dead, too.
func bringBack(f *facts.Facts, nodes []checker.NodeRef, cutOff bool) incident.Instruction {
	in := incident.Instruction{Action: incident.ActionBringBack, Target: checker.NodesTarget(nodes...), Reconnect: cutOff || cutOffToo(f, nodes)}
	if AllRun(f, nodes) {
		in.Running = nodes
	}

	return in
}

// hostStep is the step for a fault of a node itself.
func hostStep(f *facts.Facts, i *checker.Incident) incident.Instruction {
	in := incident.Instruction{Target: checker.NodesTarget(f.Refs(i.Place.Side)...)}

	switch i.Cause {
	case incident.Stall:
		in.Action = incident.ActionReduceLoad
	case incident.Watchdog:
		in.Action, in.Command = incident.ActionCheckGuests, incident.Command{"ha-manager", "status"}
	case incident.Interface:
		in.Action, in.Target.Link = incident.ActionRaiseAddress, i.Place.Link
	default:
		if Revived(f, i) {
			return incident.Instruction{Action: incident.ActionFindCause}
		}
		if cutOffToo(f, in.Target.Nodes) && !i.Place.Has(f.Local.ID) { // A restart alone would not bring it back.
			return bringBack(f, in.Target.Nodes, true)
		}
		return reviveInstruction(f, i.Place.Side)
	}

	return in
}

// reviveInstruction starts a Corosync that has ended or hangs on some nodes.
func reviveInstruction(f *facts.Facts, nodes []uint32) incident.Instruction {
	in := incident.Instruction{Action: incident.ActionReviveCorosync, Target: checker.NodesTarget(f.Refs(nodes)...), Command: checker.Systemctl("restart", "corosync")}
	if !corosyncEnded(f, nodes) {
		in.Command, in.Then = checker.KillCorosync, in.Command
	}

	return onServices(f, in)
}

// corosyncEnded reports whether these nodes are this one, and its Corosync has ended.
func corosyncEnded(f *facts.Facts, nodes []uint32) bool {
	return slices.Equal(nodes, []uint32{f.Local.ID}) && f.In.Status.Daemon == corosync.DaemonStopped
}

// onServices returns the step for a command on the services of nodes. If one has a faulty disk, it is to repair that: a start
// would block on a frozen disk, and fail again on a full one.
func onServices(f *facts.Facts, in incident.Instruction) incident.Instruction {
	if len(in.Command) == 0 || in.Command[0] != "systemctl" {
		return in
	}

	for _, n := range in.Target.Nodes {
		switch f.DiskOf(n.ID) {
		case checker.DiskFrozen:
			in.Action, in.Command, in.Then = incident.ActionThawDisk, checker.ThawDisk, nil
		case checker.DiskFull:
			in.Action = incident.ActionFreeSpace
		default:
			continue
		}
		in.Target = checker.NodesTarget(n)

		break
	}

	return in
}
