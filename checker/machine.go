package checker

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// Machine is what the agent of a node knows about its ports. Every agent has the same, through the bulletins.
type Machine struct {
	Node    NodeRef       `json:"node"`
	Ports   []whatif.Port `json:"ports,omitempty"` // that several links use
	Cabling Cabling       `json:"cabling"`
}

// LinkUsers has the links of a node whose ports or switches its guests need, too.
type LinkUsers struct {
	Guests  []int `json:"guests,omitempty"`  // Their bridges use a port of these links.
	Storage []int `json:"storage,omitempty"` // The route to a server of their storage does.
	Switch  []int `json:"switch,omitempty"`  // Either leads to a switch of these links, as far as LACP or LLDP names it.

	// StorageKnown says that the ports towards all their shared storages are known, apart from the cluster's own Ceph.
	StorageKnown bool `json:"storage_known"`
}

// Uplink is a switch through which all working ports of some links of a node lead.
type Uplink struct {
	ID    uint32 `json:"id"`   // It is the same on all nodes.
	Name  string `json:"name"` // from LLDP, or else its MAC address
	Links []int  `json:"links"`
}

// PortFault is a port that works worse than it should.
type PortFault struct {
	Kind  PortFaultKind `json:"kind"`
	Port  string        `json:"port"`
	Links []int         `json:"links"`

	// Bond is the bond that has lost the port, and Working the number of ports that it has left.
	Bond    string `json:"bond,omitempty"`
	Working int    `json:"working,omitempty"`

	// Speed and Usual are in Mbit/s, for PortSlower.
	Speed int `json:"speed,omitempty"`
	Usual int `json:"usual,omitempty"`
}

// PortFaultKind is what is wrong with a port. A later version may add kinds.
type PortFaultKind string

// The kinds of PortFault.
const (
	PortDown       PortFaultKind = "down"    // a port of a bond has no carrier
	PortOutside    PortFaultKind = "outside" // it has one, but LACP does not use it
	PortHalfDuplex PortFaultKind = "half-duplex"
	PortSlower     PortFaultKind = "slower" // than it has been since the agent started
)

// On words the fault of a node's port, such as "port eno2 of bond0 on pve1 is down".
func (p PortFault) On(node string) string {
	port := "port " + p.Port
	if p.Bond != "" {
		port += " of " + p.Bond
	}

	state := "is faulty"
	switch p.Kind {
	case PortDown:
		state = "is down"
	case PortOutside:
		state = "is outside the LACP aggregate"
	case PortHalfDuplex:
		state = "runs at half duplex"
	case PortSlower:
		state = fmt.Sprintf("has dropped from %d to %d Mbit/s", p.Usual, p.Speed)
	}

	return port + " on " + node + " " + state
}

// Disk is the state of the file system that has the database of pmxcfs.
type Disk struct {
	Fault DiskFault `json:"fault"`
	Free  uint64    `json:"free"` // bytes
}

// DiskFault is what is wrong with a Disk. It is empty if nothing is known to be. A later version may add faults.
type DiskFault string

// The faults of a Disk.
const (
	DiskLow    DiskFault = "nearly-full"
	DiskFailed DiskFault = "failed" // it has space, but pmxcfs has stopped writing after an error
	DiskFull   DiskFault = "full"
	DiskFrozen DiskFault = "frozen" // writes do not return
)

// DiskFaults are the faults by their number in a bulletin, which is also the order of their harm.
var DiskFaults = []DiskFault{"", DiskLow, DiskFailed, DiskFull, DiskFrozen}

// StopsPmxcfs reports whether the fault keeps pmxcfs from writing.
func (d DiskFault) StopsPmxcfs() bool { return d != "" && d != DiskLow }

// NodeDisk is the faulty system disk of a node.
type NodeDisk struct {
	Node NodeRef `json:"node"`
	Disk
}

// Hardware returns the ports and switches that several links or nodes depend on, as far as the agent knows them.
func (s *ClusterStatus) Hardware() ([]whatif.Port, []whatif.Switch) {
	return HardwareOf(s.Ports, s.Machines)
}

// HardwareOf joins the cabling of all nodes. own are this node's ports, which count if no machine is known.
func HardwareOf(own []whatif.Port, machines []Machine) (ports []whatif.Port, switches []whatif.Switch) {
	if len(machines) == 0 {
		return own, nil
	}

	var ids []uint32
	for k := range machines {
		m := &machines[k]
		ports = append(ports, m.Ports...)

		for _, uplink := range m.Cabling.Switches {
			n := slices.Index(ids, uplink.ID)
			if n < 0 {
				n, ids = len(ids), append(ids, uplink.ID)
				switches = append(switches, whatif.Switch{Name: switchName(switches, uplink.Name, m.Node)})
			}
			switches[n].Ports = append(switches[n].Ports, whatif.Port{Node: m.Node.ID, Links: uplink.Links})
		}
	}

	return ports, switches
}

// switchName tells apart switches that still have the name from their factory.
func switchName(others []whatif.Switch, name string, at NodeRef) string {
	taken := func(name string) bool {
		return slices.ContainsFunc(others, func(s whatif.Switch) bool { return s.Name == name })
	}

	unique := name
	for n := 2; taken(unique); n++ {
		unique = fmt.Sprintf("%s (no. %d, at %s)", name, n, at.Name)
	}

	return unique
}

// UnknownLinks returns the links whose ports this node or another does not know.
func (s *ClusterStatus) UnknownLinks() []int { return UnknownLinks(s.Cabling, s.Machines) }

func UnknownLinks(own *Cabling, machines []Machine) (links []int) {
	if own != nil {
		links = slices.Clone(own.UnknownLinks)
	}
	for k := range machines {
		links = append(links, machines[k].Cabling.UnknownLinks...)
	}
	slices.Sort(links)

	return slices.Compact(links)
}
