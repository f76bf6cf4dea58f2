package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// instruction returns the one thing to do about an incident on these paths, at this moment and on this node's side of it.
// instruction_text.go has its words.
func (tell narrator) instruction(i *Incident, paths incident.Target) incident.Instruction {
	if tell.keepsOff(i) {
		return forcedInstruction(tell.facts)
	}
	if n := ownCountdown(tell.facts, i); n != nil {
		return resetInstruction(tell.facts, n)
	}

	f := tell.facts
	paths, cause := aim(f, i, paths)
	returns := (expectedBack(f, i) || i.Tolerated) && !divides(f, i)

	var in incident.Instruction
	switch {
	case i.Cause.Own() && (lasts(f, i) || returns && i.Cause == incident.Stall):
		return hostInstruction(f, i)
	case !lasts(f, i) && (!returns || i.Cause.Own()):
		return incident.Instruction{Action: incident.ActionFindCause}
	case returns && passingGaps(i): // Their instruction stays the same during a gap, and while the ring forms after it.
		in = tell.pathInstruction(i, paths, cause)
	case awaitsRing(f):
		return incident.Instruction{Action: incident.ActionAwaitRing}
	case i == outageIncident(f, tell.open):
		in = incident.Instruction{Action: incident.ActionBringBack, Target: nodesTarget(nonMembers(f)...)}
		in.Reconnect = cutOffToo(f, in.Target.Nodes)
	case lasts(f, i) && repaired(f, i), divides(f, i) && cutEnded(f, i):
		return afterRepair(f)
	case divides(f, i):
		in = splitInstruction(f, i, paths)
	case cutEnded(f, i) && !returns:
		return incident.Instruction{Action: incident.ActionAwaitRing}
	default:
		in = tell.pathInstruction(i, paths, cause)
	}
	in.Saves, in.Deadline = avoidableResets(f, i)

	return in
}

// keepsOff reports whether quorum is forced, and the repair of an incident would bring the other nodes back.
func (tell narrator) keepsOff(i *Incident) bool {
	f := tell.facts
	if !forcedQuorum(f) || !lasts(f, i) {
		return false
	}

	outside := func(n NodeRef) bool { return i.Place.Separates(n.ID, f.local.ID) || slices.Contains(i.Lost, n.ID) }

	return divides(f, i) || i == outageIncident(f, tell.open) || slices.ContainsFunc(nonMembers(f), outside)
}

// cautious adds the warning against `pvecm expected` to any instruction on a node without quorum. That command is what
// administrators know, and it can make guests run twice. It also puts the repair of a faulty disk or a dead link first,
// and takes the deadline from a repair that is not enough.
func cautious(f *facts, in incident.Instruction) incident.Instruction {
	in = diskFirst(f, spareLastLink(f, in))
	if lacksQuorum(f) && incident.Pressing(in) {
		in.Avoid = incident.AvoidForcedQuorum
	}
	in.Deadline = triedDeadline(f, in)

	return in
}

// hostInstruction is the instruction for a fault of a node itself.
func hostInstruction(f *facts, i *Incident) incident.Instruction {
	in := incident.Instruction{Target: nodesTarget(f.refs(i.Place.Side)...)}

	switch i.Cause {
	case incident.Stall:
		in.Action = incident.ActionReduceLoad
	case incident.Watchdog:
		in.Action, in.Command = incident.ActionCheckGuests, incident.Command{"ha-manager", "status"}
	case incident.Interface:
		in.Action, in.Target.Link = incident.ActionRaiseAddress, i.Place.Link
	default:
		if revived(f, i) {
			return incident.Instruction{Action: incident.ActionFindCause}
		}
		if cutOffToo(f, in.Target.Nodes) && !i.Place.Has(f.local.ID) { // A restart alone would not bring it back.
			in.Action, in.Reconnect = incident.ActionBringBack, true
			return in
		}
		return reviveInstruction(f, i.Place.Side)
	}

	return in
}

// reviveInstruction starts a Corosync that has ended or hangs on some nodes.
func reviveInstruction(f *facts, nodes []uint32) incident.Instruction {
	in := incident.Instruction{Action: incident.ActionReviveCorosync, Target: nodesTarget(f.refs(nodes)...), Command: systemctl("restart", "corosync")}
	if !corosyncEnded(f, nodes) {
		in.Command, in.Then = killCorosync, in.Command
	}

	return in
}

// killCorosync comes before the restart of a Corosync that hangs. The unit stops it with corosync-cfgtool, which would wait
// for its answer until the node resets.
var killCorosync = systemctl("kill", "-s", "KILL", "corosync")

// corosyncEnded reports whether these nodes are this one, and its Corosync has ended. The bulletin of an older agent
// does not tell a Corosync that has ended from one that hangs.
func corosyncEnded(f *facts, nodes []uint32) bool {
	return slices.Equal(nodes, []uint32{f.local.ID}) && f.in.Status.Daemon == corosync.DaemonStopped
}

