package checker

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// The codes of findings about HA's own health.
const (
	codeHAManager = "ha-manager-dead"
	codeHALRM     = "ha-lrm-dead"
	codeHAGuest   = "ha-guest-stuck"
)

// haEntries is the part of the catalogue about HA's own health.
var haEntries = []Entry{
	{Code: codeHAManager, Severity: Critical, Advice: "on one node: `systemctl restart pve-cluster; systemctl start pve-ha-crm`"},
	{Code: codeHALRM, Severity: Critical, Advice: "on that node: `systemctl restart pve-cluster; systemctl start pve-ha-lrm`"},
	{Code: codeHAGuest, Severity: Critical, Advice: "`ha-manager status` shows the guests, and `journalctl -u pve-ha-crm` on the manager's node the reason"},
}

// haFaults has each fault of HA. All daemons or guests that have it share one incident.
var haFaults = []incident.HAFault{incident.HAManager, incident.HALRM, incident.HAFence, incident.HARecovery, incident.HAError}

// stuckWaits returns the daemons or guests that have a fault.
func stuckWaits(f *facts, fault incident.HAFault) (stuck []haWait) {
	for _, w := range f.health.Waits {
		if w.Fault == fault && w.Stuck {
			stuck = append(stuck, w)
		}
	}

	return stuck
}

// haConditions reports the faults of HA itself, as findings and as conditions.
func haConditions(f *facts) (conditions []condition, findings []Finding) {
	for _, fault := range haFaults {
		stuck := stuckWaits(f, fault)
		if len(stuck) == 0 {
			continue
		}

		c := condition{
			Condition:   fault.Kind().Condition(Warning, f.now),
			account:     haAccount(f, stuck),
			instruction: haInstruction(f, stuck),
		}
		for _, w := range stuck {
			c.Since = instants.Earlier(c.Since, w.Since)
			if w.Urgent {
				c.Severity = Critical
			}
		}
		for _, n := range c.account.fault.Where.Nodes {
			if n.ID != 0 {
				c.Nodes = append(c.Nodes, n.ID)
			}
		}
		slices.Sort(c.Nodes)

		found := Finding{
			Code:     fault.Kind().Traits().Finding,
			Severity: c.Severity,
			Subject:  string(fault),
			Since:    c.Since,
			Title:    c.account.fault.Text,
			Details:  c.account.effectTexts(),
			Advice:   worded(c.instruction).String(),
			Incident: c.Key,
		}
		switch fault {
		case incident.HAManager:
			found.Subject = "HA"
		case incident.HALRM:
			found.Subject = Names(nodesOfWaits(f, stuck))
		}

		conditions = append(conditions, c)
		findings = append(findings, found)
	}

	return conditions, findings
}

// nodesOfWaits returns the nodes of some daemons or guests, each once.
func nodesOfWaits(f *facts, waits []haWait) (nodes []NodeRef) {
	for _, w := range waits {
		if n := (NodeRef{ID: f.nodeID(w.Node), Name: w.Node}); !slices.Contains(nodes, n) {
			nodes = append(nodes, n)
		}
	}

	return nodes
}

func allStopped(lrms []haWait) bool {
	return !slices.ContainsFunc(lrms, func(w haWait) bool { return !w.Stopped })
}

// haInstruction returns the one thing to do about daemons or guests with the same fault.
//
// A daemon that hangs with its watchdog open resets its node. One that outlasts that is idle, and uses nothing but
// /etc/pve. A restart of the daemon would wait for it, up to an hour for the LRM (Service/pve_ha_lrm.pm), whereas the end
// of pmxcfs frees it. The second command starts one that has died.
func haInstruction(f *facts, stuck []haWait) incident.Instruction {
	if lacksQuorum(f) {
		return incident.Instruction{Action: incident.ActionRestoreQuorum, Target: nodesTarget(f.ref(f.local.ID))}
	}

	// Only a manager carries out a change of a guest's state.
	if manager := stuckWaits(f, incident.HAManager); len(manager) > 0 && stuck[0].Guest != "" {
		stuck = manager
	}

	in := incident.Instruction{Target: nodesTarget(nodesOfWaits(f, stuck)...)}

	switch first := stuck[0]; {
	case first.Fault == incident.HALRM && allStopped(stuck):
		in.Action, in.Command = incident.ActionStartLRM, systemctl("start", "pve-ha-lrm")
	case first.Fault == incident.HALRM:
		in.Action, in.Command, in.Then = incident.ActionReviveHA, restartPmxcfs, systemctl("start", "pve-ha-lrm")
	case first.Fault == incident.HAManager:
		in.Action, in.Command, in.Then = incident.ActionReviveHA, restartPmxcfs, systemctl("start", "pve-ha-crm")
		in.Target = nodesTarget(nextManager(f, first.Node))
	case first.Fault == incident.HAFence:
		in.Action, in.Command = incident.ActionReadManagerLog, incident.Command{"journalctl", "-u", "pve-ha-crm", "-u", "pve-cluster"}
		in.Target = nodesTarget(nextManager(f, f.in.Proxmox.HA.Master))
	case first.Fault == incident.HARecovery && forcedQuorum(f): // The missing nodes must stay off.
		return forcedInstruction(f)
	case first.Fault == incident.HARecovery:
		in.Action = incident.ActionOfferNode
	default:
		in.Action, in.Command = incident.ActionClearError, incident.Command{"ha-manager", "set", first.Guest, "--state", "disabled"}
		in.Target = nodesTarget(nodesOfWaits(f, stuck[:1])...)
	}

	return in
}

// nextManager returns a node whose CRM can be the manager, if possible that of the last one. A node with guests that
// wait for its fence cannot (HA/CRM.pm is_cluster_and_ha_healthy).
func nextManager(f *facts, last string) NodeRef {
	pve := &f.in.Proxmox
	suits := func(name string) bool {
		fenced := func(v proxmox.Service) bool { return v.Node == name && v.State == string(incident.HAFence) }

		return canWrite(f, name) && !slices.ContainsFunc(pve.Services, fenced)
	}

	name := last
	if k := slices.IndexFunc(pve.Nodes, func(n proxmox.Node) bool { return suits(n.Name) }); k >= 0 && !suits(last) {
		name = pve.Nodes[k].Name
	}

	return NodeRef{ID: f.nodeID(name), Name: name}
}

// stuckDaemon returns the fault of the most important daemon of HA that does not work, or "".
func stuckDaemon(f *facts) incident.HAFault {
	for _, fault := range []incident.HAFault{incident.HAManager, incident.HALRM} {
		if len(stuckWaits(f, fault)) > 0 {
			return fault
		}
	}

	return ""
}
