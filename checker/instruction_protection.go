package checker

import (
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// onProtection words an action that ends a lapse.
func (in InstructionWords) onProtection() Wording {
	nodes := ListAllNodes(in.Target.Nodes)

	switch in.Action {
	case incident.ActionArmHA:
		return step("when the work is done, arm HA on any node").run(in.Command)
	case incident.ActionStartAgent:
		return step("start the agent on %s", ListNodes(in.Target.Nodes)).run(in.Command).
			help("If that does not help, `journalctl -u quorumwatch -n 50` there shows why")
	case incident.ActionEndMaintenance:
		return step("when the work is done, end the maintenance from any node").run(in.forEachNode())
	case incident.ActionRepairReplication:
		return step("fix the error that this command shows on %s", nodes).run(in.Command)
	case incident.ActionEndRelief:
		return step("undo the emergency step. To get the command for that, run this on %s", nodes).run("quorumwatch status")
	}

	return Wording{}
}

// forEachNode returns a line that runs the command with the name of each node of the target.
func (in InstructionWords) forEachNode() string {
	var commands []string
	for _, n := range in.Target.Nodes {
		commands = append(commands, append(slices.Clip(in.Command), n.Name).String())
	}

	return strings.Join(commands, "; ")
}
