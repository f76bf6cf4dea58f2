package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// haFaults has each fault of HA. All daemons or guests that have it share one incident.
var haFaults = []incident.HAFault{incident.HAManager, incident.HALRM, incident.HAFence, incident.HARecovery, incident.HAError}

// StuckWaits returns the daemons or guests that have a fault.
func StuckWaits(f *facts.Facts, fault incident.HAFault) (stuck []facts.HAWait) {
	for _, w := range f.Health.Waits {
		if w.Fault == fault && w.Stuck {
			stuck = append(stuck, w)
		}
	}

	return stuck
}

// haConditions reports the faults of HA itself, as findings and as conditions.
func haConditions(f *facts.Facts) (conditions []Condition, findings []checker.Finding) {
	for _, fault := range haFaults {
		stuck := StuckWaits(f, fault)
		if len(stuck) == 0 {
			continue
		}

		c := Condition{
			Condition:   fault.Kind().Condition(checker.Warning, f.Now),
			Account:     HAAccount(f, stuck),
			instruction: haInstruction(f, stuck),
		}
		for _, w := range stuck {
			c.Since = instants.Earlier(c.Since, w.Since)
			if w.Urgent {
				c.Severity = checker.Critical
			}
		}
		for _, n := range c.Account.Fault.Where.Nodes {
			if n.ID != 0 {
				c.Nodes = append(c.Nodes, n.ID)
			}
		}
		slices.Sort(c.Nodes)

		found := checker.Finding{
			Code:     fault.Kind().Traits().Finding,
			Severity: c.Severity,
			Subject:  string(fault),
			Since:    c.Since,
			Title:    c.Account.Fault.Text,
			Details:  c.Account.effectTexts(),
			Advice:   checker.InstructionWords(c.instruction).String(),
			Incident: c.Key,
		}
		switch fault {
		case incident.HAManager:
			found.Subject = "HA"
		case incident.HALRM:
			found.Subject = checker.Names(nodesOfWaits(f, stuck))
		}

		conditions = append(conditions, c)
		findings = append(findings, found)
	}

	return conditions, findings
}

// nodesOfWaits returns the nodes of some daemons or guests, each once.
func nodesOfWaits(f *facts.Facts, waits []facts.HAWait) (nodes []checker.NodeRef) {
	for _, w := range waits {
		if n := (checker.NodeRef{ID: f.NodeID(w.Node), Name: w.Node}); !slices.Contains(nodes, n) {
			nodes = append(nodes, n)
		}
	}

	return nodes
}

func allStopped(lrms []facts.HAWait) bool {
	return !slices.ContainsFunc(lrms, func(w facts.HAWait) bool { return !w.Stopped })
}

// haInstruction returns the recommended action for HA daemons or guests with the same fault. A daemon that hangs with its watchdog
// open gets its node fenced, so a daemon that stays hung is idle and can only be waiting for /etc/pve. Restarting the daemon would
// block, for up to an hour in the case of the LRM (Service/pve_ha_lrm.pm), whereas restarting pmxcfs unblocks it. The second command
// starts a daemon that has died.
func haInstruction(f *facts.Facts, stuck []facts.HAWait) incident.Instruction {
	if facts.LacksQuorum(f) {
		return incident.Instruction{Action: incident.ActionRestoreQuorum, Target: checker.NodesTarget(f.Ref(f.Local.ID))}
	}

	// Only the HA manager changes the state of a guest. While the manager is stuck, a command for a guest would have no effect.
	if manager := StuckWaits(f, incident.HAManager); len(manager) > 0 && stuck[0].Guest != "" {
		stuck = manager
	}

	in := incident.Instruction{Target: checker.NodesTarget(nodesOfWaits(f, stuck)...)}

	switch first := stuck[0]; {
	case first.Fault == incident.HALRM && allStopped(stuck):
		in.Action, in.Command = incident.ActionStartLRM, checker.Systemctl("start", "pve-ha-lrm")
	case first.Fault == incident.HALRM:
		in.Action, in.Command, in.Then = incident.ActionReviveHA, checker.RestartPmxcfs, checker.Systemctl("start", "pve-ha-lrm")
	case first.Fault == incident.HAManager:
		in.Action, in.Command, in.Then = incident.ActionReviveHA, checker.RestartPmxcfs, checker.Systemctl("start", "pve-ha-crm")
		in.Target = checker.NodesTarget(nextManager(f, first.Node))
	case first.Fault == incident.HAFence:
		in.Action, in.Command = incident.ActionReadManagerLog, incident.Command{"journalctl", "-u", "pve-ha-crm", "-u", "pve-cluster"}
		in.Target = checker.NodesTarget(nextManager(f, f.In.Proxmox.HA.Master))
	case first.Fault == incident.HARecovery && facts.ForcedQuorum(f):
		// The usual advice is to bring the missing nodes back. After a forced quorum, that could run guests twice.
		return ForcedInstruction(f)
	case first.Fault == incident.HARecovery:
		in.Action = incident.ActionOfferNode
	default:
		in.Action, in.Command = incident.ActionClearError, incident.Command{"ha-manager", "set", first.Guest, "--state", "disabled"}
		in.Target = checker.NodesTarget(nodesOfWaits(f, stuck[:1])...)
	}

	return in
}

// nextManager returns a node whose CRM can be the manager, if possible that of the last one. A node with guests that
// wait for its fence cannot (HA/CRM.pm is_cluster_and_ha_healthy).
func nextManager(f *facts.Facts, last string) checker.NodeRef {
	pve := &f.In.Proxmox
	suits := func(name string) bool {
		fenced := func(v proxmox.Service) bool { return v.Node == name && v.State == string(incident.HAFence) }

		return facts.CanWriteClusterFS(f, name) && !slices.ContainsFunc(pve.Services, fenced)
	}

	name := last
	if k := slices.IndexFunc(pve.Nodes, func(n proxmox.Node) bool { return suits(n.Name) }); k >= 0 && !suits(last) {
		name = pve.Nodes[k].Name
	}

	return checker.NodeRef{ID: f.NodeID(name), Name: name}
}

// StuckDaemon returns the fault of the most important daemon of HA that does not work, or "".
func StuckDaemon(f *facts.Facts) incident.HAFault {
	for _, fault := range []incident.HAFault{incident.HAManager, incident.HALRM} {
		if len(StuckWaits(f, fault)) > 0 {
			return fault
		}
	}

	return ""
}
