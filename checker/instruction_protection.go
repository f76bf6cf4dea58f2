package checker

import (
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// onProtection words an action that ends a lapse.
func (in InstructionWords) onProtection() wording {
	nodes := ListAllNodes(in.Target.Nodes)

	switch in.Action {
	case incident.ActionArmHA:
		return step("when the work is done, run `%s` on any node", in.Command)
	case incident.ActionStartAgent:
		return step("run `%s` on %s", in.Command, ListNodes(in.Target.Nodes)).
			note("If that does not help, `journalctl -u quorumwatch -n 50` there shows why")
	case incident.ActionEndMaintenance:
		return step("when the work is done, run `%s` on any node", in.forEachNode())
	case incident.ActionRepairReplication:
		return step("repair the error that `%s` shows on %s", in.Command, nodes)
	case incident.ActionEndRelief:
		return step("undo the emergency step: `quorumwatch status` on %s shows the command", nodes)
	}

	return wording{}
}

// forEachNode returns a line that runs the command with the name of each node of the target.
func (in InstructionWords) forEachNode() string {
	var commands []string
	for _, n := range in.Target.Nodes {
		commands = append(commands, append(slices.Clip(in.Command), n.Name).String())
	}

	return strings.Join(commands, "; ")
}
