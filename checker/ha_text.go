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
	present, Past string
	Fault         incident.Cause // Unknown: it does not lie in the node

	// remedy prevents the reset. It lacks the node and the deadline.
	remedy incident.Instruction
}

// RestartPmxcfs also frees an HA daemon that waits for /etc/pve. That is where they block, because they leave guests and
// storages to their workers (HA/LRM.pm run_workers).
var RestartPmxcfs = Systemctl("restart", "pve-cluster")

var fenceCauses = map[proxmox.FenceCause]fenceWords{
	proxmox.FenceNoQuorum: {
		present: "it has no quorum", Past: "it had no quorum",
		remedy: incident.Instruction{Action: incident.ActionRestoreQuorum, Avoid: incident.AvoidForcedQuorum},
	},
	proxmox.FenceRing: {
		present: "Corosync stalls, which blocks its writes to /etc/pve", Past: "Corosync stalled, which blocked its writes to /etc/pve",
		remedy: incident.Instruction{Action: incident.ActionRestoreRing, Avoid: incident.AvoidKillingHA},
	},
	proxmox.FenceJoin: {
		present: "its writes to /etc/pve are blocked while a node joins the cluster", Past: "its writes to /etc/pve were blocked while a node joined the cluster",
		Fault: incident.Watchdog, remedy: incident.Instruction{Action: incident.ActionAwaitJoin, Avoid: incident.AvoidKillingHA},
	},
	proxmox.FenceCorosyncStopped: {
		present: "its Corosync is not running", Past: "its Corosync was not running", Fault: incident.Corosync,
		remedy: incident.Instruction{Action: incident.ActionStartCorosync, Command: Systemctl("start", "corosync")},
	},
	proxmox.FenceCorosyncHung: {
		present: "its Corosync hangs", Past: "its Corosync hung", Fault: incident.Corosync,
		remedy: incident.Instruction{Action: incident.ActionRestartCorosync, Command: KillCorosync, Then: Systemctl("restart", "corosync")},
	},
	proxmox.FencePmxcfsStopped: {
		present: "its pmxcfs is not running", Past: "its pmxcfs was not running", Fault: incident.Watchdog,
		remedy: incident.Instruction{Action: incident.ActionStartPmxcfs, Command: Systemctl("start", "pve-cluster")},
	},
	proxmox.FencePmxcfsHung: {
		present: "its pmxcfs hangs", Past: "its pmxcfs hung", Fault: incident.Watchdog,
		remedy: incident.Instruction{Action: incident.ActionRestartPmxcfs, Command: RestartPmxcfs},
	},
	proxmox.FenceLRMBlocked: {
		present: "its pve-ha-lrm is blocked", Past: "its pve-ha-lrm was blocked", Fault: incident.Watchdog,
		remedy: incident.Instruction{
			Action: incident.ActionContinueLRM, Avoid: incident.AvoidKillingHA,
			Command: RestartPmxcfs, Then: Systemctl("kill", "-s", "CONT", "pve-ha-lrm"),
		},
	},
	proxmox.FenceCRMBlocked: {
		present: "its pve-ha-crm, the HA manager, is blocked", Past: "its pve-ha-crm, the HA manager, was blocked", Fault: incident.Watchdog,
		remedy: incident.Instruction{
			Action: incident.ActionContinueCRM, Avoid: incident.AvoidKillingHA,
			Command: RestartPmxcfs, Then: Systemctl("kill", "-s", "CONT", "pve-ha-crm"),
		},
	},
	proxmox.FenceDiskFull: {
		present: "its system disk is full", Past: "its system disk was full", Fault: incident.Watchdog,
		remedy: incident.Instruction{Action: incident.ActionFreeSpace, Command: RestartPmxcfs},
	},
	proxmox.FenceDiskFrozen: {
		present: "its system disk is frozen or hangs", Past: "its system disk was frozen or hung", Fault: incident.Watchdog,
		remedy: incident.Instruction{Action: incident.ActionThawDisk, Command: ThawDisk},
	},
	proxmox.FenceDiskFailed: {
		present: "its pmxcfs has stopped after a disk error", Past: "its pmxcfs stopped after a disk error", Fault: incident.Watchdog,
		remedy: incident.Instruction{Action: incident.ActionRestartAfterDisk, Command: RestartPmxcfs},
	},
	proxmox.FenceKilled: {
		present: "an HA daemon died with its watchdog open", Past: "an HA daemon died with its watchdog open", Fault: incident.Watchdog,
	},
	proxmox.FenceRepaired: {
		present: "it has not renewed its watchdog since the repair", Past: "it renewed its watchdog late",
		remedy: incident.Instruction{Action: incident.ActionWait, Avoid: incident.AvoidKillingHA},
	},
	proxmox.FenceUnrenewed: {
		present: "its HA lock is not being renewed", Past: "its HA lock was not renewed", Fault: incident.Watchdog,
		remedy: incident.Instruction{
			Action: incident.ActionRepairServices, Command: Systemctl("status", "pve-cluster", "pve-ha-lrm"), Avoid: incident.AvoidKillingHA,
		},
	},
}

