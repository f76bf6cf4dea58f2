package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// This file chooses the recommended action (the "step") from all present faults. Each function returns a complete instruction, which
// no later stage changes. step_links.go decides which link is safe to work on, and onServices whether a disk must be repaired first.
// checker/instruction_text.go has the texts.

// step returns the recommended action for an incident on these paths, at this moment and for this node's side. The first case that
// applies wins.
func (desc Describer) step(i *checker.Incident, paths incident.Target) incident.Instruction {
	f := desc.Facts
	paths, cause := chooseTarget(f, i, paths)
	lasts, divides := facts.FaultLasts(f, i), Divides(f, i)
	returns := (facts.ExpectedBack(f, i) || i.Tolerated) && !divides

	badPath, badLinkRemains := facts.BadLinkRemains(f)

	switch own := OwnCountdown(f, i, desc.Open); {
	case desc.mustKeepOthersOff(i):
		// Quorum is forced. The usual repair would bring the other nodes back, and guests could run twice.
		return ForcedInstruction(f)
	case own != nil:
		// A node is about to be fenced because of its own fault, which no repair of the network would prevent.
		return ResetInstruction(f, own, desc.Open)
	case i.Cause.IsLocal() && (lasts || (returns && i.Cause == incident.Stall)):
		return hostStep(f, i)
	case LossOutlastsCut(f, i):
		// Connectivity is back, but the paths still lose packets. The cases below would say that nothing needs repair.
		return desc.pathStep(i, paths, incident.Loss)
	case !lasts && (!returns || i.Cause.IsLocal()):
		return incident.Instruction{Action: incident.ActionFindCause}
	case returns && briefInterruptions(i):
		// Keep the same action during each interruption and while the ring re-forms after it. Otherwise it would alternate with
		// "wait".
		return desc.inTime(i, desc.pathStep(i, paths, cause))
	case f.Danger.Repaired:
		// The network works again, and Corosync needs a moment to form a ring. Any intervention now could only delay that.
		return incident.Instruction{Action: incident.ActionAwaitRing}
	case i == DepartureIncident(f, desc.Open):
		// Members are missing because their Corosync has stopped, so the paths need no repair.
		return desc.inTime(i, bringBack(f, facts.NonMembers(f), false))
	case badLinkRemains && (Repaired(f, i) || facts.CutEnded(f, i)):
		// The fenced nodes answer again only because they have rebooted. The link that got them fenced is still unreliable, and could
		// do so again.
		return workOn(f, pathActions[incident.Loss], pathTarget(f, badPath), desc.Open)
	case lasts && Repaired(f, i), divides && facts.CutEnded(f, i):
		return afterRepair(f)
	case divides:
		return desc.inTime(i, desc.splitStep(i, paths))
	case facts.CutEnded(f, i) && !returns:
		return incident.Instruction{Action: incident.ActionAwaitRing}
	}

	return desc.inTime(i, desc.pathStep(i, paths, cause))
}

// WithoutIncident returns the recommended action for a fault that has no incident yet, or never gets one.
func WithoutIncident(f *facts.Facts) incident.Instruction {
	if faults := deviceFaults(f); len(faults) > 0 {
		return deviceInstruction(f, faults[0].problem, deviceTarget(f, faults[0].nodes))
	}

	switch absent := facts.NonMembers(f); {
	case len(absent) > 0 && facts.FencesOf(f, absent) != nil:
		return bringBack(f, absent, false)
	case f.Split != nil || len(f.Damage) > 0:
		// The incident opens in a moment and will have a specific action. Until then, advise no change.
	case !f.Danger.Settled:
		return readLogs(f)
	case len(absent) > 0:
		return bringBack(f, absent, false)
	}

	return incident.Instruction{Action: incident.ActionWatch}
}

// inTime adds to an instruction the nodes that it saves from fencing, and the time that is left for it.
func (desc Describer) inTime(i *checker.Incident, in incident.Instruction) incident.Instruction {
	in.Saves, in.Deadline = avoidableResets(desc.Facts, i, desc.Open)
	in.Deadline = achievableDeadline(desc.Facts, in)

	return in
}

// mustKeepOthersOff reports whether quorum is forced, and the repair of an incident would bring the other nodes back.
func (desc Describer) mustKeepOthersOff(i *checker.Incident) bool {
	f := desc.Facts
	if !facts.ForcedQuorum(f) || !facts.FaultLasts(f, i) {
		return false
	}

	outside := func(n checker.NodeRef) bool {
		return i.Place.Separates(n.ID, f.Local.ID) || slices.Contains(i.Lost, n.ID)
	}

	return Divides(f, i) || i == DepartureIncident(f, desc.Open) || slices.ContainsFunc(facts.NonMembers(f), outside)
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

// bringBack returns the action for nodes whose votes are missing. cutOff says that their paths are also known to be down.
func bringBack(f *facts.Facts, nodes []checker.NodeRef, cutOff bool) incident.Instruction {
	in := incident.Instruction{Action: incident.ActionBringBack, Target: checker.NodesTarget(nodes...), Reconnect: cutOff || cutOffToo(f, nodes)}
	if AllRun(f, nodes) {
		in.Running = nodes
	}

	return in
}

// hostStep returns the action for a fault of a node itself.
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
		if cutOffToo(f, in.Target.Nodes) && !i.Place.Has(f.Local.ID) {
			// The node is also unreachable, so restarting its Corosync would not bring it back.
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
		// Corosync may hang. A plain restart would then wait for it until the node is fenced, so kill it first.
		in.Command, in.Then = checker.KillCorosync, in.Command
	}

	return onServices(f, in)
}

// corosyncEnded reports whether these nodes are this one, and its Corosync has ended.
func corosyncEnded(f *facts.Facts, nodes []uint32) bool {
	return slices.Equal(nodes, []uint32{f.Local.ID}) && f.In.Status.Daemon == corosync.DaemonStopped
}

// onServices replaces a systemctl command by the repair of the disk if a target node has a faulty system disk. The service would block
// on a frozen disk, and fail again on a full one.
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
