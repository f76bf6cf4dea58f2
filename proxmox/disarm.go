package proxmox

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/internal/manual"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// The commands that disarm and arm HA (CLI/ha_manager.pm).
const (
	StopLRM = "systemctl stop pve-ha-lrm"
	StopCRM = "systemctl stop pve-ha-crm"
	StartHA = "systemctl start pve-ha-crm pve-ha-lrm"
	ArmHA   = "ha-manager crm-command arm-ha"
)

// DisarmHA returns the command that disarms HA in the whole cluster. It needs HasDisarm.
func DisarmHA(mode placement.DisarmMode) string {
	return "ha-manager crm-command disarm-ha " + input.ShellWord(string(mode))
}

// DisarmPage returns the place in the manual that has DisarmSteps for all versions.
func DisarmPage() string { return manual.Page("guide/switch.md#disarm-ha") }

// HasDisarm reports whether a version of pve-ha-manager has the command disarm-ha.
func HasDisarm(version string) Tri {
	var major, minor, patch int
	if _, err := fmt.Sscanf(version, "%d.%d.%d", &major, &minor, &patch); err != nil {
		return Unknown
	}

	return TriOf(slices.Compare([]int{major, minor, patch}, []int{5, 1, 3}) >= 0)
}

// DisarmSteps returns how to close all watchdogs while the guests keep running, and how to arm HA again. The steps for
// an unknown version of pve-ha-manager work with every version. checker/preflight/DESIGN.md has their trials.
//
// Stopping the guests of HA is no way: an LRM keeps its watchdog for a stopped service (HA/LRM.pm work).
func DisarmSteps(version string) (disarm []manual.Step, arm manual.Step) {
	const status = "ha-manager status"

	if HasDisarm(version) == Yes {
		disarm = []manual.Step{
			manual.Do("on one node, disarm HA in the whole cluster. Its guests keep running", DisarmHA(placement.Freeze)),
			manual.Do(`wait until the status shows "fencing disarmed", and no line with "watchdog active"`, status),
		}

		return disarm, manual.Do("on one node, arm HA again, unless it was already disarmed before you began", ArmHA)
	}

	// An LRM that is told to stop begins no migration, but waits for it. After disarm-ha ignore, it opens its watchdog
	// again and waits for ever.
	ready := "wait until HA moves no guest: none is in the state migrate, relocate, fence or recovery"
	if HasDisarm(version) == Unknown {
		ready += `. If the status shows "fencing disarmed", HA is disarmed already: do not stop or start its services`
	}

	disarm = []manual.Step{
		manual.Do(ready, status),
		manual.Do("disarm HA: on every node, stop the LRM. The guests keep running. Continue only when the command has finished on all nodes", StopLRM),
		manual.Do("on every node, stop the CRM. A node that boots starts both again", StopCRM),
	}

	return disarm, manual.Do("arm HA again: on every node, start both services", StartHA)
}