// splitInstruction is the instruction for a fault that divides the cluster. Nodes that this side has lost may run and
// have quorum, so it never asks to start or remove them, or to lower the expected votes.
func splitInstruction(f *facts, i *Incident, paths incident.Target) incident.Instruction {
	here := f.split.Partitions[0]
	in := incident.Instruction{Action: incident.ActionRepair, Target: paths}

	// The cure for a full queue or a filter does not change because the effect is worse.
	carriesProbes := i.Queue.Full() || i.Cause == incident.Knet && i.Evidence[incident.Cut] == 0
	if carriesProbes {
		in.Action, in.Queue = pathActions[i.Cause], i.Queue
	}

	switch {
	case i.Cause == incident.Unknown:
		return incident.Instruction{Action: incident.ActionRepairLostLinks, Avoid: incident.AvoidCorosyncRestart}
	case !f.split.Transitive:
		in.Avoid = incident.AvoidCorosyncRestart
		return in
	case !here.Quorate:
		in.Avoid = incident.AvoidForcedQuorum
	case needsEveryNode(f, here):
		in.Avoid, in.Needed = incident.AvoidStopOnThisSide, here.Nodes
	}

	switch lost, mayBeOff := silentSide(f, i, paths); {
	case carriesProbes:
	case lacksDecidingVote(f):
		in.Action, in.Target.Address = incident.ActionRepairOrDevice, f.device.Host
	case mayBeOff:
		in.Action, in.Target = incident.ActionStartOrRepair, lost
	case aloneWithoutSites(f, i, paths):
		in.MayBeOff = paths.Across
	}

	return in
}

// needsEveryNode reports whether a side with quorum would lose it with one of its nodes.
func needsEveryNode(f *facts, side Partition) bool {
	return slices.ContainsFunc(side.Nodes, func(n NodeRef) bool { return side.Votes-f.voting.NodeVotes[n.ID] < side.Needed })
}

// silentSide returns the paths of an incident with the lost nodes as their Nodes, and whether these may have lost their
// power. They have not if they are heard, or if a single node has lost several others at once that are not one site.
func silentSide(f *facts, i *Incident, paths incident.Target) (incident.Target, bool) {
	if i.Place.Has(f.local.ID) && slices.Contains(idsOf(paths.Nodes), f.local.ID) {
		alone := len(paths.Nodes) == 1 && len(paths.Across) > 1 && lostAtOnce(f, paths.Across)
		if alone && paths.Kind != incident.TargetLine || paths.Kind == incident.TargetUplink {
			return paths, false
		}
		paths.Nodes, paths.Across = paths.Across, paths.Nodes
	}

	return paths, allSilent(f, paths.Nodes) && i.Cause == incident.Cut
}

// aloneWithoutSites reports whether this node has lost all others, and does not know whether they are one site, whose power
// may have failed.
func aloneWithoutSites(f *facts, i *Incident, paths incident.Target) bool {
	alone := slices.Equal(idsOf(paths.Nodes), []uint32{f.local.ID}) && len(paths.Across) == len(f.peers)

	return alone && f.local.Site == "" && i.Cause == incident.Cut && allSilent(f, paths.Across)
}

// allSilent reports whether there are nodes, and nobody hears any of them.
func allSilent(f *facts, nodes []NodeRef) bool {
	heard := func(n NodeRef) bool {
		p := f.peer(n.ID)
		return p == nil || !p.out || p.direction() == DirectionForward || reachedFrom(f, idsOf(allNodes(f)), n.ID)
	}

	return len(nodes) > 0 && !slices.ContainsFunc(nodes, heard)
}

// lostAtOnce reports whether the last of some peers to fall silent did so together with another one.
func lostAtOnce(f *facts, nodes []NodeRef) bool {
	var times []time.Time
	for _, n := range nodes {
		if p := f.peer(n.ID); p != nil && p.out {
			times = append(times, p.since)
		}
	}
	slices.SortFunc(times, func(a, b time.Time) int { return b.Compare(a) })

	return len(times) < 2 || times[0].Sub(times[1]) <= sameCutWithin
}

// lacksDecidingVote reports whether no side has quorum, and this one would have it with the vote of the quorum device,
// to which it has no path. The device does not take its vote away from a side that has it.
func lacksDecidingVote(f *facts) bool {
	o, here := f.split, f.split.Partitions[0]
	nobodyHasIt := len(o.Keeps)+len(o.Undecided) == 0

	return nobodyHasIt && noPathToDevice(f) && here.Votes+f.device.Votes >= here.Needed
}

// noPathToDevice reports whether this node gets no answer from the host of the quorum device. If the host says that
// the port is closed, the path works. Without its own daemon, the node gets no vote on any path.
func noPathToDevice(f *facts) bool {
	problem := f.device.Node(f.local.ID).Problem

	return f.reachesDevice(f.local.ID) == No && problem != DeviceClosed && problem != DeviceStopped
}

