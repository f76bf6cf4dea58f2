package checker

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// The codes of findings about the nodes' hardware.
const (
	codePort    = "port-degraded"
	codeDisk    = "system-disk"
	codeStorage = "status-stale"
)

// hostEntries is the part of the catalogue about the nodes' hardware.
var hostEntries = []Entry{
	{Code: codePort, Severity: Warning, Advice: "check the port's cable, transceiver and switch port"},
	{Code: codeDisk, Severity: Critical, Advice: "on that node: `df -h /var/lib` and `dmesg`"},
	{Code: codeStorage, Severity: Critical, Advice: "on that node: `grep /mnt/pve /proc/mounts` and `systemctl status pvestatd`"},
}

// hostConditions reports the faults of the nodes' ports, disks and storages, as conditions and as findings.
func hostConditions(f *facts, prev *incident.Conditions) (conditions []condition, findings []Finding) {
	conditions = slices.Concat(portConditions(f, prev), diskConditions(f), storageConditions(f))

	for k := range conditions {
		c := &conditions[k]
		nodes := c.account.fault.Where.Nodes
		c.Nodes = slices.Sorted(slices.Values(idsOf(nodes)))

		findings = append(findings, Finding{
			Code:     (&Incident{Key: c.Key}).Traits().Finding,
			Severity: c.Severity,
			Subject:  Names(nodes),
			Title:    c.account.fault.Text,
			Details:  c.account.effectTexts(),
			Advice:   worded(c.instruction).String(),
			Incident: c.Key,
		})
	}

	return conditions, findings
}

// hostPastFault says what was wrong in an incident about hardware. It is empty for any other.
func hostPastFault(i *Incident, nodes, lasted string) format.Text {
	switch i.Kind {
	case incident.KindPort:
		return format.Textf("a port of %s was faulty for %s", nodes, lasted)
	case incident.KindDisk:
		return format.Textf("the system disk of %s lacked space or did not write for %s", nodes, lasted)
	case incident.KindStorage:
		return format.Textf("%s reported no status for %s", nodes, lasted)
	}

	return format.Text{}
}

// onHardware words an action on a port, a disk or a storage.
func (in worded) onHardware() wording {
	nodes := listed(in.Target.Nodes)

	switch in.Action {
	case incident.ActionRepairPort:
		return step("check the cable, the transceiver and the switch port of the faulty port on %s", nodes).
			note("Leave the other cables there alone until then")
	case incident.ActionRestoreStorage:
		return step("bring back the storage that %s waits for", nodes).
			note("`systemctl status pvestatd` there lists the command that hangs, such as `vgs` on a lost disk; start pvestatd if it does not run").
			note("`%s` lists the mounted storages, whereas `df` may hang", in.Command)
	case incident.ActionFreeSpace:
		w := step("free space on the system disk of %s", nodes)
		if len(in.Command) > 0 {
			w = w.then("run `%s` there", in.commands())
		}

		return in.beforeFence(w).note("Try `apt-get clean`, and old backups and images in /var/lib/vz").
			note("On ZFS, `zfs list -o space` shows the volumes and snapshots that fill the pool")
	case incident.ActionThawDisk:
		return in.beforeFence(step("run `%s` in an open shell on %s", in.Command, nodes)).
			note("If that does not help, `dmesg` names the disk that hangs").
			note("Restart no service there: it would wait for the disk")
	case incident.ActionRestartAfterDisk:
		return in.beforeFence(step("run `%s` on %s", in.Command, nodes)).note("If it fails again, `dmesg` names the disk that needs repair")
	}

	return wording{}
}

// beforeFence adds the deadline, if a countdown runs.
func (in worded) beforeFence(w wording) wording {
	if len(in.Saves) == 0 {
		return w
	}

	return in.inTime(w)
}
