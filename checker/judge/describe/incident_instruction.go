package describe

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/judge/rules"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// instruction returns the one thing to do about an incident on these paths, at this moment and on this node's side of it.
// checker/instruction_text.go has its words.
func (tell Describer) instruction(i *checker.Incident, paths incident.Target) incident.Instruction {
	if tell.keepsOff(i) {
		return ForcedInstruction(tell.Facts)
	}
	if n := OwnCountdown(tell.Facts, i, tell.Open); n != nil {
		return ResetInstruction(tell.Facts, n, tell.Open)
	}

	f := tell.Facts
	paths, cause := aim(f, i, paths)
	returns := (facts.ExpectedBack(f, i) || i.Tolerated) && !Divides(f, i)

	var in incident.Instruction
	switch {
	case i.Cause.IsLocal() && (facts.FaultLasts(f, i) || returns && i.Cause == incident.Stall):
		return hostInstruction(f, i)
	case LossOutlastsCut(f, i):
		return tell.pathInstruction(i, paths, incident.Loss)
	case !facts.FaultLasts(f, i) && (!returns || i.Cause.IsLocal()):
		return incident.Instruction{Action: incident.ActionFindCause}
	case returns && passingGaps(i): // Their instruction stays the same during a gap, and while the ring forms after it.
		in = tell.pathInstruction(i, paths, cause)
	case facts.AwaitsRing(f):
		return incident.Instruction{Action: incident.ActionAwaitRing}
	case i == DepartureIncident(f, tell.Open):
		in = incident.Instruction{Action: incident.ActionBringBack, Target: checker.NodesTarget(facts.NonMembers(f)...)}
		in.Reconnect = cutOffToo(f, in.Target.Nodes)
	case facts.FaultLasts(f, i) && repaired(f, i), Divides(f, i) && facts.CutEnded(f, i):
		return afterRepair(f)
	case Divides(f, i):
		in = splitInstruction(f, i, paths)
	case facts.CutEnded(f, i) && !returns:
		return incident.Instruction{Action: incident.ActionAwaitRing}
	default:
		in = tell.pathInstruction(i, paths, cause)
	}
	in.Saves, in.Deadline = avoidableResets(f, i, tell.Open)

	return in
}

// keepsOff reports whether quorum is forced, and the repair of an incident would bring the other nodes back.
func (tell Describer) keepsOff(i *checker.Incident) bool {
	f := tell.Facts
	if !facts.ForcedQuorum(f) || !facts.FaultLasts(f, i) {
		return false
	}

	outside := func(n checker.NodeRef) bool {
		return i.Place.Separates(n.ID, f.Local.ID) || slices.Contains(i.Lost, n.ID)
	}

	return Divides(f, i) || i == DepartureIncident(f, tell.Open) || slices.ContainsFunc(facts.NonMembers(f), outside)
}

// Cautious adds the warning against `pvecm expected` to any instruction on a node without quorum. That command is what
// administrators know, and it can make guests run twice. It also puts the repair of a faulty disk or a dead link first,
// leaves out the power of nodes that run, and takes the deadline from a repair that is not enough.
func Cautious(f *facts.Facts, in incident.Instruction) incident.Instruction {
	in = diskFirst(f, withoutPowerCheck(f, spareLastLink(f, in)))
	if facts.LacksQuorum(f) && incident.Pressing(in) {
		in.Avoid = incident.AvoidForcedQuorum
	}
	in.Deadline = triedDeadline(f, in)

	return in
}

// hostInstruction is the instruction for a fault of a node itself.
func hostInstruction(f *facts.Facts, i *checker.Incident) incident.Instruction {
	in := incident.Instruction{Target: checker.NodesTarget(f.Refs(i.Place.Side)...)}

	switch i.Cause {
	case incident.Stall:
		in.Action = incident.ActionReduceLoad
	case incident.Watchdog:
		in.Action, in.Command = incident.ActionCheckGuests, incident.Command{"ha-manager", "status"}
	case incident.Interface:
		in.Action, in.Target.Link = incident.ActionRaiseAddress, i.Place.Link
	default:
		if Revived(f, i) {
			return incident.Instruction{Action: incident.ActionFindCause}
		}
		if cutOffToo(f, in.Target.Nodes) && !i.Place.Has(f.Local.ID) { // A restart alone would not bring it back.
			in.Action, in.Reconnect = incident.ActionBringBack, true
			return in
		}
		return reviveInstruction(f, i.Place.Side)
	}

	return in
}