// CauseWords returns the words for a cause, also for one that is not known here.
func CauseWords(c proxmox.FenceCause) fenceWords {
	if w, ok := fenceCauses[c]; ok {
		return w
	}
	return fenceCauses[proxmox.FenceUnrenewed]
}

// Countdown describes the running countdown of a node, such as "pve2 will be fenced in 45 s, because its pmxcfs hangs".
// It leaves out the time while Instruction has an earlier one, which is the one to act on.
func (n HANode) Countdown() string {
	unless := ""
	if n.Silent {
		unless = " unless it is off"
	}

	return fmt.Sprintf("%s%s, because %s", n.Fence(), unless, CauseWords(cmp.Or(n.Cause, proxmox.FenceNoQuorum)).present)
}

// Fence says when a node whose countdown runs will be fenced.
func (n HANode) Fence() Statement {
	fence := Fence(Subject{Name: n.Name}, n.Reset, n.Repairable())
	if n.Cause == proxmox.FenceJoin && !n.Doomed() && !n.Overdue() { // The transfer of the database may end in time.
		fence.Hedge = Possibly
	}

	return fence
}

// Instruction says what prevents the reset of a node whose countdown runs, and how much time is left for it.
func (n HANode) Instruction() string {
	return InstructionWords(n.Remedy(NodeRef{Name: n.Name})).String()
}

// Remedy returns what prevents the reset of a node whose countdown runs.
func (n HANode) Remedy(node NodeRef) incident.Instruction {
	target := NodesTarget(node)

	switch {
	case n.Doomed():
		return incident.Instruction{Action: incident.ActionAcceptReset, Target: target}
	case n.Overdue():
		return incident.Instruction{Action: incident.ActionExpectReset, Target: target}
	}

	in := CauseWords(cmp.Or(n.Cause, proxmox.FenceNoQuorum)).remedy
	in.Target, in.Saves, in.Deadline = target, target.Nodes, n.Deadline

	return in
}

// Repairable reports whether a known time is left to prevent the reset.
func (n HANode) Repairable() bool {
	timeLeft := n.Deadline != nil && n.Deadline.Duration() >= time.Second

	return timeLeft && n.Cause != proxmox.FenceRepaired && !n.Doomed() && !n.Overdue()
}

// Doomed reports whether nothing can prevent the reset any more.
func (n HANode) Doomed() bool { return n.Certain || n.Cause == proxmox.FenceKilled }

// Overdue reports whether the point of no return has passed by all estimates.
func (n HANode) Overdue() bool { return n.NoReturn != nil && n.NoReturn.Latest <= 0 }

func Systemctl(args ...string) incident.Command {
	return append(incident.Command{"systemctl"}, args...)
}

func GuestsGoDown(n int) format.Text {
	if n == 0 {
		return format.Text{}
	}
	return format.Textf("fencing will stop %s", format.Count(n, "guest"))
}

// OnlyRingBlocks reports whether a ring that does not settle causes all countdowns of an incident. One write that gets
// through ends them.
func OnlyRingBlocks(i *Incident) bool {
	for k := range i.Resets {
		if r := &i.Resets[k]; r.Running() && r.Cause != string(proxmox.FenceRing) {
			return false
		}
	}

	return true
}
