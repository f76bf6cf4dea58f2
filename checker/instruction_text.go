package checker

import (
	"fmt"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file has the words of all instructions. It sees nothing but their values.

// InstructionText returns the words of an instruction, which are made when somebody reads them.
func InstructionText(in incident.Instruction) format.Text {
	return format.Textf("%s", InstructionWords(in))
}

// InstructionWords is an Instruction that can put itself into words.
type InstructionWords incident.Instruction

func (in InstructionWords) String() string { return in.wording().String() }

// wording returns the words for any action. It has no steps if the action is not known here.
func (in InstructionWords) wording() Wording {
	if w := in.onPaths(); w.Steps != nil {
		return in.withDisarm(in.withMitigation(in.withDeadLinks(in.orFenced(in.withPort(w))))).mind("%s", in.running()).mind("%s", in.orPower()).mind("%s", in.caution())
	}
	for _, words := range []func() Wording{in.onNodes, in.onCountdown, in.onDevice, in.onHA, in.onLastLink, in.onBackupLink, in.onHardware, in.onProtection} {
		if w := words(); w.Steps != nil {
			return w.mind("%s", in.caution())
		}
	}

	return Wording{}
}

// withMitigation adds the setting after the repair, which is the harmless step.
func (in InstructionWords) withMitigation(w Wording) Wording {
	if in.Measuring {
		return w.mind("Make no further changes to corosync.conf for now: the agent is measuring the new setting")
	}
	if len(in.Absent) > 0 { // A node that is off would return with the old file, and its Corosync would refuse to run.
		return w.then("a setting can limit the damage, but corosync.conf must not change while a node is missing: first bring %s back", ListNodes(in.Absent))
	}
	if in.Mitigation == nil {
		return w
	}

	return w.then("if you cannot repair it today, limit the damage with a setting. This prints the commands").run("quorumwatch advise").
		help("They %s", format.Setting(in.Mitigation.Set, in.Mitigation.Failover, in.Mitigation.FailoverBefore))
}

// withPort says where the link of the last action begins on the reporting node.
func (in InstructionWords) withPort(w Wording) Wording {
	if p := in.Port; p.Name != "" {
		w.last().Text += fmt.Sprintf(" (port %s on %s)", p.Name, p.Node.Name)
	}

	return w
}

// onPaths words an action on paths.
func (in InstructionWords) onPaths() Wording {
	paths := PathsText(in.Target)
	switch in.Action {
	case incident.ActionRepair:
		if len(in.Switch) > 0 {
			return step("check the switch of %s", format.Links(in.Switch))
		}
		if in.MayBeSwitch {
			return step("repair %s", paths).help("If the other nodes report the same, check the switch")
		}
		return step("repair %s", paths)
	case incident.ActionRepairOrDevice:
		return step("repair %s, or this side's path to the QDevice", paths)
	case incident.ActionStartOrRepair:
		return in.startOrRepair()
	case incident.ActionRepairLostLinks:
		return step("repair the links that Corosync has lost").help("`corosync-cfgtool -n` shows them")
	case incident.ActionRepairOtherLinks:
		return step("repair %s", in.deadLinks()).mind("Do not work on link %d until then: it is the only working link", paths.Link)
	case incident.ActionRemoveFilter:
		w := step("look for a firewall or a filter that drops Corosync's packets on %s", paths).help("`corosync-cfgtool -n` shows Corosync's links")
		if paths.Link == incident.AllLinks {
			return w
		}
		return w.help("If you have moved its traffic to a backup link, undo that with `%s`", corosync.EndDiversion(paths.Link))
	case incident.ActionStopLoss:
		return step("find the port that drops packets on %s", paths).
			help("Check `ip -s link` at both ends, then the switches or the provider")
	case incident.ActionLimitTraffic:
		return in.limitTraffic()
	case incident.ActionAlignMTU:
		return step("set the same MTU on all hops of %s", paths).help("`quorumwatch mtu` shows which sizes pass")
	case incident.ActionRemoveBondMember:
		return step("take the faulty member out of the bond on %s", paths).
			help("`cat /proc/net/bonding/*` lists the members. If there is no bond, ask the provider about equal-cost paths")
	}

	return Wording{}
}

// startOrRepair words the action on nodes that are down or cut off. A deadline holds only for the repair: a node that is
// off takes minutes to start.
func (in InstructionWords) startOrRepair() Wording {
	paths := PathsText(in.Target)
	if in.Fenced {
		return step("repair %s", paths).then("if that does not bring %s back, start any node that is off", ListNodes(paths.Nodes))
	}
	if len(paths.Nodes) > 1 {
		return step("check the power of %s, and start them if they are off", ListNodes(paths.Nodes)).then("if they are on, repair %s", paths)
	}

	return step("check the console of %s, and start it if it is off", Names(paths.Nodes)).then("if it is on, repair %s", paths)
}

// running says what the management network shows about the power of some silent nodes, or returns "".
func (in InstructionWords) running() string {
	if silent := in.SilentOnManagement; len(silent) > 0 {
		return ListNodes(silent) + " stopped answering on the management network at the same moment, which suggests a power failure or a crash"
	}
	if len(in.Running) == 0 || len(in.Switch) > 0 {
		return ""
	}

	return "The management network shows that " + ListNodes(in.Running) + format.Plural(len(in.Running), " is", " are") + " still running"
}

// orPower words what else may have silenced the other nodes, or returns "".
func (in InstructionWords) orPower() string {
	if len(in.MayBeOff) == 0 {
		return ""
	}
	if len(in.Running) > 0 {
		return "After the repair, check the power of " + ListNodes(in.MayBeOff)
	}

	return "If " + ListNodes(in.Target.Nodes) + " is connected, check the power and the cables of " + ListNodes(in.MayBeOff)
}

// orFenced adds the deadline, and the nodes that it is about.
func (in InstructionWords) orFenced(w Wording) Wording {
	if len(in.Saves) == 0 {
		return w
	}

	var deadline string
	switch nodes := ListNodes(in.Saves); {
	case in.Deadline == nil:
		deadline = "immediately, or " + nodes + " will be fenced (hard reboot)"
	case in.Deadline.Duration() < time.Second:
		deadline = "immediately: it may be too late, and " + nodes + " may be fenced anyway"
	default:
		deadline = "within " + in.timeLeft() + ", or " + nodes + " will be fenced (hard reboot)"
	}

	if len(in.Switch) > 0 {
		deadline = "and restore the connection " + deadline
	}
	if in.Action == incident.ActionRepair || in.Action == incident.ActionStartOrRepair { // These end with the repair.
		w.last().Text += " " + deadline
		return w
	}

	w.Cautions = append([]string{"Do this " + deadline}, w.Cautions...)

	return w
}

func (in InstructionWords) timeLeft() string {
	return format.Whole(in.Deadline.Duration().Truncate(time.Second))
}

// commands returns the commands as one line for a shell.
func (in InstructionWords) commands() string {
	if len(in.Then) == 0 {
		return in.Command.String()
	}

	return in.Command.String() + "; " + in.Then.String()
}

// onNodes words an action on nodes, or one that repairs nothing.
func (in InstructionWords) onNodes() Wording {
	const calm = "nothing needs repair now"

	nodes := ListNodes(in.Target.Nodes)
	switch in.Action {
	case incident.ActionNone:
		return step(calm).help("`quorumwatch incidents` shows when the fault began")
	case incident.ActionFindCause:
		return step(calm).help("To find the cause, see when the fault began: `quorumwatch incidents`")
	case incident.ActionAwaitRing:
		return step("wait and change nothing: Corosync needs a moment to form a new ring")
	case incident.ActionWatch:
		return step("change nothing yet: the agents do not know yet what to repair").help("`quorumwatch top` shows all paths")
	case incident.ActionAwaitHA:
		return step("wait and change nothing: HA will start the guests when the old locks have expired").help("`ha-manager status` shows its progress")
	case incident.ActionReadLog:
		return step("read the log on all nodes").run(in.Command)
	case incident.ActionReduceLoad:
		return step("reduce the load on %s", nodes).help("`cat /proc/pressure/*` there shows any CPU, memory or I/O pressure")
	case incident.ActionRaiseAddress:
		return step("repair the ring address or the firewall of %s", nodes).help("`ip -br addr` there shows the address, `nft list ruleset` or `iptables -S` the rules")
	case incident.ActionReviveCorosync:
		const log = "`journalctl -u corosync -b` there shows why it "
		if len(in.Then) > 0 {
			return step("restart Corosync on %s", nodes).run(in.commands()).help(log + "stopped or hangs")
		}
		return step("start Corosync on %s", nodes).run(in.commands()).help(log + "stopped")
	case incident.ActionCheckGuests:
		return step("check that %s and its guests are running again", nodes).run(in.Command).
			help("`quorumwatch explain` there shows what happened")
	case incident.ActionKeepOff:
		return in.keepOff().mind("Do not start any node until the network is repaired")
	case incident.ActionBringBack:
		return in.bringBack()
	}

	return Wording{}
}

// keepOff words the action after a forced quorum.
func (in InstructionWords) keepOff() Wording {
	others := NodeGroup(in.Target)
	if len(in.Target.Across) == 0 {
		return step("power %s off now, before the network returns", others)
	}

	return step("unless you know that %s %s off, power %s off now", others, others.Verb("is", "are"), ListNodes(in.Target.Across))
}

// bringBack words the action on nodes whose votes are missing.
func (in InstructionWords) bringBack() Wording {
	nodes := ListAllNodes(in.Target.Nodes)

	switch {
	case len(in.Running) > 0:
		return in.orFenced(step("repair the network of %s", nodes).then("start Corosync there if it is not running")).mind("%s", in.running())
	case in.Reconnect:
		return in.orFenced(step("bring %s back: start the node and its Corosync", nodes).then("if it still does not answer, repair its network"))
	case len(in.Saves) == 0 && in.Avoid != incident.AvoidForcedQuorum:
		return step("bring %s back", nodes).help("If a node is meant to be off, list it under `usually_off`")
	}

	return in.orFenced(step("bring %s back: start the node, or its Corosync", nodes))
}

// serviceActions says what the command of an action does to the services of a node.
var serviceActions = map[incident.Action]string{
	incident.ActionStartCorosync:   "start Corosync",
	incident.ActionRestartCorosync: "restart Corosync",
	incident.ActionStartPmxcfs:     "start pmxcfs",
	incident.ActionRestartPmxcfs:   "restart pmxcfs",
	incident.ActionContinueLRM:     "unblock pve-ha-lrm",
	incident.ActionContinueCRM:     "unblock pve-ha-crm",
	incident.ActionRepairServices:  "find the service that has failed",
}

// onCountdown words an action on a node whose watchdog counts down.
func (in InstructionWords) onCountdown() Wording {
	node := Names(in.Target.Nodes)
	if what := serviceActions[in.Action]; what != "" {
		w := step("%s on %s", what, node).run(in.commands())
		if in.Reconnect {
			w = w.then("repair the network from %s to the other nodes", node)
		}
		if in.Action == incident.ActionRepairServices {
			w = w.then("repair that service")
		}

		return in.inTime(w)
	}

	switch in.Action {
	case incident.ActionAcceptReset:
		return step("fencing can no longer be prevented").help("Afterwards, `quorumwatch explain` on %s shows what happened", node)
	case incident.ActionExpectReset:
		return step("it is most likely too late to prevent fencing")
	case incident.ActionWait:
		return step("wait: the LRM of %s retries every 5 s", node)
	case incident.ActionAwaitJoin:
		return in.awaitJoin()
	case incident.ActionRestoreQuorum:
		return in.inTime(step("reconnect %s to the other nodes", node).then("start any nodes that are off"))
	case incident.ActionRestoreRing:
		return in.inTime(step("repair the network between %s and the other nodes", node))
	}

	return Wording{}
}

// awaitJoin words the wait for the transfer of the database. No action is known that ends it in time.
func (in InstructionWords) awaitJoin() Wording {
	joined := "a node has joined"
	if len(in.Joined) > 0 {
		joined = ListNodes(in.Joined) + format.Plural(len(in.Joined), " has joined", " have joined")
	}

	return step("do not restart any service: %s, and pmxcfs is probably still transferring its database", joined).
		help("`journalctl -u pve-cluster` on %s shows the synchronization", Names(in.Target.Nodes)).
		mind("There is no known way to speed this up. The watchdog will be renewed if the transfer ends in time")
}

// inTime adds the deadline to what prevents a fence.
func (in InstructionWords) inTime(w Wording) Wording {
	if len(in.Saves) == 0 && in.Action == incident.ActionRestoreQuorum {
		return w
	}

	when := "immediately to prevent fencing"
	switch {
	case in.Deadline == nil:
	case in.Deadline.Duration() < time.Second:
		when = "immediately: it may be too late to prevent fencing"
	default:
		when = "within " + in.timeLeft() + " to prevent fencing"
	}

	if len(w.Steps) > 1 {
		return w.mind("Do this %s", when)
	}
	w.last().Text += " " + when

	return w
}

// onDevice words an action on the quorum device.
func (in InstructionWords) onDevice() Wording {
	host, nodes := in.Target.Address, NodesText(in.Target)

	switch in.Action {
	case incident.ActionRepairDevice:
		return step("repair the QDevice").help("`corosync-qdevice-tool -s` shows its state")
	case incident.ActionStartDeviceHost:
		return step("start the host %s, or repair its network", host)
	case incident.ActionRestartQnetd:
		return step("restart corosync-qnetd on %s", host).run(in.Command)
	case incident.ActionReadQnetdLog:
		return step("read the reason on %s", host).run(in.Command).
			then("if the cause is a certificate, set the QDevice up again with `pvecm qdevice`")
	case incident.ActionRepairDevicePath:
		return step("repair the route or the firewall from %s to the port of corosync-qnetd on %s", nodes, host)
	case incident.ActionOpenDevicePort:
		return step("if this persists, remove the firewall rule that rejects %s on the way to %s", nodes, host)
	case incident.ActionStopDeviceLoss:
		return step("find the hop that drops packets between %s and %s, for example with mtr", nodes, host)
	case incident.ActionStartQdevice:
		return step("start corosync-qdevice on %s", nodes).run(in.Command).help("If it stops again, `journalctl -u corosync-qdevice -b` shows why")
	case incident.ActionRepairHeuristics:
		return step("run the commands of quorum.device.heuristics on %s", nodes).then("repair what they test")
	}

	return Wording{}
}

// caution words what must not be done, or returns "".
func (in InstructionWords) caution() string {
	switch in.Avoid {
	case incident.AvoidForcedQuorum:
		if len(in.Switch) > 0 {
			return "Do not run `pvecm expected`: all nodes are running, and could start the same guests twice"
		}
		return "Do not run `pvecm expected`: your guests may be running on the other side"
	case incident.AvoidStopOnThisSide:
		return "Do not stop " + anyOf(in.Needed)
	case incident.AvoidStopOfAnyNode:
		return "Do not stop any node until the vote is back"
	case incident.AvoidOtherLinks:
		return "Do not work on another link until then"
	case incident.AvoidCorosyncRestart:
		return "Do not restart Corosync: that does not help"
	case incident.AvoidKillingHA:
		return "Do not kill pve-ha-lrm or pve-ha-crm: that fences the node at once"
	}

	return ""
}

// anyOf names the nodes of this side, if they are few: "a1, a2 or c1".
func anyOf(nodes []NodeRef) string {
	switch last := len(nodes) - 1; {
	case last < 0 || len(nodes) > format.MaxNames:
		return "any node on this side"
	case last == 0:
		return nodes[0].Name
	default:
		names := make([]string, last)
		for k := range names {
			names[k] = nodes[k].Name
		}
		return strings.Join(names, ", ") + " or " + nodes[last].Name
	}
}

// KillCorosync comes before the restart of a Corosync that hangs. The unit stops it with corosync-cfgtool, which would wait
// for its answer until the node resets.
var KillCorosync = Systemctl("kill", "-s", "KILL", "corosync")

// QueuePlace names the port that has a queue, or else its paths.
func QueuePlace(q incident.Queue, paths incident.Target) string {
	switch {
	case !q.AtPort():
		return PathsText(paths).String()
	case q.Port == "":
		return q.Node.Name + "'s port" + OnLink(paths.Link)
	}
	return q.Node.Name + "'s port " + q.Port
}

// limitTraffic words the action on paths that delay packets. Without a sign of a load, the line itself may be at fault.
func (in InstructionWords) limitTraffic() Wording {
	const loads = "such as a backup or a migration"

	q := in.Queue
	place := QueuePlace(q, in.Target)

	switch {
	case !q.Loaded():
		return step("stop or limit any heavy traffic on %s, %s", place, loads).help("If there is none, check the switches or ask the provider")
	case q.Task == "":
		return step("stop or limit the traffic that saturates %s, %s", place, loads)
	case !q.Full():
		return step("limit the %s, or any other traffic that saturates %s", q.Task, place)
	}

	began := format.Rough(max(q.TaskFor.Duration(), time.Second))
	return step("stop or limit the %s, which began %s ago, or any other traffic that saturates %s", q.Task, began, place)
}