// reviveInstruction starts a Corosync that has ended or hangs on some nodes.
func reviveInstruction(f *facts.Facts, nodes []uint32) incident.Instruction {
	in := incident.Instruction{Action: incident.ActionReviveCorosync, Target: checker.NodesTarget(f.Refs(nodes)...), Command: checker.Systemctl("restart", "corosync")}
	if !corosyncEnded(f, nodes) {
		in.Command, in.Then = checker.KillCorosync, in.Command
	}

	return in
}

// corosyncEnded reports whether these nodes are this one, and its Corosync has ended.
func corosyncEnded(f *facts.Facts, nodes []uint32) bool {
	return slices.Equal(nodes, []uint32{f.Local.ID}) && f.In.Status.Daemon == corosync.DaemonStopped
}

// splitInstruction is the instruction for a fault that divides the cluster. Nodes that this side has lost may run and
// have quorum, so it never asks to start or remove them, or to lower the expected votes.
func splitInstruction(f *facts.Facts, i *checker.Incident, paths incident.Target) incident.Instruction {
	here := f.Split.Partitions[0]
	in := incident.Instruction{Action: incident.ActionRepair, Target: paths}

	// The mitigation for a full queue or a filter does not change because the effect is worse.
	carriesProbes := i.Queue.Full() || i.Cause == incident.Knet && i.Evidence[incident.Cut] == 0
	if carriesProbes {
		in.Action, in.Queue = pathActions[i.Cause], i.Queue
	}

	switch {
	case i.Cause == incident.Unknown:
		return incident.Instruction{Action: incident.ActionRepairLostLinks, Avoid: incident.AvoidCorosyncRestart}
	case !f.Split.Transitive:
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
		in.Action, in.Target.Address = incident.ActionRepairOrDevice, f.Device.Host
	case mayBeOff:
		in.Action, in.Target, in.Fenced = incident.ActionStartOrRepair, lost, FencesOf(f, lost.Nodes) != nil
	case aloneWithoutSites(f, i, paths):
		in.MayBeOff = paths.Across
	}

	return in
}

// needsEveryNode reports whether a side with quorum would lose it with one of its nodes.
func needsEveryNode(f *facts.Facts, side checker.Partition) bool {
	return slices.ContainsFunc(side.Nodes, func(n checker.NodeRef) bool { return side.Votes-f.Voting.NodeVotes[n.ID] < side.Needed })
}

