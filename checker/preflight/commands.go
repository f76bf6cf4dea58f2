package preflight

import (
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// Commands of Proxmox VE (CLI/ha_manager.pm, CLI/pvenode.pm).
const (
	stopGuests = "pvenode stopall"
	setNoout   = "ceph osd set noout"
	unsetNoout = "ceph osd unset noout"

	// awaitOnline outlasts the rounds of the manager, the LRM and the manager again that end a maintenance. A guest that
	// is started sooner is migrated away while it is still stopped, even to a node that cannot start it.
	awaitOnline = "sleep 60"

	// awaitGuests lets HA begin to move and start guests: before it is disarmed, which waits for their migrations, and before
	// their failback is turned on again.
	awaitGuests = "sleep 60"
)

func haManager(words ...string) string {
	var command strings.Builder
	command.WriteString("ha-manager")
	for _, word := range words {
		command.WriteString(" " + input.ShellWord(word))
	}

	return command.String()
}

func setState(id, state string) string { return haManager("set", id, "--state", state) }

func maintenance(change, node string) string {
	return haManager("crm-command", "node-maintenance", change, node)
}

func inTurn(commands ...[]string) string { return strings.Join(slices.Concat(commands...), " && ") }

// commands returns the command that empties the stopping nodes of HA's guests, so that they can shut down, and the one
// that undoes it. Either is "" if there is nothing to do. moves are the migrations that have commands of their own.
func (s *State) commands(action whatif.Action, all prospects, moves []placement.Move) (next, afterwards string) {
	stopping := s.stoppingMembers(action)

	c := s.placement()
	if c == nil {
		if len(action.Stop) == 1 && len(stopping) == 1 && s.isArmed(action.Stop) && s.maintenanceHelps(stopping[0]) {
			return maintenance("enable", stopping[0]), maintenance("disable", stopping[0])
		}

		return "", ""
	}

	mayBlock := slices.ContainsFunc(all, func(p placement.Prospect) bool { return p.Reboot.MayBlock() })
	managed := slices.ContainsFunc(all, func(p placement.Prospect) bool { return p.Maintenance != "" })

	// A disarmed manager ignores the request for maintenance. The administrator had a reason to disarm it.
	var arm, disarm []string
	if c.Disarm != "" {
		if !mayBlock {
			return "", ""
		}
		arm, disarm = []string{proxmox.ArmHA}, []string{awaitGuests, proxmox.DisarmHA(c.Disarm)}
	}

	var enable, disable []string
	for _, node := range stopping {
		switch {
		case c.Node(node).Maintenance:
			disable = append(disable, maintenance("disable", node))
		case mayBlock, managed, len(action.Stop) == 1 && s.isArmed(action.Stop):
			enable = append(enable, maintenance("enable", node))
			disable = append(disable, maintenance("disable", node))
		}
	}

	moved := func(id string) bool {
		return slices.ContainsFunc(moves, func(m placement.Move) bool { return m.ID == id })
	}
	remedies, late, restarts := remediesOf(all.where(func(p placement.Prospect) bool { return !moved(p.ID) }))
	for _, m := range moves {
		if m.Managed && m.With == "" { // HA brings back only the guests that maintenance has moved.
			restarts = append(restarts, haManager("migrate", m.ID, m.Node))
		}
	}
	if len(restarts) > 0 {
		disable = append(disable, awaitOnline)
	}

	return inTurn(arm, remedies, enable, late), inTurn(disable, restarts, disarm)
}

// withNoout adds the commands that keep Ceph from moving data while the nodes are off, if it needs them.
func (s *State) withNoout(next, afterwards string) (string, string) {
	if s.Ceph == nil || !s.Ceph.NeedsNoout {
		return next, afterwards
	}

	const and = " && "

	return strings.TrimSuffix(setNoout+and+next, and), strings.TrimPrefix(afterwards+and+unsetNoout, and)
}

// maintenanceHelps reports whether maintenance is the next step for a node about whose guests the agent knows little.
func (s *State) maintenanceHelps(node string) bool {
	doubted := s.report.HA.Placement != nil || s.missing(proxmox.TopicHA) != ""

	return !doubted && !s.isDisarmed() && !s.hasTiedGuests(node)
}

// remediesOf returns the commands that keep guests from blocking, before and after the request for maintenance, and
// those that start them again.
func remediesOf(all prospects) (remedies, late, restarts []string) {
	for _, p := range all {
		if recall := haManager("migrate", p.Remedy.Recall, p.Node); p.Remedy.Recall != "" && !slices.Contains(restarts, recall) {
			restarts = append(restarts, recall)
		}

		if p.Remedy.Pin {
			remedies = append(remedies, haManager("set", p.ID, "--failback", "0"))
		}

		switch p.Remedy.Action {
		case placement.Send:
			remedies = append(remedies, haManager("migrate", p.ID, p.Remedy.To))
		case placement.Visit:
			remedies = append(remedies, haManager("migrate", p.ID, p.Remedy.To))
			restarts = append(restarts, haManager("migrate", p.ID, p.Node))
		case placement.Relocate:
			remedies = append(remedies, haManager("relocate", p.ID, p.Remedy.To))
		case placement.Stop:
			if p.Remedy.Late {
				late = append(late, setState(p.ID, "stopped"))
			} else {
				remedies = append(remedies, setState(p.ID, "stopped"))
			}
			if restarts = append(restarts, setState(p.ID, "started")); p.Remedy.Pin {
				restarts = append(restarts, awaitGuests)
			}
		case placement.Release:
			remedies = append(remedies, setState(p.ID, "ignored"))
			restarts = append(restarts, setState(p.ID, "started"))
		}

		if p.Remedy.Pin {
			restarts = append(restarts, haManager("set", p.ID, "--failback", "1"))
		}
	}

	return remedies, late, restarts
}
