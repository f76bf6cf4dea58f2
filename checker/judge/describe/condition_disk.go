package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// worstDisks returns the disks that have the most harmful of the present faults.
func worstDisks(f *facts.Facts) []checker.NodeDisk {
	var worst uint8
	for _, d := range f.Disks {
		worst = max(worst, checker.NumberOf(checker.DiskFaults, d.Fault))
	}

	return slices.DeleteFunc(slices.Clone(f.Disks), func(d checker.NodeDisk) bool { return d.Fault != checker.DiskFaults[worst] })
}

// DiskStopsPmxcfs reports whether the disk of some node keeps its pmxcfs from writing.
func DiskStopsPmxcfs(f *facts.Facts) bool {
	return slices.ContainsFunc(f.Disks, func(d checker.NodeDisk) bool { return d.Fault.StopsPmxcfs() })
}

// DiskConditions reports the system disks on which pmxcfs cannot write, or soon will not.
func DiskConditions(f *facts.Facts) []Condition {
	const fenced = "a node with active HA will be fenced about a minute later"

	disks := worstDisks(f)
	if len(disks) == 0 {
		return nil
	}

	var nodes []checker.NodeRef
	least := disks[0].Free
	for _, d := range disks {
		nodes, least = append(nodes, d.Node), min(least, d.Free)
	}

	c := Condition{Condition: incident.KindDisk.Condition(checker.Critical, f.Now)}
	c.instruction = incident.Instruction{Target: checker.NodesTarget(nodes...)}
	c.Account.Fault.Where = c.instruction.Target

	var effect string
	switch in, fault, names := &c.instruction, &c.Account.Fault, checker.ListNodes(nodes); disks[0].Fault {
	case checker.DiskLow:
		c.Severity, in.Action = checker.Warning, incident.ActionFreeSpace
		fault.Text = format.Textf("the system disk of %s is nearly full, with %d MiB free", names, least>>20)
		effect = "when it is full, pmxcfs will stop, and " + fenced
	case checker.DiskFull:
		in.Action, in.Command = incident.ActionFreeSpace, checker.RestartPmxcfs
		fault.Text = format.Textf("the system disk of %s is full", names)
		effect = "the first failed write will stop pmxcfs, and " + fenced
	case checker.DiskFrozen:
		in.Action, in.Command = incident.ActionThawDisk, checker.ThawDisk
		fault.Text = format.Textf("the system disk of %s is frozen or hangs", names)
		effect = "the next write will block pmxcfs, and " + fenced
	default:
		in.Action, in.Command = incident.ActionRestartAfterDisk, checker.RestartPmxcfs
		fault.Text = format.Textf("pmxcfs on %s has stopped writing after a disk error", names)
		effect = "no guest can be started or changed there, and a node with active HA will be fenced"
	}
	c.Account.add(incident.EffectAtStake, format.TextOf(effect))

	return []Condition{c}
}
