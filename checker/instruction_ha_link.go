package checker

import (
	"fmt"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// This file words the steps for a link that is too bad for HA.

const priceOfDisarming = "The guests keep running, but HA recovers none"

// onLastLink words the emergency step. HA cannot be disarmed before its timers are set, because that takes writes, too.
func (in InstructionWords) onLastLink() (w wording) {
	if in.Action != incident.ActionRelieveRing {
		return wording{}
	}

	when := "at once"
	if in.Queue.Full() {
		w, when = in.limitTraffic().closed(), "if that does not help at once"
	}

	disarm, arm := in.disarming()
	switch r := in.Relief; {
	case r == nil || r.Apply == "" || len(r.Lacking) == 0:
		w = w.then("%s, disarm HA: %s", when, disarm)
	case len(r.Set) == 0:
		w = w.then("%s, on every node, run `%s`", when, r.Apply).then("then disarm HA: %s", disarm)
	default:
		w = w.then("%s, on %s, run `%s`", when, ListAllNodes(r.Lacking), r.Apply).then("then disarm HA: %s", disarm)
	}

	repair := PathsText(in.Target).String()
	switch {
	case len(in.Down) > 0:
		repair = in.deadLinks() + ", and only then " + repair
	case in.Target.Link != incident.AllLinks:
		repair = "the other link, and only then " + repair
	}

	w = w.then("repair %s", repair).note("This can come too late")
	if in.Relief == nil {
		return w.note("%s. After the repair, %s", priceOfDisarming, arm)
	}

	return w.note("%s, and Corosync takes longer to notice a failed node", priceOfDisarming).
		note("Do not reload Corosync: that discards the timers").
		note("After the repair, run `%s` on every node. To arm HA, %s", in.Relief.Undo, arm)
}

// withDisarm adds the step that protects the nodes while another link carries the ring.
func (in InstructionWords) withDisarm(w wording) wording {
	if !in.Disarm {
		return w
	}

	disarm, arm := in.disarming()

	return w.closed().then("if that takes long, disarm HA while the other link works: %s. %s. After the repair, %s", disarm, priceOfDisarming, arm)
}

// disarming words proxmox.DisarmSteps in two clauses.
func (in InstructionWords) disarming() (disarm, arm string) {
	if proxmox.HasDisarm(in.HAVersion) == Yes {
		return fmt.Sprintf("run `%s` on one node", proxmox.DisarmHA(placement.Freeze)), fmt.Sprintf("run `%s` on one node", proxmox.ArmHA)
	}

	return fmt.Sprintf("run `%s` on every node, and when that has ended on all, `%s`", proxmox.StopLRM, proxmox.StopCRM),
		fmt.Sprintf("run `%s` on every node", proxmox.StartHA)
}
