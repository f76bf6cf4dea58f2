package scenario

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Fault is one thing that goes wrong. It can have several effects: a site that loses all its lines also loses the device.
type Fault struct {
	Name string

	Paths     []Paths
	NoDevice  []uint32 // nodes whose path to the quorum device is cut
	Processes []Stoppage

	// At are the nodes whose own network has the fault of Paths. It is empty if the fault lies between the ends.
	At []uint32

	// PoorDevice are the nodes whose path to the quorum device has PoorDeviceLoss and PoorDeviceDelay.
	PoorDevice []uint32
}

// The state of a poor path to the quorum device, in each direction.
const (
	PoorDeviceLoss  = 0.3
	PoorDeviceDelay = 150 * time.Millisecond
)

// Paths are the paths between two sets of nodes, in both directions.
type Paths struct {
	A, B []uint32
	Link int     // or AllLinks
	Loss float64 // 1: nothing passes

	// Delay is added in each direction.
	Delay time.Duration
}

// AllLinks is the Link of Paths on all links.
const AllLinks = -1

// Covers reports whether these paths include the one between two nodes on a link.
func (p Paths) Covers(from, to uint32, link int) bool {
	forward := slices.Contains(p.A, from) && slices.Contains(p.B, to)
	backward := slices.Contains(p.B, from) && slices.Contains(p.A, to)
	return from != to && (forward || backward) && (p.Link == AllLinks || p.Link == link)
}

// Stoppage is a process, or a whole node, that stops until the repair.
type Stoppage struct {
	What Process
	Node uint32 // 0 for Qnetd
}

// Process is what stops, and how.
type Process int

// The ways in which something stops.
const (
	Power           Process = iota // the node is off, with its agent; its Paths are cut, too
	CorosyncKilled                 // without a leave message
	CorosyncStopped                // cleanly
	Qdevice                        // the node's corosync-qdevice
	Qnetd                          // the server of the quorum device
	Heuristics                     // they fail on the node
)

// UnmarshalText reads the name that a Process has in the named cases.
func (p *Process) UnmarshalText(text []byte) error {
	names := []string{"power", "corosync killed", "corosync stopped", "qdevice", "qnetd", "heuristics"}

	k := slices.Index(names, string(text))
	if k < 0 {
		return fmt.Errorf("%q cannot stop: write one of %q", text, names)
	}

	*p = Process(k)
	return nil
}

// lossy reports whether the fault lets some packets pass on a path, so that its effect is a matter of chance.
func (f Fault) lossy() bool {
	return len(f.PoorDevice) > 0 || slices.ContainsFunc(f.Paths, func(p Paths) bool { return p.Loss < 1 })
}

// list joins the names of nodes.
func (c Cluster) list(ids []uint32) string { return strings.Join(c.Names(ids), " ") }

// Between returns a fault of the paths between two sets of nodes.
func (c Cluster) Between(a, b []uint32, link int, loss float64) Fault {
	name := fmt.Sprintf("%s | %s", c.list(a), c.list(b))
	if link != AllLinks {
		name += fmt.Sprintf(" on link %d", link)
	}
	if loss < 1 {
		name += fmt.Sprintf(" loses %.0f %%", 100*loss)
	} else {
		name += " is cut"
	}
	return Fault{Name: name, Paths: []Paths{{A: a, B: b, Link: link, Loss: loss}}}
}

// Isolate returns a fault in which nodes lose all paths to the others and to the quorum device.
func (c Cluster) Isolate(nodes []uint32) Fault {
	f := c.Between(nodes, c.without(nodes), AllLinks, 1)
	f.Name = c.list(nodes) + " lose all lines"
	f.NoDevice, f.At = nodes, nodes
	return f
}

// CutDevice returns a fault of the paths from nodes to the quorum device.
func (c Cluster) CutDevice(nodes []uint32) Fault {
	return Fault{Name: c.list(nodes) + " lose the device", NoDevice: nodes}
}

// PowerOff returns a fault in which nodes lose their power.
func (c Cluster) PowerOff(nodes []uint32) Fault {
	f := Fault{Name: c.list(nodes) + " lose power", NoDevice: nodes, Paths: []Paths{{A: nodes, B: c.all(), Link: AllLinks, Loss: 1}}}
	for _, n := range nodes {
		f.Processes = append(f.Processes, Stoppage{Power, n})
	}
	return f
}

// FailHeuristics returns a fault in which the heuristics of nodes fail.
func (c Cluster) FailHeuristics(nodes []uint32) Fault {
	f := Fault{Name: "the heuristics fail on " + c.list(nodes)}
	for _, n := range nodes {
		f.Processes = append(f.Processes, Stoppage{Heuristics, n})
	}
	return f
}

// Stop returns a fault in which a process stops.
func (c Cluster) Stop(what Process, node uint32) Fault {
	name := "qnetd stops"
	if what != Qnetd {
		verbs := map[Process]string{CorosyncKilled: "Corosync is killed", CorosyncStopped: "Corosync is stopped", Qdevice: "corosync-qdevice stops"}
		name = verbs[what] + " on " + c.list([]uint32{node})
	}
	return Fault{Name: name, Processes: []Stoppage{{what, node}}}
}
