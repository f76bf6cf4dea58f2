package checker

import (
	"fmt"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// This file words the steps for a link that is too bad for HA.

const priceOfDisarming = "The guests keep running, but HA recovers none"

// onLastLink words the emergency step. HA cannot be disarmed before it, because that takes writes, too.
func (in InstructionWords) onLastLink() wording {
	if in.Action != incident.ActionRelieveRing {
		return wording{}
	}

	disarm, arm := in.disarming()

	repair := PathsText(in.Target).String()
	switch {
	case len(in.Down) > 0:
		repair = in.deadLinks() + ", and only then " + repair
	case in.Target.Link != incident.AllLinks:
		repair = "the other link, and only then " + repair
	}

	return step("at once, on every node, run `%s`", corosync.RelieveRing).
		then("then disarm HA: %s", disarm).
		then("repair %s", repair).
		note("This can come too late").
		note("%s, and Corosync takes longer to notice a failed node", priceOfDisarming).
		note("After the repair, run `%s` on every node. To arm HA, %s", corosync.EndRelief, arm)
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
