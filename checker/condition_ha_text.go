package checker

import (
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// haAccount describes daemons or guests with the same fault. It has at least one effect.
func haAccount(f *facts, stuck []haWait) account {
	nodes := nodesOfWaits(f, stuck)
	a := account{fault: incident.Fault{Where: nodesTarget(nodes...)}}

	switch fault := stuck[0].Fault; fault {
	case incident.HAManager:
		a.fault.Text = format.TextOf("no HA manager works")
		a.add(incident.EffectAtStake, format.TextOf("HA moves no guest, and restarts none if a node fails"))
	case incident.HALRM:
		state := "is dead or stuck"
		if allStopped(stuck) {
			state = "is stopped"
		}
		a.fault.Text = format.Textf("pve-ha-lrm on %s %s", listed(nodes), state)
		a.addLRMEffects(f, stuck)
	default:
		a.addGuests(stuck, nodes)
	}

	if f.health.blind {
		a.add(incident.EffectLastKnown, format.TextOf("that is the last known state"))
	}

	return a
}

// addLRMEffects names the guests that depend on LRMs which do not work.
func (a *account) addLRMEffects(f *facts, stuck []haWait) {
	var waiting []string
	for _, w := range stuck {
		for _, v := range f.in.Proxmox.Services {
			if v.Node == w.Node && v.Countable() {
				waiting = append(waiting, v.SID)
			}
		}
	}

	if len(waiting) > 0 {
		a.add(incident.EffectGuests, format.Textf("HA cannot start, stop or move %s", format.Few(waiting)))
	}
	a.add(incident.EffectAtStake, format.TextOf("a guest that HA recovers there stays down"))
}

// addGuests describes guests that stay in the same state.
func (a *account) addGuests(stuck []haWait, nodes []NodeRef) {
	ids := make([]string, len(stuck))
	for k, w := range stuck {
		ids[k] = w.Guest
	}

	fault, them := stuck[0].Fault, format.Plural(len(ids), "it", "them")
	a.fault.Text = format.Textf("%s %s in the HA state %s", format.Few(ids), format.Plural(len(ids), "stays", "stay"), string(fault))

	switch fault {
	case incident.HAFence:
		a.add(incident.EffectGuests, format.Textf("HA cannot restart %s until the manager gets the lock of %s", them, listed(nodes)))
	case incident.HARecovery:
		a.add(incident.EffectGuests, format.Textf("HA finds no node for %s", them))
	default:
		a.add(incident.EffectGuests, format.Textf("HA no longer starts or moves %s", them))
	}
}

// onHA words an action on HA's daemons or guests.
func (in worded) onHA() wording {
	nodes := listed(in.Target.Nodes)
	if len(in.Target.Nodes) > 1 && in.Action == incident.ActionReviveHA {
		nodes += ", one node after the other"
	}

	switch in.Action {
	case incident.ActionStartLRM:
		return step("when the work there is done, run `%s` on %s", in.Command, nodes)
	case incident.ActionReviveHA:
		return step("run `%s` on %s", in.commands(), nodes).
			note("That frees a daemon that waits for /etc/pve, and starts one that has died. The daemon may then need 2 min to get its lock")
	case incident.ActionReadManagerLog:
		return step("read `%s` on %s", in.Command, nodes).then("repair what keeps the manager from taking the lock")
	case incident.ActionOfferNode:
		return step("bring %s back, or change the HA rules or groups", nodes).note("They must allow a node that is online and not in maintenance")
	case incident.ActionClearError:
		return step("run `%s`", in.Command).then("repair the error that the guest's last task on %s shows", nodes).
			then("set the guest's HA state to `started`")
	}

	return wording{}
}
