package checker

import (
	"cmp"
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// fenceWords describes a cause of a countdown.
type fenceWords struct {
	present, past string
	fault         incident.Cause // Unknown: it does not lie in the node

	// remedy prevents the reset. It lacks the node and the deadline.
	remedy incident.Instruction
}

// restartPmxcfs also frees an HA daemon that waits for /etc/pve. That is where they block, because they leave guests and
// storages to their workers (HA/LRM.pm run_workers).
var restartPmxcfs = systemctl("restart", "pve-cluster")

var fenceCauses = map[proxmox.FenceCause]fenceWords{
	proxmox.FenceNoQuorum: {
		present: "it has no quorum", past: "it had no quorum",
		remedy: incident.Instruction{Action: incident.ActionRestoreQuorum, Avoid: incident.AvoidForcedQuorum},
	},
	proxmox.FenceRing: {
		present: "the ring does not form", past: "the ring did not form",
		remedy: incident.Instruction{Action: incident.ActionRestoreRing, Avoid: incident.AvoidKillingHA},
	},
	proxmox.FenceCorosyncStopped: {
		present: "its Corosync is not running", past: "its Corosync was not running", fault: incident.Corosync,
		remedy: incident.Instruction{Action: incident.ActionStartCorosync, Command: systemctl("start", "corosync")},
	},
	proxmox.FenceCorosyncHung: {
		present: "its Corosync hangs", past: "its Corosync hung", fault: incident.Corosync,
		remedy: incident.Instruction{Action: incident.ActionRestartCorosync, Command: killCorosync, Then: systemctl("restart", "corosync")},
	},
	proxmox.FencePmxcfsStopped: {
		present: "its pmxcfs is not running", past: "its pmxcfs was not running", fault: incident.Watchdog,
		remedy: incident.Instruction{Action: incident.ActionStartPmxcfs, Command: systemctl("start", "pve-cluster")},
	},
	proxmox.FencePmxcfsHung: {
		present: "its pmxcfs hangs", past: "its pmxcfs hung", fault: incident.Watchdog,
		remedy: incident.Instruction{Action: incident.ActionRestartPmxcfs, Command: restartPmxcfs},
	},
	proxmox.FenceLRMBlocked: {
		present: "its pve-ha-lrm is blocked", past: "its pve-ha-lrm was blocked", fault: incident.Watchdog,
		remedy: incident.Instruction{
			Action: incident.ActionContinueLRM, Avoid: incident.AvoidKillingHA,
			Command: restartPmxcfs, Then: systemctl("kill", "-s", "CONT", "pve-ha-lrm"),
		},
	},
	proxmox.FenceCRMBlocked: {
		present: "its pve-ha-crm, the HA manager, is blocked", past: "its pve-ha-crm, the HA manager, was blocked", fault: incident.Watchdog,
		remedy: incident.Instruction{
			Action: incident.ActionContinueCRM, Avoid: incident.AvoidKillingHA,
			Command: restartPmxcfs, Then: systemctl("kill", "-s", "CONT", "pve-ha-crm"),
		},
	},
	proxmox.FenceDiskFull: {
		present: "its system disk is full", past: "its system disk was full", fault: incident.Watchdog,
		remedy: incident.Instruction{Action: incident.ActionFreeSpace, Command: restartPmxcfs},
	},
	proxmox.FenceDiskFrozen: {
		present: "its system disk is frozen or hangs", past: "its system disk was frozen or hung", fault: incident.Watchdog,
		remedy: incident.Instruction{Action: incident.ActionThawDisk, Command: thawDisk},
	},
	proxmox.FenceDiskFailed: {
		present: "its pmxcfs has stopped after an error of its disk", past: "its pmxcfs stopped after an error of its disk", fault: incident.Watchdog,
		remedy: incident.Instruction{Action: incident.ActionRestartAfterDisk, Command: restartPmxcfs},
	},
	proxmox.FenceKilled: {
		present: "an HA daemon died with its watchdog open", past: "an HA daemon died with its watchdog open", fault: incident.Watchdog,
	},
	proxmox.FenceRepaired: {
		present: "it has not renewed its watchdog since the repair", past: "it renewed its watchdog late",
		remedy: incident.Instruction{Action: incident.ActionWait, Avoid: incident.AvoidKillingHA},
	},
	proxmox.FenceUnrenewed: {
		present: "its HA lock is not renewed", past: "its HA lock was not renewed", fault: incident.Watchdog,
		remedy: incident.Instruction{
			Action: incident.ActionRepairServices, Command: systemctl("status", "pve-cluster", "pve-ha-lrm"), Avoid: incident.AvoidKillingHA,
		},
	},
}

// causeWords returns the words for a cause, also for one that is not known here.
func causeWords(c proxmox.FenceCause) fenceWords {
	if w, ok := fenceCauses[c]; ok {
		return w
	}
	return fenceCauses[proxmox.FenceUnrenewed]
}

// Countdown describes the running countdown of a node, such as "pve2 will be fenced in 45 s, because its pmxcfs hangs".
// It leaves out the time while Instruction has an earlier one, which is the one to act on.
func (n HANode) Countdown() string {
	when := "will be fenced within about a minute"
	switch {
	case n.repairable():
		when = "will soon be fenced"
	case n.Reset == nil:
	case n.Reset.Latest <= 0:
		when = "has probably been fenced by now"
	case n.Reset.imminent():
		when = "will be fenced any moment"
	default:
		when = "will be fenced in " + n.Reset.String()
	}

	if n.Silent {
		when += " unless it is off"
	}

	cause := n.Cause
	if cause == "" { // a Report of an earlier version
		cause = proxmox.FenceNoQuorum
	}
	return fmt.Sprintf("%s %s, because %s", n.Name, when, causeWords(cause).present)
}

// Instruction says what prevents the reset of a node whose countdown runs, and how much time is left for it.
func (n HANode) Instruction() string { return worded(n.remedy(NodeRef{Name: n.Name})).String() }

// remedy returns what prevents the reset of a node whose countdown runs.
func (n HANode) remedy(node NodeRef) incident.Instruction {
	target := nodesTarget(node)

	switch {
	case n.doomed():
		return incident.Instruction{Action: incident.ActionAcceptReset, Target: target}
	case n.overdue():
		return incident.Instruction{Action: incident.ActionExpectReset, Target: target}
	}

	in := causeWords(cmp.Or(n.Cause, proxmox.FenceNoQuorum)).remedy // A Report of an earlier version has no cause.
	in.Target, in.Saves, in.Deadline = target, target.Nodes, n.Deadline

	return in
}

// withQdevice starts corosync-qdevice with Corosync. Its unit stops with that of Corosync, but does not start with it.
func withQdevice(f *facts, in incident.Instruction) incident.Instruction {
	if in.Action == incident.ActionStartCorosync && f.voting.Device != nil {
		in.Then = systemctl("start", "corosync-qdevice")
	}

	return in
}

// repairable reports whether a known time is left to prevent the reset.
func (n HANode) repairable() bool {
	timeLeft := n.Deadline != nil && n.Deadline.Duration() >= time.Second

	return timeLeft && n.Cause != proxmox.FenceRepaired && !n.doomed() && !n.overdue()
}

// doomed reports whether nothing can prevent the reset any more.
func (n HANode) doomed() bool { return n.Certain || n.Cause == proxmox.FenceKilled }

// overdue reports whether the point of no return has passed by all estimates.
func (n HANode) overdue() bool { return n.NoReturn != nil && n.NoReturn.Latest <= 0 }

func systemctl(args ...string) incident.Command {
	return append(incident.Command{"systemctl"}, args...)
}

func guestsGo(n int) format.Text {
	if n == 0 {
		return format.Text{}
	}
	return format.Textf("%d %s down with it", n, format.Plural(n, "guest goes", "guests go"))
}