// pathInstruction is the instruction for a fault of paths that has not divided the cluster.
func (tell narrator) pathInstruction(i *Incident, paths incident.Target, cause Cause) incident.Instruction {
	f := tell.facts

	action, known := pathActions[cause]
	if !known {
		return readLogs(f)
	}

	in := incident.Instruction{Action: action, Target: paths}
	switch oneLink := i.Place.Link != incident.AllLinks; {
	case onLastLink(f, i, tell.open):
		in.Action = incident.ActionRepairOtherLinks
		return in
	case oneLink && i.Cause == incident.Cut && otherLinks(f, i, tell.open) <= 1:
		in.Avoid = incident.AvoidOtherLinks
	case action == incident.ActionLimitTraffic:
		in.Queue = i.Queue
	}

	if cure := cureOf(f, i); cure != nil {
		if in.Absent = nonMembers(f); len(in.Absent) == 0 {
			in.Cure = cure
		}
	}
	in.Measuring = awaitsMeasurement(f, i)

	return in
}

// readLogs is the instruction if nothing explains what the ring has lost.
func readLogs(f *facts) incident.Instruction {
	return incident.Instruction{
		Action:  incident.ActionReadLog,
		Target:  incident.Target{Kind: incident.TargetAllNodes, Nodes: allNodes(f), Link: incident.AllLinks},
		Command: incident.Command{"journalctl", "-u", "corosync", "-n", "100"},
	}
}

// otherLinks counts the links that work where an incident has taken its own down.
func otherLinks(f *facts, i *Incident, open []Incident) (working int) {
	for _, l := range f.in.Cluster.Links {
		faulty := slices.ContainsFunc(open, func(o Incident) bool {
			return o.Place.Link == l.Number && lasts(f, &o) && slices.Equal(o.Place.Side, i.Place.Side)
		})
		if !faulty {
			working++
		}
	}

	return working
}

// pathActions says what ends a fault of paths.
var pathActions = map[Cause]incident.Action{
	incident.Cut:   incident.ActionRepair,
	incident.Knet:  incident.ActionRemoveFilter,
	incident.Loss:  incident.ActionStopLoss,
	incident.Delay: incident.ActionLimitTraffic,
	incident.MTU:   incident.ActionAlignMTU,
	incident.Flows: incident.ActionRemoveBondMember,
}

// adviceFor returns the advice of a finding. In a split it is the instruction of the finding's incident, because advice
// for calm times, such as to add a link or to remove a missing node, is then useless or harmful.
func (tell narrator) adviceFor(found *Finding, e *Entry) string {
	if forcedQuorum(tell.facts) && tell.aboutMissingNodes(found, e) {
		return worded(forcedInstruction(tell.facts)).String()
	}

	if awaitsRing(tell.facts) && tell.endsWithNewRing(found, e) {
		return worded(incident.Instruction{Action: incident.ActionAwaitRing}).String()
	}

	for k := range tell.open {
		i := &tell.open[k]
		if (i.Key == found.Incident || e.ring) && found.Code != CodeFence && divides(tell.facts, i) {
			return i.Advice.String()
		}
	}

	// A second fault during a split has its own instruction.
	if tell.split != nil && tell.split.Happened && (found.Cause.Steady() || found.Code == CodePathLoss) {
		if k := slices.IndexFunc(tell.open, func(i Incident) bool { return i.Key == found.Incident }); k >= 0 {
			return tell.open[k].Advice.String()
		}
		return "repair this path, too, after the split"
	}

	if tell.split != nil && found.Code == CodeLossForecast {
		return "look at this after the split"
	}

	if p := tell.peerNamed(found.Subject); tell.split != nil && found.Code == CodeMemberMissing && p != nil {
		switch {
		case corosyncRuns(tell.facts, p.node.ID): // No incident has the split while it changes. The node may have quorum.
			return worded(incident.Instruction{Action: incident.ActionRepairLostLinks}).String()
		case p.out: // Even if it has left cleanly, it may have joined the other side since.
			return adviceLostNode
		}
	}

	aboutVotes := found.Code == CodeNotQuorate || found.Code == CodeNoSpareVotes
	if aboutVotes && tell.split != nil && tell.split.Happened {
		return worded(cautious(tell.facts, incident.Instruction{Action: incident.ActionRepairLostLinks})).String()
	}

	if found.Advice != "" {
		return found.Advice
	}
	return e.Advice
}

// aboutMissingNodes reports whether a finding is about the ring as a whole, or about a node that is not in it.
func (tell narrator) aboutMissingNodes(found *Finding, e *Entry) bool {
	if found.Code == CodeFence { // It has the remedy for its countdown.
		return false
	}
	if p := tell.peerNamed(found.Subject); p != nil && p.member != Yes {
		return true
	}

	keepsOff := func(i Incident) bool {
		return i.Key == found.Incident && i.Instruction.Action == incident.ActionKeepOff
	}

	return e.ring || found.Code == topology.ExpectedVotes || slices.ContainsFunc(tell.open, keepsOff)
}

// endsWithNewRing reports whether a finding ends by itself when the nodes form one ring again.
func (tell narrator) endsWithNewRing(found *Finding, e *Entry) bool {
	if found.Code != CodeFence {
		return e.ring || found.Code == CodeMemberMissing && !tell.departed(tell.nodeID(found.Subject))
	}

	return slices.ContainsFunc(tell.ha.Nodes, func(n HANode) bool { return n.Name == found.Subject && repairSaves(&n) })
}
