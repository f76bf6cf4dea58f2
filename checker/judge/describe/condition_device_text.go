package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// deviceAccount describes a fault and its effect.
func deviceAccount(f *facts.Facts, fault deviceFault, where incident.Target) account {
	a := account{Fault: incident.Fault{Where: where, Text: deviceHeadline(f, fault, where)}}
	known := slices.ContainsFunc(fault.nodes, func(n uint32) bool { return f.ReachesDevice(n) != checker.Unknown })

	switch {
	case !known:
		a.add(incident.EffectLastKnown, format.Textf("this is the last known state"))
	case fault.problem == checker.DeviceLossy:
		a.add(incident.EffectVotes, format.Textf("its vote may be lost, and every membership change waits for that vote"))
	case fault.problem == checker.DeviceHeuristics:
		a.add(incident.EffectAtStake, format.Textf("in an even split the QDevice prefers a side whose heuristics pass"))
	default:
		votes, impact := withoutDevice(f, fault)
		a.add(incident.EffectVotes, votes)
		a.add(incident.EffectAtStake, impact)
	}

	return a
}

// deviceHeadline says what is wrong, and where.
func deviceHeadline(f *facts.Facts, fault deviceFault, where incident.Target) format.Text {
	host, place := where.Address, checker.NodesText(where)

	switch fault.problem {
	case checker.DeviceUnreachable:
		if everyPathDown(f, fault.problem) {
			return format.Textf("no node can reach the QDevice %s", host)
		}
		return format.Textf("%s cannot reach the QDevice %s", place, host)
	case checker.DeviceClosed:
		if everyPathDown(f, fault.problem) {
			return format.Textf("corosync-qnetd is not listening on the QDevice %s", host)
		}
		return format.Textf("the port of the QDevice %s is closed for %s", host, place)
	case checker.DeviceLossy:
		return format.Textf("the path from %s to the QDevice %s loses up to %s of its probes",
			place, host, format.Share(fault.loss))
	case checker.DeviceStopped:
		return format.Textf("corosync-qdevice is not running on %s", place)
	case checker.DeviceRefused:
		return format.Textf("the QDevice %s refuses %s, probably because of a certificate", host, place)
	}

	return format.Textf("the heuristics of the QDevice fail on %s", place)
}

// devicePastFault says what was wrong with the quorum device, which may have been removed since.
func devicePastFault(f *facts.Facts, i *checker.Incident) format.Text {
	device := "the QDevice"
	if f.Device != nil {
		device += " " + f.Device.Host
	}
	place := checker.NodesText(pastDeviceTarget(f, i.Peak))

	switch i.Peak.Cause {
	case incident.DeviceUnreachable:
		if i.Peak.Everywhere {
			return format.Textf("no node could reach %s", device)
		}
		return format.Textf("%s could not reach %s", place, device)
	case incident.DeviceLoss:
		return format.Textf("the path from %s to %s lost packets", place, device)
	case incident.DeviceStopped:
		return format.Textf("corosync-qdevice was not running on %s", place)
	case incident.DeviceRefused:
		return format.Textf("%s refused %s", device, place)
	case incident.DeviceHeuristics:
		return format.Textf("the heuristics of the QDevice failed on %s", place)
	}

	return format.Text{} // A later version has stored it.
}

// pastDeviceTarget returns the nodes that have had a problem. It calls them all nodes only if they had it at once.
func pastDeviceTarget(f *facts.Facts, peak incident.Peak) incident.Target {
	t := deviceTarget(f, peak.Nodes)
	if t.Kind == incident.TargetAllNodes && !peak.Everywhere {
		t.Kind = incident.TargetNodes
	}

	return t
}

// everyNode reports whether no other node is left that runs Corosync, or may run it.
func everyNode(f *facts.Facts, nodes []uint32) bool {
	return len(nodes) > 1 && !slices.ContainsFunc(f.Nodes, func(n topology.Node) bool {
		return !slices.Contains(nodes, n.ID) && !f.Departed(n.ID)
	})
}

// everyPathDown reports whether the probes of all nodes fail. That includes nodes whose problem is another one, such as
// a corosync-qdevice that does not run.
func everyPathDown(f *facts.Facts, problem checker.DeviceProblem) bool {
	var nodes []uint32
	for _, n := range f.Device.Nodes {
		if n.Problem == problem || n.Path == checker.PathDown {
			nodes = append(nodes, n.ID)
		}
	}

	return everyNode(f, nodes)
}

// someNodeReachesPort reports whether there is evidence that corosync-qnetd listens.
func someNodeReachesPort(f *facts.Facts) bool {
	return slices.ContainsFunc(f.Device.Nodes, func(n checker.DeviceNode) bool {
		return n.Reaches == checker.Yes || n.Path == checker.PathUp || n.Path == checker.PathDegraded
	})
}

// withoutDevice describes the votes that some nodes have left without the QDevice, and the impact of a network partition between the
// sites.
func withoutDevice(f *facts.Facts, fault deviceFault) (votes, impact format.Text) {
	q, config, members := f.In.Status.Quorum, f.Voting, f.Daemon.Members
	who := checker.ListNodes(f.Refs(fault.nodes))
	if everyNode(f, fault.nodes) {
		who = "the cluster"
	}

	present := !slices.ContainsFunc(fault.nodes, func(n uint32) bool { return !slices.Contains(members, n) })
	if !f.Daemon.Fresh || !q.Known || !present {
		return format.Textf("the QDevice's vote is missing there"), impact
	}

	h := votequorum.History{Quorum: q.Quorum, Expected: q.Expected, Members: members}
	without := config.Outcome(h, members, false)
	votes = format.Textf("this leaves %s with %d of %d votes, %d needed",
		who, without.Votes, without.Expected, without.Needed)

	sites := membersBySite(f)
	switch {
	case !without.Quorate:
		votes.Addf(": no quorum")
	case config.Spare(h, members, false).Nodes == 0:
		votes.Addf(": the loss of one node would mean the loss of quorum")
	case len(sites) == 2:
		impact = format.Textf("if the network between the sites fails, %s", wouldSplit(f, sites[0], sites[1]))
	}

	return votes, impact
}

// membersBySite returns the members of each site, this node's site first. It returns nil if a member has no site.
func membersBySite(f *facts.Facts) [][]uint32 {
	names := []string{f.Local.Site}
	sites := [][]uint32{nil}

	for _, id := range f.Daemon.Members {
		n := f.Node(id)
		if n == nil || n.Site == "" {
			return nil
		}

		i := slices.Index(names, n.Site)
		if i < 0 {
			i = len(names)
			names = append(names, n.Site)
			sites = append(sites, nil)
		}
		sites[i] = append(sites[i], id)
	}

	return sites
}
