package scenario

import (
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// This file checks that nothing that works is named as the fault. A fault counts from its start to the end of the drill,
// because its incident outlasts it.

// checkBlameIn checks what a text of one agent calls broken.
func (p *drillPlay) checkBlameIn(speaker uint32, text string) {
	if strings.Contains(text, "network of the whole cluster") && !p.lostAllOutside(speaker, []uint32{speaker}) {
		p.oracle.violate(RuleBlame, "%s still reaches other nodes, and says %q", p.oracle.name(speaker), text)
	}

	for _, a := range p.readerFor(speaker).accusations(text) {
		p.compared.Blames++

		var right bool
		switch {
		case a.across != nil:
			right = p.badPathBetween(a.nodes, a.across, AllLinks)
		case a.orCutOff:
			right = !slices.ContainsFunc(a.nodes, func(node uint32) bool { return !p.everLost(speaker, node) })
		default:
			right = p.guilty(a.nodes)
		}
		if !right {
			p.oracle.violate(RuleBlame, "%s says %q", p.oracle.name(speaker), a.text)
		}
	}
}

// checkPlaces checks where the incidents of a report have their faults.
func (p *drillPlay) checkPlaces(r *checker.Report) {
	for _, i := range r.Incidents {
		where := i.Fault.Where
		if where.Kind == "" || i.Cause == incident.NoSpareVote || i.Cause == incident.Watchdog {
			continue
		}

		p.compared.Blames++
		if !p.broken(r.Node.ID, where, i.Cause) {
			p.oracle.violate(RuleBlame, "%s has the fault at %+v: %q", r.Node.Name, where, i.Fault.Text)
		}
	}
}

// broken reports whether a target has had a fault, as far as one agent can tell.
func (p *drillPlay) broken(speaker uint32, t incident.Target, cause incident.Cause) bool {
	nodes := idsOf(t.Nodes)

	switch {
	case cause.Condition():
		return !slices.ContainsFunc(nodes, func(node uint32) bool { return !p.deviceFailed(node) })
	case t.EitherEnd, t.Kind == incident.TargetPath, t.Kind == incident.TargetLine, t.Kind == incident.TargetNetwork && len(nodes) > 1:
		return p.badPathBetween(nodes, idsOf(t.Across), t.Link)
	case t.Kind == incident.TargetCluster:
		return !slices.ContainsFunc(p.Cluster.without([]uint32{speaker}), func(node uint32) bool {
			return !p.badPathBetween([]uint32{speaker}, []uint32{node}, t.Link)
		})
	}
	return p.guilty(nodes)
}

func idsOf(nodes []checker.NodeRef) []uint32 {
	ids := make([]uint32, len(nodes))
	for k, n := range nodes {
		ids[k] = n.ID
	}
	return ids
}

// guilty reports whether each of these nodes is at the faulty end of some fault.
func (p *drillPlay) guilty(nodes []uint32) bool {
	var faulty []uint32
	for _, f := range p.begun {
		faulty = append(faulty, p.Cluster.faultyNodes(f)...)
	}

	// Several faults of paths can leave a node with so few that it cannot tell them from a fault of its own.
	return !slices.ContainsFunc(nodes, func(node uint32) bool {
		return !slices.Contains(faulty, node) && (len(p.begun) == 1 || !p.lostAllOutside(node, nodes))
	})
}

// faultyNodes returns the nodes that may be named for a fault. If it has cut some off from the device, too, the others
// still reach that, so they work.
func (c Cluster) faultyNodes(f Failure) []uint32 {
	noDevice := f.nodesWith(fault.DeviceCut)
	if len(f.OnPaths()) > 0 && len(noDevice) > 0 && c.Device != nil {
		return noDevice
	}

	nodes := slices.Concat(c.culprit(f, nil).sides...)
	for _, s := range f.stoppages() {
		nodes = append(nodes, s.Node)
	}
	return append(nodes, noDevice...)
}

// lostAllOutside reports whether a node has had bad paths to all nodes outside of its group.
func (p *drillPlay) lostAllOutside(node uint32, group []uint32) bool {
	others := p.Cluster.without(group)
	return len(others) > 0 && !slices.ContainsFunc(others, func(other uint32) bool { return !p.everLost(node, other) })
}

// everLost reports whether the path between two nodes has been bad, or the Corosync of the second has stopped.
func (p *drillPlay) everLost(node, other uint32) bool {
	return p.badPathBetween([]uint32{node}, []uint32{other}, AllLinks) || slices.ContainsFunc(p.begun, func(f Failure) bool {
		return slices.ContainsFunc(f.stoppages(), func(s Stoppage) bool { return s.Node == other && s.ofCorosync() })
	})
}

// badPathBetween reports whether a fault has been on a path between two sets of nodes.
func (p *drillPlay) badPathBetween(as, bs []uint32, link int) bool {
	for _, path := range p.Cluster.pathsBetween(Paths{A: as, B: bs, Link: link}) {
		for _, f := range p.begun {
			if slices.ContainsFunc(f.Parts, func(bad fault.Fault) bool { return bad.Covers(path.A, path.B, path.Link) }) {
				return true
			}
		}
	}
	return false
}

// deviceFailed reports whether anything has been wrong between a node and the quorum device.
func (p *drillPlay) deviceFailed(node uint32) bool {
	return slices.ContainsFunc(p.begun, func(f Failure) bool {
		stopped := slices.ContainsFunc(f.stoppages(), func(s Stoppage) bool { return s.What == fault.QnetdStopped || s.Node == node })
		return stopped || f.harmsDevicePath(node)
	})
}
