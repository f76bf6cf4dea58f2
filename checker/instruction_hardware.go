package checker

import "github.com/quorumwatch/quorumwatch/checker/incident"

// ThawDisk works for any folder of the frozen file system, and is harmless if that is not frozen.
var ThawDisk = incident.Command{"fsfreeze", "-u", "/var/lib"}

// onHA words an action on HA's daemons or guests.
func (in InstructionWords) onHA() Wording {
	nodes := ListNodes(in.Target.Nodes)
	if len(in.Target.Nodes) > 1 && in.Action == incident.ActionReviveHA {
		nodes += ", one node after the other"
	}

	switch in.Action {
	case incident.ActionStartLRM:
		return step("when the work on %s is done, start its pve-ha-lrm", nodes).run(in.Command)
	case incident.ActionReviveHA:
		return step("unblock HA on %s", nodes).run(in.commands()).
			help("This unblocks the daemon if it is waiting for /etc/pve, and starts it if it has died. It may then need 2 min to acquire its lock")
	case incident.ActionReadManagerLog:
		return step("read the manager's log on %s", nodes).run(in.Command).then("fix whatever prevents the manager from acquiring the lock")
	case incident.ActionOfferNode:
		return step("bring %s back, or change the HA rules or groups", nodes).help("They must allow a node that is online and not in maintenance")
	case incident.ActionClearError:
		return step("disable the guest in HA").run(in.Command).then("fix the error that the guest's last task on %s shows", nodes).
			then("set the guest's HA state to `started`")
	}

	return Wording{}
}

// onHardware words an action on a port, a disk or a storage.
func (in InstructionWords) onHardware() Wording {
	nodes := ListNodes(in.Target.Nodes)

	switch in.Action {
	case incident.ActionRepairPort:
		return step("check the cable, the transceiver and the switch port of the faulty port on %s", nodes).
			mind("Do not touch the other cables there until it is repaired")
	case incident.ActionRestoreStorage:
		return step("restore the storage that is blocking %s", nodes).
			help("`systemctl status pvestatd` there lists the command that hangs, such as `vgs` on a lost disk; start pvestatd if it is not running").
			help("`%s` lists the mounted storages, whereas `df` may hang", in.Command)
	case incident.ActionFreeSpace:
		w := step("free space on the system disk of %s", nodes).help("Try `apt-get clean`, and delete old backups and images in /var/lib/vz").
			help("On ZFS, `zfs list -o space` shows the volumes and snapshots that fill the pool")
		if len(in.Command) > 0 {
			w = w.then("restart pmxcfs there").run(in.commands())
		}

		return in.beforeFence(w)
	case incident.ActionThawDisk:
		return in.beforeFence(step("thaw the disk in an open shell on %s", nodes).run(in.Command)).
			help("If that does not help, `dmesg` names the disk that hangs").
			mind("Do not restart any service there: it would block on the disk")
	case incident.ActionRestartAfterDisk:
		return in.beforeFence(step("restart pmxcfs on %s", nodes).run(in.Command)).help("If it fails again, `dmesg` names the disk that needs repair")
	}

	return Wording{}
}

// beforeFence adds the deadline, if a countdown runs.
func (in InstructionWords) beforeFence(w Wording) Wording {
	if len(in.Saves) == 0 {
		return w
	}

	return in.inTime(w)
}
