package describe

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// nodePort is a fault of some node's port.
type nodePort struct {
	checker.PortFault
	node checker.NodeRef
}

// NodeID returns the id of the node that has the port.
func (p nodePort) NodeID() uint32 { return p.node.ID }

func FaultyPorts(f *facts.Facts) (all []nodePort) {
	for k := range f.Machines {
		for _, p := range f.Machines[k].Cabling.Faults {
			all = append(all, nodePort{p, f.Machines[k].Node})
		}
	}

	return all
}

// bondIsDown reports whether the port's bond has no working port left. The incident of the affected paths then reports the fault.
func (p nodePort) bondIsDown() bool { return p.Bond != "" && p.Working == 0 }

// isLastPort reports whether the bond has one port left, and its node has no other way to its peers.
func (p nodePort) isLastPort(f *facts.Facts) bool {
	return p.Bond != "" && p.Working == 1 && len(p.Links) >= len(f.In.Cluster.Links) && len(f.Nodes) > 1
}

// OnLastPort reports whether one cable can cut a member off, because its bond has lost the others.
func OnLastPort(f *facts.Facts) bool {
	return slices.ContainsFunc(FaultyPorts(f), func(p nodePort) bool { return p.isLastPort(f) && f.Daemon.Member(p.node.ID) == checker.Yes })
}

func portClauses(ports []nodePort) string {
	const most = 3

	var clauses []string
	for _, p := range ports[:min(len(ports), most)] {
		clauses = append(clauses, p.On(p.node.Name))
	}
	if more := len(ports) - most; more > 0 {
		clauses = append(clauses, fmt.Sprintf("%d more %s faulty", more, format.Plural(more, "port is", "ports are")))
	}

	return strings.Join(clauses, ", and ")
}

// portConditions reports the faulty ports that have reduced the redundancy or the speed of a link. All share one incident, because a
// failed switch affects a port on every node.
func portConditions(f *facts.Facts, prev *incident.Conditions) []Condition {
	ports := FaultyPorts(f)
	if prev.Find(incident.KindPort.Traits().Key) == nil {
		// A bond that has failed completely opens no port incident, which would duplicate that of its paths. An open port incident
		// keeps such ports, or it would end just as the fault gets worse.
		ports = slices.DeleteFunc(ports, nodePort.bondIsDown)
	}
	if len(ports) == 0 {
		return nil
	}

	return []Condition{PortCondition(f, ports)}
}

func PortCondition(f *facts.Facts, ports []nodePort) Condition {
	var nodes, endangered []checker.NodeRef
	var links []int
	for _, p := range ports {
		nodes = append(nodes, p.node)
		if p.isLastPort(f) {
			endangered = append(endangered, p.node)
		} else if p.Bond != "" && p.Working == 1 {
			links = append(links, p.Links...)
		}
	}

	c := Condition{Condition: incident.KindPort.Condition(checker.Warning, f.Now)}
	c.instruction = incident.Instruction{Action: incident.ActionRepairPort, Target: checker.NodesTarget(slices.Compact(nodes)...)}
	c.Account.Fault = incident.Fault{Where: c.instruction.Target, Text: format.TextOf(portClauses(ports))}

	switch {
	case len(endangered) > 0:
		c.Account.add(incident.EffectAtStake, format.Textf("if one more cable fails, %s will be cut off", eitherOf(slices.Compact(endangered))))
	case len(links) > 0:
		c.Account.add(incident.EffectAtStake, format.Textf("if one more cable fails, %s will go down there", linkWords(links)))
	}

	return c
}

func eitherOf(nodes []checker.NodeRef) string {
	if len(nodes) == 1 {
		return nodes[0].Name
	}

	return "one of " + checker.ListNodes(nodes)
}

func linkWords(links []int) string {
	var words []string
	for _, link := range slices.Compact(slices.Sorted(slices.Values(links))) {
		words = append(words, fmt.Sprint("link ", link))
	}

	return format.Few(words)
}

// portsBehind names the faulty ports at the ends of some paths. It is empty if there are none.
func portsBehind(f *facts.Facts, paths incident.Target) format.Text {
	ports := slices.DeleteFunc(FaultyPorts(f), func(p nodePort) bool {
		onLink := paths.Link == incident.AllLinks || slices.Contains(p.Links, paths.Link)

		// A port of one node cannot explain the loss of paths between other nodes.
		alone := func(end []checker.NodeRef) bool { return len(end) == 1 && end[0].ID == p.node.ID }
		among := len(paths.Across) == 0 && slices.Contains(checker.IDsOf(paths.Nodes), p.node.ID)

		return !onLink || !(alone(paths.Nodes) || alone(paths.Across) || among)
	})
	if len(ports) == 0 {
		return format.Text{}
	}

	return format.TextOf(portClauses(ports))
}
