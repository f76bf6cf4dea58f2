package describe

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// SameCutWithin is how far apart two agents may date the beginning of one network partition.
const SameCutWithin = 5 * time.Second

// splitStep returns the action for a fault that partitions the cluster. The nodes that this side has lost may be running with quorum,
// so it never advises removing them or lowering the expected votes.
func (desc Describer) splitStep(i *checker.Incident, paths incident.Target) incident.Instruction {
	f, here := desc.Facts, desc.Split.Partitions[0]
	if i.Cause == incident.Unknown {
		return incident.Instruction{Action: incident.ActionRepairLostLinks, Avoid: incident.AvoidCorosyncRestart}
	}

	in := desc.splitAction(i, paths)
	if first, found := deadLinkFirst(f, in.Action, in.Target, desc.Open); found {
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

// splitAction returns the action that reconnects the sides. It never asks to check the power of a node that is known to be running.
func (desc Describer) splitAction(i *checker.Incident, paths incident.Target) (in incident.Instruction) {
	f := desc.Facts
	lost, silent := silentSide(f, i, paths)
	running, _ := byRunning(f, slices.Concat(paths.Nodes, paths.Across))

	var mayBeOff []checker.NodeRef
	switch {
	case i.Queue.Full() || (i.Cause == incident.Knet && i.Evidence[incident.Cut] == 0):
		// Congestion or a firewall has caused the partition. The fix is the same as before the partition, and no cable needs repair.
		in = workOn(f, pathActions[i.Cause], paths, desc.Open)
		in.Queue = i.Queue
	case !f.Split.Transitive:
		in = workOn(f, incident.ActionRepair, paths, desc.Open)
	case lacksDecidingVote(f):
		// Reaching the QDevice would also give this side quorum, so offer both repairs.
		in = workOn(f, incident.ActionRepairOrDevice, paths, desc.Open)
		in.Target.Address = f.Device.Host
	case silent && len(running) == 0:
		// A power failure would look the same, so check the power first.
		in = workOn(f, incident.ActionStartOrRepair, lost, desc.Open)
		in.SilentOnManagement = slices.DeleteFunc(slices.Clone(lost.Nodes), func(n checker.NodeRef) bool { return !facts.SilentOnManagement(f, n.ID) })
		in.Fenced = facts.FencesOf(f, lost.Nodes) != nil && len(in.SilentOnManagement) == 0
	case silent:
		// One of the lost nodes is running, which proves that the paths need repair. The others may still be off.
		in, mayBeOff = workOn(f, incident.ActionRepair, lost, desc.Open), lost.Nodes
	case aloneWithoutSites(f, i, paths):
		in, mayBeOff = workOn(f, incident.ActionRepair, paths, desc.Open), paths.Across
	default:
		in = workOn(f, incident.ActionRepair, paths, desc.Open)
	}
	_, in.MayBeOff = byRunning(f, mayBeOff)
	in.MayBeSwitch = in.Action == incident.ActionRepair && len(paths.Nodes) == 1 && slices.ContainsFunc(f.Split.Partitions, isUnheard)

	if in.Action == incident.ActionRepair && switchHasFailed(f, paths) {
		in.Switch = slices.DeleteFunc(f.LinkNumbers(), func(link int) bool { return paths.Link != incident.AllLinks && link != paths.Link })
	}

	return in
}

// switchHasFailed reports whether all nodes of a cluster in one site are running, and each has said that it reaches no other one.
// Between several sites, the fault may as well be the provider's.
func switchHasFailed(f *facts.Facts, paths incident.Target) bool {
	elsewhere := func(p *facts.Peer) bool { return p.Node.Site != f.Local.Site }
	allAlone := len(f.Split.Partitions) == len(f.Nodes)

	return paths.Kind == incident.TargetCluster && allAlone && facts.HearsOtherSides(f) && !slices.ContainsFunc(f.Peers, elsewhere)
}

// isUnheard reports whether the quorum of other nodes is unknown because this node reaches none of them.
func isUnheard(p checker.Partition) bool {
	return !p.Local && p.Basis == checker.BasisUnknown && p.WithDevice == 0
}

// needsEveryNode reports whether a side with quorum would lose it with one of its nodes.
func needsEveryNode(f *facts.Facts, side checker.Partition) bool {
	return slices.ContainsFunc(side.Nodes, func(n checker.NodeRef) bool { return side.Votes-f.Voting.NodeVotes[n.ID] < side.Needed })
}

// silentSide returns the paths of an incident with the lost nodes as their Nodes, and whether these nodes may have lost power. A power
// failure is ruled out if any node still reaches them, or if a single node has lost several others at once that are not one site.
func silentSide(f *facts.Facts, i *checker.Incident, paths incident.Target) (incident.Target, bool) {
	if i.Place.Has(f.Local.ID) && slices.Contains(checker.IDsOf(paths.Nodes), f.Local.ID) {
		alone := len(paths.Nodes) == 1 && len(paths.Across) > 1 && lostAtOnce(f, paths.Across)
		if (alone && paths.Kind != incident.TargetLine) || paths.Kind == incident.TargetUplink {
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

// allSilent reports whether there are nodes, and no node receives packets from any of them.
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

	return len(times) < 2 || times[0].Sub(times[1]) <= SameCutWithin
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
