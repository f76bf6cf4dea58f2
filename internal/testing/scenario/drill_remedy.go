package scenario

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// remedy is what somebody repairs who follows an instruction to the letter.
type remedy struct {
	// paths are made to carry packets again.
	paths []Paths

	// otherwise are repaired if those paths work.
	otherwise []Paths

	// onlyPoor says that paths on which nothing passes stay as they are.
	onlyPoor bool

	// device are the nodes whose path to the quorum device is repaired.
	device []uint32

	started []Stoppage
}

// commandStarts says what a command starts on a node, or on the host of the device.
var commandStarts = map[string][]fault.What{
	"systemctl start corosync":                {fault.CorosyncKilled, fault.CorosyncStopped},
	"systemctl restart corosync":              {fault.CorosyncKilled, fault.CorosyncStopped},
	"systemctl start corosync-qdevice":        {fault.CorosyncKilled, fault.CorosyncStopped}, // It follows the start of Corosync.
	"systemctl enable --now corosync-qdevice": {fault.QdeviceStopped},
	"systemctl restart corosync-qdevice":      {fault.QdeviceStopped},
	"systemctl restart corosync-qnetd":        {fault.QnetdStopped},
}

// asksNothing are the actions that promise no repair.
var asksNothing = []incident.Action{
	"", incident.ActionNone, incident.ActionFindCause, incident.ActionReadLog, incident.ActionCheckGuests,
	incident.ActionWait, incident.ActionAwaitJoin, incident.ActionWatch, incident.ActionAwaitRing, incident.ActionAwaitHA, incident.ActionExpectReset, incident.ActionAcceptReset,
}

// remediesOf returns the ways to follow an instruction on a node. Each must keep its promise. There is none if the
// value does not say what to do.
func (c Cluster) remediesOf(in incident.Instruction, reader uint32) []remedy {
	nodes, paths := idsOf(in.Target.Nodes), c.pathsOf(in.Target)
	each := func(what ...fault.What) (all []Stoppage) {
		for _, process := range what {
			for _, node := range nodes {
				all = append(all, Stoppage{process, node})
			}
		}
		return all
	}

	var reconnected []Paths
	if in.Reconnect {
		reconnected = []Paths{{A: nodes, B: c.without(nodes), Link: AllLinks}}
	}

	if processes, known := commandStarts[cmp.Or(in.Then.String(), in.Command.String())]; known {
		if len(nodes) == 0 {
			nodes = []uint32{0}
		}
		return []remedy{{started: each(processes...), paths: reconnected}}
	}

	switch in.Action {
	case incident.ActionRepair, incident.ActionRemoveFilter:
		nodes = idsOf(in.MayBeOff)
		line := Paths{A: nodes, B: c.without(nodes), Link: AllLinks}
		return []remedy{{paths: []Paths{paths}, otherwise: []Paths{line}, started: each(fault.PowerOff)}}
	case incident.ActionRepairOrDevice:
		return []remedy{{paths: []Paths{paths}}, {device: c.all()}}
	case incident.ActionStartOrRepair:
		return []remedy{{paths: []Paths{paths}, started: each(fault.PowerOff)}}
	case incident.ActionStopLoss, incident.ActionLimitTraffic, incident.ActionRemoveBondMember:
		return []remedy{{paths: []Paths{paths}, onlyPoor: true}}
	case incident.ActionRelieveRing, incident.ActionUseBackupLink: // Only their repair of the target.
		return []remedy{{paths: []Paths{paths}, onlyPoor: true}}
	case incident.ActionRepairLostLinks:
		return []remedy{{paths: []Paths{{A: []uint32{reader}, B: c.without([]uint32{reader}), Link: AllLinks}}}}
	case incident.ActionRepairOtherLinks:
		return []remedy{{paths: c.onOtherLinks(paths)}}
	case incident.ActionRestoreQuorum:
		paths.A, nodes = c.all(), c.all()
		return []remedy{{paths: []Paths{paths}, started: each(fault.PowerOff, fault.CorosyncKilled, fault.CorosyncStopped)}}
	case incident.ActionRestoreRing:
		return []remedy{{paths: []Paths{{A: nodes, B: c.without(nodes), Link: AllLinks}}}}
	case incident.ActionBringBack:
		return []remedy{{started: each(fault.PowerOff, fault.CorosyncKilled, fault.CorosyncStopped), paths: reconnected}}
	case incident.ActionStartDeviceHost, incident.ActionRepairDevice:
		return []remedy{{device: c.all(), started: []Stoppage{{What: fault.QnetdStopped}}}}
	case incident.ActionRepairDevicePath, incident.ActionOpenDevicePort, incident.ActionStopDeviceLoss:
		return []remedy{{device: nodes}}
	case incident.ActionRepairHeuristics:
		return []remedy{{started: each(fault.HeuristicsFail)}}
	}
	return nil
}

