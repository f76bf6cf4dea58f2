package checker

import (
	"fmt"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// This file words the steps for a link that is too bad for HA.

// onLastLink words the repair of a last link that is too bad. It leaves out the emergency step, which needs
// somebody who is logged in.
func (in InstructionWords) onLastLink() (w Wording) {
	if in.Action != incident.ActionRelieveRing {
		return Wording{}
	}
	if in.Queue.Full() {
		w = in.limitTraffic()
	}

	bad := PathsText(in.Target).String()
	switch {
	case len(in.Down) > 0:
		return in.withPort(w.then("immediately repair %s", in.deadLinks())).then("only then work on %s", bad)
	case in.Target.Link != incident.AllLinks:
		return w.then("immediately repair the other link, so that Corosync can switch to it").then("only then work on %s", bad)
	}

	return in.withPort(w.then("immediately repair %s", bad))
}

// onBackupLink words the move of Corosync's traffic to a backup link, and the way back.
func (in InstructionWords) onBackupLink() Wording {
	d := in.Diversion
	if in.Action != incident.ActionUseBackupLink || d == nil {
		return Wording{}
	}

	nodes := ListAllNodes(d.Nodes)
	if len(d.Nodes) > 1 {
		nodes = "each of " + nodes
	}

	w := step("move Corosync's traffic to link %d immediately. On %s, run", d.To, nodes).run(d.Command).
		help("This firewall rule blocks only Corosync's port on link %d, and only while link %d works", in.Target.Link, d.To)
	w.last().long = true

	return in.withPort(w.then("repair %s", PathsText(in.Target))).then("after the repair, remove the firewall rule on %s", nodes).run(d.Undo)
}

// withDisarm adds the step that protects the nodes while another link carries the ring.
func (in InstructionWords) withDisarm(w Wording) Wording {
	if !in.Disarm {
		return w
	}

	const lead = "if that takes long, disarm HA while the other link works. HA will then not restart any guest. "
	if proxmox.HasDisarm(in.HAVersion) == Yes {
		w = w.then(lead + "On one node").run(proxmox.DisarmHA(placement.Freeze))
	} else {
		w = w.then(lead + "On every node").run(proxmox.StopLRM).then("when that has finished everywhere, run this on every node").run(proxmox.StopCRM)
	}

	_, arm := Disarming(in.HAVersion)

	return w.help("The guests keep running. After the repair, %s", arm)
}

// Disarming words proxmox.DisarmSteps in two clauses.
func Disarming(haVersion string) (disarm, arm string) {
	if proxmox.HasDisarm(haVersion) == Yes {
		return fmt.Sprintf("run `%s` on one node", proxmox.DisarmHA(placement.Freeze)), fmt.Sprintf("run `%s` on one node", proxmox.ArmHA)
	}

	return fmt.Sprintf("run `%s` on every node, and when that has finished everywhere, `%s`", proxmox.StopLRM, proxmox.StopCRM),
		fmt.Sprintf("run `%s` on every node", proxmox.StartHA)
}
