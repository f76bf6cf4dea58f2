package describe

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// splitStep is the step for a fault that divides the cluster. Nodes that this side has lost may run and have quorum, so it
// never asks to start or remove them, or to lower the expected votes.
func (tell Describer) splitStep(i *checker.Incident, paths incident.Target) incident.Instruction {
	f, here := tell.Facts, tell.Split.Partitions[0]
	if i.Cause == incident.Unknown {
		return incident.Instruction{Action: incident.ActionRepairLostLinks, Avoid: incident.AvoidCorosyncRestart}
	}

	in := tell.splitAction(i, paths)
	if first, found := deadLinkFirst(f, in.Action, in.Target, tell.Open); found {
		return first
	}

	switch {
	case !f.Split.Transitive:
		in.Avoid = incident.AvoidCorosyncRestart
	case !here.Quorate:
		in.Avoid = incident.AvoidForcedQuorum
	case needsEveryNode(f, here):
		in.Avoid, in.Needed = incident.AvoidStopOnThisSide, here.Nodes
	}

	return in
}

// splitAction returns what joins the sides again. No step asks for the power of a node that is known to run.
func (tell Describer) splitAction(i *checker.Incident, paths incident.Target) (in incident.Instruction) {
	f := tell.Facts
	lost, silent := silentSide(f, i, paths)
	running, _ := byRunning(f, slices.Concat(paths.Nodes, paths.Across))

	var mayBeOff []checker.NodeRef
	switch {
	case i.Queue.Full() || i.Cause == incident.Knet && i.Evidence[incident.Cut] == 0: // Its cure is the same if its effect is worse.
		in = workOn(f, pathActions[i.Cause], paths, tell.Open)
		in.Queue = i.Queue
	case !f.Split.Transitive:
		in = workOn(f, incident.ActionRepair, paths, tell.Open)
	case lacksDecidingVote(f):
		in = workOn(f, incident.ActionRepairOrDevice, paths, tell.Open)
		in.Target.Address = f.Device.Host
	case silent && len(running) == 0:
		in = workOn(f, incident.ActionStartOrRepair, lost, tell.Open)
		in.Fenced = facts.FencesOf(f, lost.Nodes) != nil
	case silent: // One node that runs shows that the paths need repair.
		in, mayBeOff = workOn(f, incident.ActionRepair, lost, tell.Open), lost.Nodes
	case aloneWithoutSites(f, i, paths):
		in, mayBeOff = workOn(f, incident.ActionRepair, paths, tell.Open), paths.Across
	default:
		in = workOn(f, incident.ActionRepair, paths, tell.Open)
	}
	_, in.MayBeOff = byRunning(f, mayBeOff)
	in.MayBeSwitch = in.Action == incident.ActionRepair && len(paths.Nodes) == 1 && slices.ContainsFunc(f.Split.Partitions, isUnheard)

	return in
}

// isUnheard reports whether the quorum of other nodes is unknown because this node hears none of them.
func isUnheard(p checker.Partition) bool {
	return !p.Local && p.Basis == checker.BasisUnknown && p.WithDevice == 0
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