// pathsOf returns the paths that an administrator understands by a target.
func (c Cluster) pathsOf(t incident.Target) Paths {
	paths := Paths{A: idsOf(t.Nodes), B: c.all(), Link: t.Link}

	switch t.Kind {
	case incident.TargetCluster:
		paths.A = c.all()
	case incident.TargetPath, incident.TargetLine:
		paths.B = idsOf(t.Across)
	case incident.TargetNetwork:
		if len(t.Nodes) > 1 && len(t.Across) > 0 {
			paths.B = idsOf(t.Across)
		}
	}
	if t.EitherEnd {
		paths.B = idsOf(t.Across)
	}
	return paths
}

// onOtherLinks returns the same paths on each of the other links.
func (c Cluster) onOtherLinks(p Paths) []Paths {
	var others []Paths
	for link := range c.Links {
		if link != p.Link {
			others = append(others, Paths{A: p.A, B: p.B, Link: link})
		}
	}
	return others
}

// apply returns what a remedy leaves of some faults, and whether it has repaired anything.
func (r remedy) apply(c Cluster, faults []Failure) (left []Failure, repaired bool) {
	if len(r.otherwise) > 0 {
		if _, broken := (remedy{paths: r.paths}).apply(c, faults); !broken {
			r.paths = r.otherwise
		}
	}

	for _, f := range faults {
		rest := r.restOf(c, f)
		repaired = repaired || c.size(rest) < c.size(f)
		if c.size(rest) > 0 {
			left = append(left, rest)
		}
	}
	return left, repaired
}

// restOf returns what a remedy leaves of one fault. The paths of a node that is off return only with its power.
func (r remedy) restOf(c Cluster, f Failure) Failure {
	rest := Failure{Name: f.Name, At: f.At}
	for _, s := range f.without(func(s Stoppage) bool { return slices.Contains(r.started, s) }).stoppages() {
		if s.What == fault.PowerOff {
			rest.Parts = append(rest.Parts, c.PowerOff([]uint32{s.Node}).Parts...)
		} else {
			rest.Parts = append(rest.Parts, s.Fault())
		}
	}
	if len(f.nodesWith(fault.PowerOff)) > 0 {
		return rest
	}

	// Who repairs the network of one node does not repair that of another, but does repair its own way to the device.
	whole := func(p Paths) bool { return len(p.B) == len(c.all()) }
	paths := slices.DeleteFunc(slices.Clone(r.paths), func(p Paths) bool {
		return len(f.At) > 0 && whole(p) && !slices.ContainsFunc(f.At, func(node uint32) bool { return slices.Contains(p.A, node) })
	})
	repairsDevice := func(node uint32) bool {
		own := slices.ContainsFunc(paths, func(p Paths) bool { return whole(p) && p.Link == AllLinks && slices.Contains(p.A, node) })
		return slices.Contains(r.device, node) || own && len(f.At) > 0 && !r.onlyPoor
	}

	for _, bad := range f.Parts {
		if nodes := slices.DeleteFunc(slices.Clone(bad.Nodes), repairsDevice); bad.What.OnDevicePaths() && len(nodes) > 0 {
			rest.Parts = append(rest.Parts, fault.Fault{What: bad.What, Nodes: nodes})
		}
	}

	for _, bad := range f.OnPaths() {
		for _, path := range c.pathsBetween(placeOf(bad)) {
			covered := slices.ContainsFunc(paths, func(p Paths) bool { return p.Covers(path.A, path.B, path.Link) })
			if !covered || r.onlyPoor && bad.What == fault.Silent {
				left := bad
				left.Nodes, left.Peers, left.Link = []uint32{path.A}, []uint32{path.B}, path.Link
				rest.Parts = append(rest.Parts, left)
			}
		}
	}
	return rest
}

// size counts the things that a failure has broken.
func (c Cluster) size(f Failure) (count int) {
	for _, part := range f.Parts {
		switch {
		case part.What.OnPaths():
			count += len(c.pathsBetween(placeOf(part)))
		case !part.What.OnDevicePaths():
			count++
		case c.Device != nil:
			count += len(part.Nodes)
		}
	}
	return count
}
