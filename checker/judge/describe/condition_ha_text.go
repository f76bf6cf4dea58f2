package describe

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// HAAccount describes daemons or guests with the same fault. It has at least one effect.
func HAAccount(f *facts.Facts, stuck []facts.HAWait) account {
	nodes := nodesOfWaits(f, stuck)
	a := account{Fault: incident.Fault{Where: checker.NodesTarget(nodes...)}}

	switch fault := stuck[0].Fault; fault {
	case incident.HAManager:
		a.Fault.Text = format.TextOf("no HA manager is working")
		a.add(incident.EffectAtStake, format.TextOf("HA cannot move guests, and will not restart them if a node fails"))
	case incident.HALRM:
		state := "is dead or stuck"
		if allStopped(stuck) {
			state = "is stopped"
		}
		a.Fault.Text = format.Textf("pve-ha-lrm on %s %s", checker.ListNodes(nodes), state)
		a.addLRMEffects(f, stuck)
	default:
		a.addGuests(stuck, nodes)
	}

	if f.Health.Blind {
		a.add(incident.EffectLastKnown, format.TextOf("this is the last known state"))
	}

	return a
}

// addLRMEffects names the guests that depend on LRMs which do not work.
func (a *account) addLRMEffects(f *facts.Facts, stuck []facts.HAWait) {
	var waiting []string
	for _, w := range stuck {
		for _, v := range f.In.Proxmox.Services {
			if v.Node == w.Node && v.Countable() {
				waiting = append(waiting, v.SID)
			}
		}
	}

	if len(waiting) > 0 {
		a.add(incident.EffectGuests, format.Textf("HA cannot start, stop or move %s", format.Few(waiting)))
	}
	a.add(incident.EffectAtStake, format.TextOf("guests that HA moves there will not start"))
}

// addGuests describes guests that stay in the same state.
func (a *account) addGuests(stuck []facts.HAWait, nodes []checker.NodeRef) {
	ids := make([]string, len(stuck))
	for k, w := range stuck {
		ids[k] = w.Guest
	}

	fault, them := stuck[0].Fault, format.Plural(len(ids), "it", "them")
	a.Fault.Text = format.Textf("%s %s in the HA state %s", format.Few(ids), format.Plural(len(ids), "is stuck", "are stuck"), string(fault))

	switch fault {
	case incident.HAFence:
		a.add(incident.EffectGuests, format.Textf("HA cannot restart %s until the manager acquires the lock of %s", them, checker.ListNodes(nodes)))
	case incident.HARecovery:
		a.add(incident.EffectGuests, format.Textf("HA cannot find a node for %s", them))
	default:
		a.add(incident.EffectGuests, format.Textf("HA no longer starts or moves %s", them))
	}
}
