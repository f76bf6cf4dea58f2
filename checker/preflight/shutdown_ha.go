package preflight

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// This file has the steps that stop HA before the whole cluster shuts down, and those that start it again.

const (
	stopTheRest = proxmox.StopCRM + " && " + stopGuests

	// checkDisarm fails if HA is disarmed, or lacks disarm-ha: the line came with that command (API2/HA/Status.pm).
	checkDisarm = "ha-manager status | grep -E '^fencing (armed|standby)'"

	// awaitStopped ends when HA runs no guest (HA/Tools.pm get_verbose_service_state).
	awaitStopped = `while ha-manager status | grep -Eq '^service .*, (start|stopping|request_|migrate|relocate|clearing)'; do sleep 5; done`
)

// haVersion returns the version of pve-ha-manager on the agent's node; "" if it is unknown.
func (s *State) haVersion() string {
	if s.report == nil || s.report.Proxmox == nil {
		return ""
	}

	return s.report.Proxmox.HAVersion
}

// canDisarm reports whether HA has the command disarm-ha.
func (s *State) canDisarm() checker.Tri {
	if c := s.placement(); s.isDisarmed() || c != nil && c.Disarm != "" {
		return checker.Yes
	}

	return proxmox.HasDisarm(s.haVersion())
}

// usesHA reports whether HA may have a guest or a watchdog. c may be nil.
func (s *State) usesHA(c *placement.Cluster, action whatif.Action) bool {
	return c == nil ||
		slices.ContainsFunc(c.Guests, func(g placement.Group) bool { return g.State != placement.Unmanaged }) ||
		slices.ContainsFunc(action.Stop, func(id uint32) bool { return s.stakes[id].Armed != checker.No })
}

// stepsBeforeAsking returns what has to happen before the steps of the shutdown can be told; nil if nothing has to. c may be nil.
func (s *State) stepsBeforeAsking(c *placement.Cluster, nodes []string) []Step {
	old := s.canDisarm() == checker.No

	switch {
	case c == nil && (old || s.isDisarmed()):
		return []Step{{Down, "The steps depend on the HA guests, which the agent cannot see. Follow the guide. To list these guests", "ha-manager status"}}

	case c == nil:
		return nil

	case mustArmFirst(c, nodes):
		return []Step{
			{Down, "A disarmed HA would keep its guests or the nodes from shutting down. Arm it, wait a minute, and run this check again", proxmox.ArmHA},
			{Up, "Note this step for the end: when HA has started its guests, disarm it again", proxmox.DisarmHA(c.Disarm)},
		}

	case old && len(c.InState(placement.Frozen, nodes)) > 0:
		return []Step{{Down, "HA cannot stop a frozen guest. On each node, start the LRM. Wait a minute, and run this check again", "systemctl start pve-ha-lrm"}}

	case old && len(prospects(c.Stop(nodes)).where(func(p placement.Prospect) bool { return p.Unread })) > 0:
		return []Step{{Down, "The agent has not read all guests yet, so it cannot tell which are locked. Wait, and run this check again", "sleep 10"}}
	}

	return nil
}

// mustArmFirst reports whether HA is disarmed, but not as the steps leave it.
func mustArmFirst(c *placement.Cluster, nodes []string) bool {
	holdsNode := func(p placement.Prospect) bool { return p.Reason == placement.Disarmed && p.Reboot.MayBlock() }

	return c.Disarm != "" && (c.Disarm != placement.Ignore || slices.ContainsFunc(c.Stop(nodes), holdsNode))
}

// stepsWithDisarm returns the steps for an HA that has disarm-ha, or may have it. c may be nil.
//
// The LRMs stop first, which freezes their guests: under a disarmed manager they would wait for that for ever. Only the
// mode "ignore" then lets pvenode stopall shut down the guests of HA. It also keeps HA from starting them at the next
// boot before all nodes and their storage are there.
func (s *State) stepsWithDisarm(c *placement.Cluster) (down, up []Step) {
	down = []Step{
		{Down, "On each node, stop the LRM. This freezes the HA guests, which keep running", proxmox.StopLRM},
		{Down, `Then disarm HA, and wait until 'ha-manager status' shows "resource mode: ignore"`, proxmox.DisarmHA(placement.Ignore)},
		{Down, "On each node, stop the CRM and the guests", stopTheRest},
	}
	up = []Step{{Up, "Arm HA, which then starts its guests", proxmox.ArmHA}}

	if c == nil {
		const text = "The state of HA is unknown. On each node, check that it is armed and has disarm-ha, and that it moves no guest. " +
			"If this fails, stop here, and follow the guide"

		return slices.Insert(down, 0, Step{Down, text, checkDisarm}), up
	}

	if c.Disarm != "" {
		down = slices.Delete(down, 1, 2)
		up = []Step{{Up, "HA is already disarmed, and will stay disarmed. It will start no guest until you run '" + proxmox.ArmHA + "'. To see its state", "ha-manager status"}}
	}

	if restless := c.Restless(); len(restless) > 0 {
		names := format.Few(restless)
		down = slices.Insert(down, 0, Step{Down, "Set " + names + " to 'ignored', because HA keeps trying to move them", setStates(restless, "ignored")})
		up = append(up, Step{Up, "Give " + names + " back to HA, which then tries again", setStates(restless, "started")})
	}

	if s.canDisarm() == checker.Unknown {
		const text = "The version of HA is unknown. On each node, check that it has disarm-ha. If this fails, stop here, and follow the guide"
		down = slices.Insert(down, 0, Step{Down, text, checkDisarm})
	}

	return down, up
}

// stepsWithoutDisarm returns the steps for an HA without disarm-ha. pvenode stopall skips the guests of HA, so HA has to
// stop them while its LRMs still run. It takes no other request than "disabled" for a guest in the state error.
func stepsWithoutDisarm(c *placement.Cluster, nodes []string) (down, up []Step) {
	released := c.Restless()
	for _, id := range c.Locked() {
		if !slices.Contains(released, id) {
			released = append(released, id)
		}
	}

	started := slices.DeleteFunc(c.InState(placement.Started, nodes), func(id string) bool { return slices.Contains(released, id) })
	failed := c.InState(placement.Failed, nodes)

	if len(released) > 0 {
		down = append(down, Step{Down, "Set " + format.Few(released) + " to 'ignored', because HA cannot stop them now", setStates(released, "ignored")})
	}
	if len(failed) > 0 {
		down = append(down, Step{Down, "Disable " + format.Few(failed) + ", which HA has put in the error state", setStates(failed, "disabled")})
	}
	if len(started) > 0 {
		down = append(down, Step{Down, "This version of HA lacks disarm-ha. Let it stop its guests", setStates(started, "stopped")})
	}

	down = append(down,
		Step{Down, "On each node, wait until HA has stopped its guests, and stop the LRM", awaitStopped + " && " + proxmox.StopLRM},
		Step{Down, "Then, on each node, stop the CRM and the remaining guests", stopTheRest})

	if all := slices.Concat(released, failed, started); len(all) > 0 {
		up = []Step{{Up, "Let HA start its guests", setStates(all, "started")}}
	}

	return down, up
}

// setStates returns the command that requests a state for some guests.
func setStates(ids []string, state string) string {
	var commands []string
	for _, id := range ids {
		commands = append(commands, setState(id, state))
	}

	return inTurn(commands)
}
