package checker

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// nodePort is a fault of some node's port.
type nodePort struct {
	PortFault
	node NodeRef
}

func faultyPorts(f *facts) (all []nodePort) {
	for k := range f.machines {
		for _, p := range f.machines[k].Cabling.Faults {
			all = append(all, nodePort{p, f.machines[k].Node})
		}
	}

	return all
}

// bondIsDown reports whether the port's bond has no port left. The incident of its paths then tells about it.
func (p nodePort) bondIsDown() bool { return p.Bond != "" && p.Working == 0 }

// isLastPort reports whether the bond has one port left, and its node has no other way to its peers.
func (p nodePort) isLastPort(f *facts) bool {
	return p.Bond != "" && p.Working == 1 && len(p.Links) >= len(f.in.Cluster.Links) && len(f.nodes) > 1
}

// onLastPort reports whether one cable can cut a member off, because its bond has lost the others.
func onLastPort(f *facts) bool {
	return slices.ContainsFunc(faultyPorts(f), func(p nodePort) bool { return p.isLastPort(f) && f.daemon.member(p.node.ID) == Yes })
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

// portConditions reports the ports that have cost a link its redundancy or its speed. All share one incident, because
// a switch that fails takes a port from each node.
func portConditions(f *facts, prev *incident.Conditions) []condition {
	ports := faultyPorts(f)
	if prev.Find(incident.KindPort.Traits().Key) == nil {
		ports = slices.DeleteFunc(ports, nodePort.bondIsDown)
	}
	if len(ports) == 0 {
		return nil
	}

	return []condition{portCondition(f, ports)}
}

func portCondition(f *facts, ports []nodePort) condition {
	var nodes, atStake []NodeRef
	var links []int
	for _, p := range ports {
		nodes = append(nodes, p.node)
		if p.isLastPort(f) {
			atStake = append(atStake, p.node)
		} else if p.Bond != "" && p.Working == 1 {
			links = append(links, p.Links...)
		}
	}

	c := condition{Condition: incident.KindPort.Condition(Warning, f.now)}
	c.instruction = incident.Instruction{Action: incident.ActionRepairPort, Target: nodesTarget(slices.Compact(nodes)...)}
	c.account.fault = incident.Fault{Where: c.instruction.Target, Text: format.TextOf(portClauses(ports))}

	switch {
	case len(atStake) > 0:
		c.account.add(incident.EffectAtStake, format.Textf("one more cable cuts %s off", eitherOf(slices.Compact(atStake))))
	case len(links) > 0:
		c.account.add(incident.EffectAtStake, format.Textf("one more cable takes %s down there", linkWords(links)))
	}

	return c
}

func eitherOf(nodes []NodeRef) string {
	if len(nodes) == 1 {
		return nodes[0].Name
	}

	return "one of " + listed(nodes)
}

func linkWords(links []int) string {
	var words []string
	for _, link := range slices.Compact(slices.Sorted(slices.Values(links))) {
		words = append(words, fmt.Sprint("link ", link))
	}

	return format.Few(words)
}

// portsBehind names the faulty ports at the ends of some paths. It is empty if there are none.
func portsBehind(f *facts, paths incident.Target) format.Text {
	ports := slices.DeleteFunc(faultyPorts(f), func(p nodePort) bool {
		onLink := paths.Link == incident.AllLinks || slices.Contains(p.Links, paths.Link)

		// A port of one node cannot explain the loss of paths between other nodes.
		alone := func(end []NodeRef) bool { return len(end) == 1 && end[0].ID == p.node.ID }
		among := len(paths.Across) == 0 && slices.Contains(idsOf(paths.Nodes), p.node.ID)

		return !onLink || !(alone(paths.Nodes) || alone(paths.Across) || among)
	})
	if len(ports) == 0 {
		return format.Text{}
	}

	return format.TextOf(portClauses(ports))
}
