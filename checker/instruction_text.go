package checker

import (
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
)

// This file has the words of all instructions. It sees nothing but their values.

// instructionText returns the words of an instruction, which are made when somebody reads them.
func instructionText(in incident.Instruction) units.Text { return units.Textf("%s", worded(in)) }

// worded is an Instruction that can put itself into words.
type worded incident.Instruction

func (in worded) String() string {
	if text := in.onPaths(); text != "" {
		return in.cureFirst() + text + in.orReset() + in.caution()
	}
	for _, words := range []func() string{in.onNodes, in.onCountdown, in.onDevice, in.onHA} {
		if text := words(); text != "" {
			return text + in.caution()
		}
	}

	return ""
}

// onPaths words an action on paths, or returns "".
func (in worded) onPaths() string {
	const lostLinks = "`corosync-cfgtool -n` shows which links Corosync has lost"

	paths := namedPaths(in.Target)
	switch in.Action {
	case incident.ActionRepair:
		return fmt.Sprintf("repair %s", paths)
	case incident.ActionRepairOrDevice:
		return fmt.Sprintf("repair %s, or this side's path to the QDevice", paths)
	case incident.ActionStartOrRepair:
		return in.startOrRepair()
	case incident.ActionRepairLostLinks:
		return lostLinks + ": repair those"
	case incident.ActionRepairOtherLinks:
		return fmt.Sprintf("repair the link that is down before you work on link %d: it is the last one", paths.Link)
	case incident.ActionRemoveFilter:
		return fmt.Sprintf("look for a firewall or a filter that drops Corosync's packets on %s; "+
			"`corosync-cfgtool -n` shows its links", paths)
	case incident.ActionStopLoss:
		return fmt.Sprintf("find the port that drops packets on %s: `ip -s link` at both ends, "+
			"then the switches or the provider", paths)
	case incident.ActionLimitTraffic:
		return in.limitTraffic()
	case incident.ActionAlignMTU:
		return fmt.Sprintf("set the same MTU on all hops of %s; `quorumwatch mtu` shows what passes", paths)
	case incident.ActionRemoveBondMember:
		return fmt.Sprintf("take the faulty member out of the bond on %s (`cat /proc/net/bonding/*`), "+
			"or ask the provider about equal-cost paths", paths)
	}

	return ""
}

// startOrRepair words the action on nodes that are down or cut off. A deadline holds only for the repair: a node that is
// off takes minutes to start.
func (in worded) startOrRepair() string {
	paths := namedPaths(in.Target)

	start, ifRunning := "look at the console of "+Names(paths.Nodes)+", and start it if it is off", "If it is on"
	if len(paths.Nodes) > 1 {
		start, ifRunning = "check the power of "+listed(paths.Nodes)+", and start them if they are off", "If they are on"
	}

	return fmt.Sprintf("%s. %s, repair %s", start, ifRunning, paths)
}

// orReset words the deadline of an action on paths, for the end of the sentence.
func (in worded) orReset() string {
	if len(in.Saves) == 0 {
		return ""
	}

	joint := ". Do it"
	if in.Action == incident.ActionRepair || in.Action == incident.ActionStartOrRepair { // These end with the repair.
		joint = ""
	}

	fenced := listed(in.Saves) + " will be fenced"
	switch {
	case in.Deadline == nil:
		return joint + " at once, or " + fenced
	case in.Deadline.Duration() < time.Second:
		return joint + " at once: it may be too late to prevent the fence of " + listed(in.Saves)
	}

	return fmt.Sprintf("%s within %s, or %s", joint, in.timeLeft(), fenced)
}

func (in worded) timeLeft() string { return units.Whole(in.Deadline.Duration().Truncate(time.Second)) }

// commands returns the commands as one line for a shell.
func (in worded) commands() string {
	if len(in.Then) == 0 {
		return in.Command.String()
	}

	return in.Command.String() + "; " + in.Then.String()
}

// onNodes words an action on nodes, or one that repairs nothing. It returns "" for any other.
func (in worded) onNodes() string {
	const calm = "nothing needs repair now; `quorumwatch incidents` shows when it began"

	nodes := Names(in.Target.Nodes)
	switch in.Action {
	case incident.ActionNone:
		return calm
	case incident.ActionFindCause:
		return calm + ", so that you can look for the cause"
	case incident.ActionAwaitRing:
		return "wait and change nothing: Corosync needs a moment to use the repaired network"
	case incident.ActionReadLog:
		return fmt.Sprintf("read `%s` on all nodes", in.Command)
	case incident.ActionReduceLoad:
		return fmt.Sprintf("take load off %s; `cat /proc/pressure/*` there shows what it lacks", nodes)
	case incident.ActionRaiseAddress:
		return fmt.Sprintf("bring the ring address of %s up again; `ip -br addr` there shows its state", nodes)
	case incident.ActionReviveCorosync:
		if len(in.Then) > 0 {
			return fmt.Sprintf("restart Corosync on %s, which has ended or hangs: `%s`. `journalctl -u corosync -b` there shows why", nodes, in.commands())
		}
		return fmt.Sprintf("start Corosync on %s: `%s`; `journalctl -u corosync -b` there shows why it stopped", nodes, in.commands())
	case incident.ActionCheckGuests:
		return fmt.Sprintf("check that %s and its guests run again: `%s`; `quorumwatch explain` there shows what happened",
			nodes, in.Command)
	case incident.ActionKeepOff:
		return in.keepOff()
	case incident.ActionBringBack:
		return in.bringBack()
	}

	return ""
}

