package scenario

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// remedy is what somebody repairs who follows an instruction to the letter.
type remedy struct {
	// paths are made to carry packets again. Their Loss is not used.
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
var commandStarts = map[string][]Process{
	"systemctl start corosync":                {CorosyncKilled, CorosyncStopped},
	"systemctl restart corosync":              {CorosyncKilled, CorosyncStopped},
	"systemctl start corosync-qdevice":        {CorosyncKilled, CorosyncStopped}, // It follows the start of Corosync.
	"systemctl enable --now corosync-qdevice": {Qdevice},
	"systemctl restart corosync-qdevice":      {Qdevice},
	"systemctl restart corosync-qnetd":        {Qnetd},
}

// asksNothing are the actions that promise no repair.
var asksNothing = []incident.Action{
	"", incident.ActionNone, incident.ActionFindCause, incident.ActionReadLog, incident.ActionCheckGuests,
	incident.ActionWait, incident.ActionAwaitRing, incident.ActionAwaitHA, incident.ActionExpectReset, incident.ActionAcceptReset,
}

// remediesOf returns the ways to follow an instruction on a node. Each must keep its promise. There is none if the
// value does not say what to do.
func (c Cluster) remediesOf(in incident.Instruction, reader uint32) []remedy {
	nodes, paths := idsOf(in.Target.Nodes), c.pathsOf(in.Target)
	each := func(what ...Process) (all []Stoppage) {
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
		return []remedy{{paths: []Paths{paths}, otherwise: []Paths{line}, started: each(Power)}}
	case incident.ActionRepairOrDevice:
		return []remedy{{paths: []Paths{paths}}, {device: c.all()}}
	case incident.ActionStartOrRepair:
		return []remedy{{paths: []Paths{paths}, started: each(Power)}}
	case incident.ActionStopLoss, incident.ActionLimitTraffic, incident.ActionRemoveBondMember:
		return []remedy{{paths: []Paths{paths}, onlyPoor: true}}
	case incident.ActionRelieveRing: // Only its last step. TestEmergencyStep sets the timers.
		return []remedy{{paths: []Paths{paths}, onlyPoor: true}}
	case incident.ActionRepairLostLinks:
		return []remedy{{paths: []Paths{{A: []uint32{reader}, B: c.without([]uint32{reader}), Link: AllLinks}}}}
	case incident.ActionRepairOtherLinks:
		return []remedy{{paths: c.onOtherLinks(paths)}}
	case incident.ActionRestoreQuorum:
		paths.A, nodes = c.all(), c.all()
		return []remedy{{paths: []Paths{paths}, started: each(Power, CorosyncKilled, CorosyncStopped)}}
	case incident.ActionRestoreRing:
		return []remedy{{paths: []Paths{{A: nodes, B: c.without(nodes), Link: AllLinks}}}}
	case incident.ActionBringBack:
		return []remedy{{started: each(Power, CorosyncKilled, CorosyncStopped), paths: reconnected}}
	case incident.ActionStartDeviceHost, incident.ActionRepairDevice:
		return []remedy{{device: c.all(), started: []Stoppage{{What: Qnetd}}}}
	case incident.ActionRepairDevicePath, incident.ActionOpenDevicePort, incident.ActionStopDeviceLoss:
		return []remedy{{device: nodes}}
	case incident.ActionRepairHeuristics:
		return []remedy{{started: each(Heuristics)}}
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
			others = append(others, Paths{A: p.A, B: p.B, Link: link, Loss: 1})
		}
	}
	return others
}

// apply returns what a remedy leaves of some faults, and whether it has repaired anything.
func (r remedy) apply(c Cluster, faults []Fault) (left []Fault, repaired bool) {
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
func (r remedy) restOf(c Cluster, f Fault) Fault {
	rest := Fault{Name: f.Name, At: f.At}
	rest.Processes = slices.DeleteFunc(slices.Clone(f.Processes), func(s Stoppage) bool { return slices.Contains(r.started, s) })

	if slices.ContainsFunc(f.Processes, func(s Stoppage) bool { return s.What == Power }) {
		for _, s := range rest.Processes {
			off := c.PowerOff([]uint32{s.Node})
			rest.Paths, rest.NoDevice = append(rest.Paths, off.Paths...), append(rest.NoDevice, s.Node)
		}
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
	rest.NoDevice = slices.DeleteFunc(slices.Clone(f.NoDevice), repairsDevice)
	rest.PoorDevice = slices.DeleteFunc(slices.Clone(f.PoorDevice), repairsDevice)

	for _, bad := range f.Paths {
		for _, path := range c.pathsBetween(bad) {
			covered := slices.ContainsFunc(paths, func(p Paths) bool { return p.Covers(path.A, path.B, path.Link) })
			if !covered || r.onlyPoor && bad.Loss == 1 {
				rest.Paths = append(rest.Paths, Paths{A: []uint32{path.A}, B: []uint32{path.B}, Link: path.Link, Loss: bad.Loss, Delay: bad.Delay})
			}
		}
	}
	return rest
}

// size counts the things that a fault has broken.
func (c Cluster) size(f Fault) int {
	count := len(f.Processes)
	if c.Device != nil {
		count += len(f.NoDevice) + len(f.PoorDevice)
	}
	for _, p := range f.Paths {
		count += len(c.pathsBetween(p))
	}
	return count
}
