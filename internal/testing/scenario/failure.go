package scenario

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// Failure is one thing that goes wrong, with all faults that it causes: a site that loses all its lines also loses the device.
// Its parts have no times. Those on paths name their Peers, and those that stop something have at most one node.
type Failure struct {
	Name  string
	Parts []fault.Fault

	// At are the nodes whose own network has the fault. It is empty if that lies between the ends of the paths.
	At []uint32
}

// AllLinks is the link of Paths on all links.
const AllLinks = fault.AllLinks

// Paths are the paths between two sets of nodes, in both directions.
type Paths struct {
	A, B []uint32
	Link int // or AllLinks
}

func placeOf(f fault.Fault) Paths { return Paths{f.Nodes, f.Peers, f.Link} }

// losing returns a fault in which the paths lose a share of the packets, or with 1 all.
func (p Paths) losing(share float64) fault.Fault {
	if share == 1 {
		return fault.Fault{What: fault.Silent, Nodes: p.A, Peers: append([]uint32{}, p.B...), Link: p.Link}
	}

	f := p.losing(1)
	f.What, f.Loss = fault.Loses, share
	return f
}

// Covers reports whether these paths include the one between two nodes on a link.
func (p Paths) Covers(from, to uint32, link int) bool {
	cut := p.losing(1)
	return cut.Covers(from, to, link)
}

// Stoppage is a process, or a whole node, that stops until the repair.
type Stoppage struct {
	What fault.What
	Node uint32 // 0 for the server of the quorum device
}

// Fault returns the fault of a stoppage.
func (s Stoppage) Fault() fault.Fault {
	if s.Node == 0 {
		return fault.Fault{What: s.What}
	}
	return fault.Fault{What: s.What, Nodes: []uint32{s.Node}}
}

func stoppageOf(f fault.Fault) Stoppage {
	if len(f.Nodes) == 0 {
		return Stoppage{What: f.What}
	}
	return Stoppage{f.What, f.Nodes[0]}
}

// OnPaths returns the parts that lie between the nodes.
func (f Failure) OnPaths() []fault.Fault {
	return slices.DeleteFunc(slices.Clone(f.Parts), func(part fault.Fault) bool { return !part.What.OnPaths() })
}

// nodesWith returns the nodes that have one kind of fault.
func (f Failure) nodesWith(what fault.What) (nodes []uint32) {
	for _, part := range f.Parts {
		if part.What == what {
			nodes = append(nodes, part.Nodes...)
		}
	}
	return nodes
}

// harmsDevicePath reports whether the path from a node to the quorum device is cut or poor.
func (f Failure) harmsDevicePath(node uint32) bool {
	return slices.ContainsFunc(f.Parts, func(part fault.Fault) bool { return part.What.OnDevicePaths() && slices.Contains(part.Nodes, node) })
}

func (f Failure) stoppages() (all []Stoppage) {
	for _, part := range f.Parts {
		if part.What.Stops() {
			all = append(all, stoppageOf(part))
		}
	}
	return all
}

func (f Failure) stops(s Stoppage) bool { return slices.Contains(f.stoppages(), s) }

// without returns the failure without some of its stoppages.
func (f Failure) without(selected func(Stoppage) bool) Failure {
	f.Parts = slices.DeleteFunc(slices.Clone(f.Parts), func(part fault.Fault) bool { return part.What.Stops() && selected(stoppageOf(part)) })
	return f
}

// lossy reports whether some packets still pass on a faulty path, so that the effect is a matter of chance.
func (f Failure) lossy() bool {
	return slices.ContainsFunc(f.Parts, func(part fault.Fault) bool { return part.What == fault.Loses || part.What == fault.PoorDevice })
}

// list joins the names of nodes.
func (c Cluster) list(ids []uint32) string { return strings.Join(c.Names(ids), " ") }

// Between returns a failure of the paths between two sets of nodes. With a loss of 1 they are cut.
func (c Cluster) Between(a, b []uint32, link int, loss float64) Failure {
	name := fmt.Sprintf("%s | %s", c.list(a), c.list(b))
	if link != AllLinks {
		name += fmt.Sprintf(" on link %d", link)
	}
	if loss < 1 {
		name += fmt.Sprintf(" loses %.0f %%", 100*loss)
	} else {
		name += " is cut"
	}
	return Failure{Name: name, Parts: []fault.Fault{Paths{a, b, link}.losing(loss)}}
}

// Isolate returns a failure in which nodes lose all paths to the others and to the quorum device.
func (c Cluster) Isolate(nodes []uint32) Failure {
	parts := slices.Concat(c.Between(nodes, c.without(nodes), AllLinks, 1).Parts, c.CutDevice(nodes).Parts)
	return Failure{Name: c.list(nodes) + " lose all lines", Parts: parts, At: nodes}
}

// CutDevice returns a failure of the paths from nodes to the quorum device.
func (c Cluster) CutDevice(nodes []uint32) Failure {
	return Failure{Name: c.list(nodes) + " lose the device", Parts: []fault.Fault{{What: fault.DeviceCut, Nodes: nodes}}}
}

// poorDevice returns a failure in which all paths to the quorum device lose packets.
func (c Cluster) poorDevice() Failure {
	return Failure{Name: "the paths to the device lose packets", Parts: []fault.Fault{{What: fault.PoorDevice, Nodes: c.all()}}}
}

// PowerOff returns a failure in which nodes lose their power, and so their paths.
func (c Cluster) PowerOff(nodes []uint32) Failure {
	f := Failure{Name: c.list(nodes) + " lose power", Parts: slices.Concat(c.Between(nodes, c.all(), AllLinks, 1).Parts, c.CutDevice(nodes).Parts)}
	for _, n := range nodes {
		f.Parts = append(f.Parts, Stoppage{fault.PowerOff, n}.Fault())
	}
	return f
}

// FailHeuristics returns a failure in which the heuristics of nodes fail.
func (c Cluster) FailHeuristics(nodes []uint32) Failure {
	f := Failure{Name: "the heuristics fail on " + c.list(nodes)}
	for _, n := range nodes {
		f.Parts = append(f.Parts, Stoppage{fault.HeuristicsFail, n}.Fault())
	}
	return f
}

// Stop returns a failure in which a process stops.
func (c Cluster) Stop(what fault.What, node uint32) Failure {
	name := "qnetd stops"
	if what != fault.QnetdStopped {
		verbs := map[fault.What]string{
			fault.CorosyncKilled: "Corosync is killed", fault.CorosyncStopped: "Corosync is stopped", fault.QdeviceStopped: "corosync-qdevice stops",
		}
		name = verbs[what] + " on " + c.list([]uint32{node})
	}
	return Failure{Name: name, Parts: []fault.Fault{Stoppage{what, node}.Fault()}}
}