// keepOff words the action after a forced quorum.
func (in worded) keepOff() string {
	const afterwards = "Do not start any node until the network is repaired"

	others := group(in.Target)
	if len(in.Target.Across) == 0 {
		return fmt.Sprintf("switch %s off now, before the network returns. %s", others, afterwards)
	}

	return fmt.Sprintf("unless you know that %s %s off, switch %s off now. %s", others, others.verb("is", "are"), listed(in.Target.Across), afterwards)
}

// bringBack words the action on nodes whose votes are missing.
func (in worded) bringBack() string {
	nodes := Names(in.Target.Nodes)

	switch {
	case in.Reconnect:
		return fmt.Sprintf("bring %s back: start the node and its Corosync, and repair its network if it does not answer then", nodes) + in.orReset()
	case len(in.Saves) == 0 && in.Avoid != incident.AvoidForcedQuorum:
		return fmt.Sprintf("bring %s back; list a node that is meant to be off under `usually_off`", nodes)
	}

	return fmt.Sprintf("bring %s back: start the node, or its Corosync", nodes) + in.orReset()
}

// onCountdown words an action on a node whose watchdog counts down, or returns "".
func (in worded) onCountdown() string {
	node := Names(in.Target.Nodes)
	run := fmt.Sprintf("run `%s` on %s", in.commands(), node)
	if in.Reconnect {
		run += ", and repair its paths to the other nodes,"
	}

	switch in.Action {
	case incident.ActionAcceptReset:
		return "the fence can no longer be prevented; afterwards, `quorumwatch explain` on " + node + " shows its course"
	case incident.ActionExpectReset:
		return "it is most likely too late to prevent the fence"
	case incident.ActionWait:
		return "wait: its LRM tries again every 5 s"
	case incident.ActionRestoreQuorum:
		remedy := "reconnect " + node + " to the other nodes, and start any that are off"
		if len(in.Saves) == 0 {
			return remedy
		}
		return in.inTime(remedy + ",")
	case incident.ActionRestoreRing:
		return in.inTime("repair the paths between " + node + " and the other nodes")
	case incident.ActionStartCorosync, incident.ActionRestartCorosync, incident.ActionStartPmxcfs, incident.ActionRestartPmxcfs,
		incident.ActionContinueLRM, incident.ActionContinueCRM:
		return in.inTime(run)
	case incident.ActionRepairServices:
		return in.inTime(run + ", and repair what has failed,")
	}

	return ""
}

// inTime adds the deadline to what prevents a reset.
func (in worded) inTime(remedy string) string {
	switch {
	case in.Deadline == nil:
		return "to prevent the fence, " + remedy + " at once"
	case in.Deadline.Duration() < time.Second:
		return remedy + " at once: it may be too late to prevent the fence"
	}

	return "to prevent the fence, " + remedy + " within " + in.timeLeft()
}

// onDevice words an action on the quorum device, or returns "".
func (in worded) onDevice() string {
	host, nodes := in.Target.Address, namedNodes(in.Target)

	switch in.Action {
	case incident.ActionRepairDevice:
		return "repair the QDevice; `corosync-qdevice-tool -s` shows its state"
	case incident.ActionStartDeviceHost:
		return fmt.Sprintf("start the host %s, or repair its network", host)
	case incident.ActionRestartQnetd:
		return fmt.Sprintf("on %s: `%s`", host, in.Command)
	case incident.ActionReadQnetdLog:
		return fmt.Sprintf("read `%s` on %s, which has the reason; if it is a certificate, "+
			"set the device up again with `pvecm qdevice`", in.Command, host)
	case incident.ActionRepairDevicePath:
		return fmt.Sprintf("repair the route or the firewall from %s to the port of corosync-qnetd on %s", nodes, host)
	case incident.ActionOpenDevicePort:
		return fmt.Sprintf("if this lasts, remove the firewall rule that rejects %s on the way to %s", nodes, host)
	case incident.ActionStopDeviceLoss:
		return fmt.Sprintf("find the hop that drops packets between %s and %s, for example with mtr", nodes, host)
	case incident.ActionStartQdevice:
		return fmt.Sprintf("on %s: `%s`; if it ends again, `journalctl -u corosync-qdevice -b` shows why", nodes, in.Command)
	case incident.ActionRepairHeuristics:
		return fmt.Sprintf("on %s: run the commands of quorum.device.heuristics, and repair what they test", nodes)
	}

	return ""
}

// caution words what must not be done, for the end of the sentence.
func (in worded) caution() string {
	switch in.Avoid {
	case incident.AvoidForcedQuorum:
		return ". Do not run `pvecm expected`: the other side may run your guests"
	case incident.AvoidStopOnThisSide:
		return ". Do not stop any node on this side"
	case incident.AvoidStopOfAnyNode:
		return ". Do not stop any node until the vote is back"
	case incident.AvoidOtherLinks:
		return ", and do not work on another link until then"
	case incident.AvoidCorosyncRestart:
		if in.Action == incident.ActionRepair {
			return ". A restart of Corosync does not help"
		}
		return ", and do not restart Corosync"
	case incident.AvoidKillingHA:
		return "; killing pve-ha-lrm or pve-ha-crm fences the node at once"
	}

	return ""
}
