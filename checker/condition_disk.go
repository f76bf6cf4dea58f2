package checker

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// thawDisk works for any folder of the frozen file system, and is harmless if that is not frozen.
var thawDisk = incident.Command{"fsfreeze", "-u", "/var/lib"}

// worstDisks returns the disks that have the most harmful of the present faults.
func worstDisks(f *facts) []NodeDisk {
	var worst uint8
	for _, d := range f.disks {
		worst = max(worst, numberOf(diskFaults, d.Fault))
	}

	return slices.DeleteFunc(slices.Clone(f.disks), func(d NodeDisk) bool { return d.Fault != diskFaults[worst] })
}

// diskStopsPmxcfs reports whether the disk of some node keeps its pmxcfs from writing.
func diskStopsPmxcfs(f *facts) bool {
	return slices.ContainsFunc(f.disks, func(d NodeDisk) bool { return d.Fault.stopsPmxcfs() })
}

// diskConditions reports the system disks on which pmxcfs cannot write, or soon will not.
func diskConditions(f *facts) []condition {
	const fenced = "a node with HA is fenced about a minute after that"

	disks := worstDisks(f)
	if len(disks) == 0 {
		return nil
	}

	var nodes []NodeRef
	least := disks[0].Free
	for _, d := range disks {
		nodes, least = append(nodes, d.Node), min(least, d.Free)
	}

	c := condition{Condition: incident.KindDisk.Condition(Critical, f.now)}
	c.instruction = incident.Instruction{Target: nodesTarget(nodes...)}
	c.account.fault.Where = c.instruction.Target

	var effect string
	switch in, fault, names := &c.instruction, &c.account.fault, listed(nodes); disks[0].Fault {
	case DiskLow:
		c.Severity, in.Action = Warning, incident.ActionFreeSpace
		fault.Text = format.Textf("the system disk of %s is nearly full, with %d MiB free", names, least>>20)
		effect = "when it is full, pmxcfs stops, and " + fenced
	case DiskFull:
		in.Action, in.Command = incident.ActionFreeSpace, restartPmxcfs
		fault.Text = format.Textf("the system disk of %s is full", names)
		effect = "the first failed write stops pmxcfs, and " + fenced
	case DiskFrozen:
		in.Action, in.Command = incident.ActionThawDisk, thawDisk
		fault.Text = format.Textf("the system disk of %s is frozen or hangs", names)
		effect = "the next write blocks pmxcfs, and " + fenced
	default:
		in.Action, in.Command = incident.ActionRestartAfterDisk, restartPmxcfs
		fault.Text = format.Textf("pmxcfs on %s has stopped writing after an error of its disk", names)
		effect = "no guest can be started or changed there, and a node with HA is fenced"
	}
	c.account.add(incident.EffectAtStake, format.TextOf(effect))

	return []condition{c}
}

// diskFirst repairs a node's disk before one of its services is started or restarted. That would block on a frozen disk,
// and fail again on a full one.
func diskFirst(f *facts, in incident.Instruction) incident.Instruction {
	if len(in.Command) == 0 || in.Command[0] != "systemctl" {
		return in
	}

	for _, n := range in.Target.Nodes {
		switch f.diskOf(n.ID) {
		case DiskFrozen:
			in.Action, in.Command, in.Then = incident.ActionThawDisk, thawDisk, nil
		case DiskFull:
			in.Action = incident.ActionFreeSpace
		default:
			continue
		}
		in.Target = nodesTarget(n)

		break
	}

	return in
}