// silentSide returns the paths of an incident with the lost nodes as their Nodes, and whether these may have lost their
// power. They have not if they are heard, or if a single node has lost several others at once that are not one site.
func silentSide(f *facts.Facts, i *checker.Incident, paths incident.Target) (incident.Target, bool) {
	if i.Place.Has(f.Local.ID) && slices.Contains(checker.IDsOf(paths.Nodes), f.Local.ID) {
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
func aloneWithoutSites(f *facts.Facts, i *checker.Incident, paths incident.Target) bool {
	alone := slices.Equal(checker.IDsOf(paths.Nodes), []uint32{f.Local.ID}) && len(paths.Across) == len(f.Peers)

	return alone && f.Local.Site == "" && i.Cause == incident.Cut && allSilent(f, paths.Across)
}

// allSilent reports whether there are nodes, and nobody hears any of them.
func allSilent(f *facts.Facts, nodes []checker.NodeRef) bool {
	heard := func(n checker.NodeRef) bool {
		p := f.Peer(n.ID)
		return p == nil || !p.Out || p.Direction() == checker.DirectionForward || facts.ReachedFrom(f, checker.IDsOf(facts.AllNodes(f)), n.ID)
	}

	return len(nodes) > 0 && !slices.ContainsFunc(nodes, heard)
}

// lostAtOnce reports whether the last of some peers to fall silent did so together with another one.
func lostAtOnce(f *facts.Facts, nodes []checker.NodeRef) bool {
	var times []time.Time
	for _, n := range nodes {
		if p := f.Peer(n.ID); p != nil && p.Out {
			times = append(times, p.Since)
		}
	}
	slices.SortFunc(times, func(a, b time.Time) int { return b.Compare(a) })

	return len(times) < 2 || times[0].Sub(times[1]) <= sameCutWithin
}

// lacksDecidingVote reports whether no side has quorum, and this one would have it with the vote of the quorum device,
// to which it has no path. The device does not take its vote away from a side that has it.
func lacksDecidingVote(f *facts.Facts) bool {
	o, here := f.Split, f.Split.Partitions[0]
	nobodyHasIt := len(o.Keeps)+len(o.Undecided) == 0

	return nobodyHasIt && noPathToDevice(f) && here.Votes+f.Device.Votes >= here.Needed
}

// noPathToDevice reports whether this node gets no answer from the host of the quorum device. If the host says that
// the port is closed, the path works. Without its own daemon, the node gets no vote on any path.
func noPathToDevice(f *facts.Facts) bool {
	problem := f.Device.Node(f.Local.ID).Problem

	return f.ReachesDevice(f.Local.ID) == checker.No && problem != checker.DeviceClosed && problem != checker.DeviceStopped
}

// pathInstruction is the instruction for a fault of paths that has not divided the cluster.
func (tell Describer) pathInstruction(i *checker.Incident, paths incident.Target, cause checker.Cause) incident.Instruction {
	f := tell.Facts

	action, known := pathActions[cause]
	switch {
	case known:
	case len(f.Writes.Last) > 0:
		return LastLinkCondition(f, tell.Open).instruction
	default:
		return readLogs(f)
	}

	in := incident.Instruction{Action: action, Target: paths}
	switch oneLink := i.Place.Link != incident.AllLinks; {
	case onLastLink(f, i, tell.Open):
		in.Action = incident.ActionRepairOtherLinks
		in.Down = linksWhere(f, func(link int) bool { return link != i.Place.Link })
		return protectingHA(f, i, in)
	case oneLink && cause == incident.Cut && otherLinks(f, i, tell.Open) <= 1:
		in.Avoid = incident.AvoidOtherLinks
	case action == incident.ActionLimitTraffic:
		in.Queue = i.Queue
	}

	if mitigation := mitigationOf(f, i); mitigation != nil && !facts.ReloadHarms(f) {
		if in.Absent = facts.NonMembers(f); len(in.Absent) == 0 {
			in.Cure = mitigation
		}
	}
	in.Measuring = awaitsMeasurement(f, i)

	return protectingHA(f, i, in)
}

// readLogs is the instruction if nothing explains what the ring has lost.
func readLogs(f *facts.Facts) incident.Instruction {
	return incident.Instruction{
		Action:  incident.ActionReadLog,
		Target:  incident.Target{Kind: incident.TargetAllNodes, Nodes: facts.AllNodes(f), Link: incident.AllLinks},
		Command: incident.Command{"journalctl", "-u", "corosync", "-n", "100"},
	}
}

// otherLinks counts the links that work where an incident has taken its own down.
func otherLinks(f *facts.Facts, i *checker.Incident, open []checker.Incident) (working int) {
	for _, l := range f.In.Cluster.Links {
		faulty := slices.ContainsFunc(open, func(o checker.Incident) bool {
			return o.Place.Link == l.Number && facts.FaultLasts(f, &o) && slices.Equal(o.Place.Side, i.Place.Side)
		})
		if !faulty {
			working++
		}
	}

	return working
}

// pathActions says what ends a fault of paths.
var pathActions = map[checker.Cause]incident.Action{
	incident.Cut:   incident.ActionRepair,
	incident.Knet:  incident.ActionRemoveFilter,
	incident.Loss:  incident.ActionStopLoss,
	incident.Delay: incident.ActionLimitTraffic,
	incident.MTU:   incident.ActionAlignMTU,
	incident.Flows: incident.ActionRemoveBondMember,
}

// AdviceFor returns the advice of a finding. In a split it is the instruction of the finding's incident, because advice
// for calm times, such as to add a link or to remove a missing node, is then useless or harmful.
func (tell Describer) AdviceFor(found *checker.Finding, e *checker.Entry) string {
	if facts.ForcedQuorum(tell.Facts) && tell.aboutMissingNodes(found, e) {
		return checker.InstructionWords(ForcedInstruction(tell.Facts)).String()
	}

	if e.Reloads && facts.ReloadHarms(tell.Facts) {
		return keepRelief
	}

	if facts.AwaitsRing(tell.Facts) && tell.endsWithNewRing(found, e) {
		return checker.InstructionWords(incident.Instruction{Action: incident.ActionAwaitRing}).String()
	}

	for k := range tell.Open {
		i := &tell.Open[k]
		if (i.Key == found.Incident || e.Ring) && found.Code != checker.CodeFence && Divides(tell.Facts, i) {
			return i.Advice.String()
		}
	}

	// A second fault during a split has its own instruction.
	if tell.Split != nil && tell.Split.Happened && (found.Cause.IsStatistical() || found.Code == checker.CodePathLoss) {
		if k := slices.IndexFunc(tell.Open, func(i checker.Incident) bool { return i.Key == found.Incident }); k >= 0 {
			return tell.Open[k].Advice.String()
		}
		return "repair this path, too, after the split"
	}

	if tell.Split != nil && (found.Code == checker.CodeLossForecast || found.Code == checker.CodeLowMargin) {
		return "look at this after the split"
	}

	if found.Code == checker.CodeMemberMissing && facts.RunsCutOff(tell.Facts, tell.NodeID(found.Subject)) {
		return "repair its network: it is cut off, and may still run guests"
	}

	if p := tell.PeerNamed(found.Subject); tell.Split != nil && found.Code == checker.CodeMemberMissing && p != nil {
		switch {
		case facts.CorosyncRuns(tell.Facts, p.Node.ID): // No incident has the split while it changes. The node may have quorum.
			return checker.InstructionWords(incident.Instruction{Action: incident.ActionRepairLostLinks}).String()
		case p.Out: // Even if it has left cleanly, it may have joined the other side since.
			return rules.AdviceLostNode
		}
	}

	aboutVotes := found.Code == checker.CodeNotQuorate || found.Code == checker.CodeNoSpareVotes
	if aboutVotes && tell.Split != nil && tell.Split.Happened {
		return checker.InstructionWords(Cautious(tell.Facts, incident.Instruction{Action: incident.ActionRepairLostLinks})).String()
	}

	if found.Advice != "" {
		return found.Advice
	}
	return e.Advice
}

// aboutMissingNodes reports whether a finding is about the ring as a whole, or about a node that is not in it.
func (tell Describer) aboutMissingNodes(found *checker.Finding, e *checker.Entry) bool {
	if found.Code == checker.CodeFence { // It has the remedy for its countdown.
		return false
	}
	if p := tell.PeerNamed(found.Subject); p != nil && p.Member != checker.Yes {
		return true
	}

	keepsOff := func(i checker.Incident) bool {
		return i.Key == found.Incident && i.Instruction.Action == incident.ActionKeepOff
	}

	return e.Ring || found.Code == topology.ExpectedVotes || slices.ContainsFunc(tell.Open, keepsOff)
}

// endsWithNewRing reports whether a finding ends by itself when the nodes form one ring again.
func (tell Describer) endsWithNewRing(found *checker.Finding, e *checker.Entry) bool {
	if found.Code != checker.CodeFence {
		return e.Ring || found.Code == checker.CodeMemberMissing && !tell.Departed(tell.NodeID(found.Subject))
	}

	return slices.ContainsFunc(tell.HA.Nodes, func(n checker.HANode) bool { return n.Name == found.Subject && facts.RepairSaves(&n) })
}
