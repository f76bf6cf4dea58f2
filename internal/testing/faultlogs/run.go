package faultlogs

import (
	"fmt"
	"slices"
	"time"
)

// Run is the recording of one or two faults: what was done, and what the daemons logged.
type Run struct {
	Name   string  `json:"name"`
	Conf   string  `json:"conf"`
	Faults []Fault `json:"faults"`

	// Logs has the lines of each node and of the server of the quorum device, by host name.
	Logs map[string][]Line `json:"logs"`

	// Doubt says why the machine itself may have caused a fault. Such a run is not judged.
	Doubt string `json:"doubt,omitempty"`

	// later is by how much the run is moved as a part of a Journal.
	later time.Duration
}

// clock returns the time that the views give to a moment of the recording.
func (r Run) clock(at time.Time) time.Time {
	shift := r.later
	for _, f := range r.Faults {
		if !at.Before(f.Repaired) {
			shift += f.Away
		}
	}
	return at.Add(shift)
}

// Line is a line as a daemon wrote it, with the time at which it arrived.
type Line struct {
	At      time.Time `json:"at"`
	Program string    `json:"program"`
	Text    string    `json:"text"`

	// Level is set in the lines that the laboratory writes in place of the kernel, systemd and cron.
	Level string `json:"level,omitempty"`
}

// journalctl is the program of the line between two boots.
const journalctl = "journalctl"

// Kind is a kind of fault.
type Kind string

// The values of Kind.
const (
	CutNode    Kind = "cut-node"
	CutSite    Kind = "cut-site"
	CutPair    Kind = "cut-pair"
	CutOneWay  Kind = "cut-one-way"
	CutLink    Kind = "cut-link"
	Loss       Kind = "loss"
	Kill       Kind = "kill"
	Stop       Kind = "stop"
	Pause      Kind = "pause"
	KillServer Kind = "kill-server"
	CutServer  Kind = "cut-server"

	// The faults of a host need pmxcfs. In the first two, memory runs out and the kernel kills that daemon.
	MemoryCorosync Kind = "memory-corosync"
	MemoryPmxcfs   Kind = "memory-pmxcfs"
	FullDisk       Kind = "full-disk"
	NoStart        Kind = "no-start"
	PowerLoss      Kind = "power-loss"
)

var hostKinds = []Kind{MemoryCorosync, MemoryPmxcfs, FullDisk, NoStart, PowerLoss}

// Obstacle is what keeps pmxcfs from starting, in the words that a right answer has.
type Obstacle string

// The values of Obstacle.
const (
	FilesInTheWay   Obstacle = "/etc/pve is not empty"
	LoopbackName    Obstacle = "name does not resolve"
	NoGroup         Obstacle = "www-data is missing"
	DamagedDatabase Obstacle = "config.db, is damaged"
)

// Fault is the truth about one fault.
type Fault struct {
	Kind Kind `json:"kind"`

	// Nodes are the nodes whose daemon is hit, or whose packets to Peers are lost.
	Nodes []string `json:"nodes,omitempty"`
	Peers []string `json:"peers,omitempty"`

	// Links are the links that are hit. It is empty if all are.
	Links []int `json:"links,omitempty"`

	// Loss is the share of the packets that is lost, if not all are.
	Loss float64 `json:"loss,omitempty"`

	Obstacle Obstacle `json:"obstacle,omitempty"`

	// Away is how long nodes were without power. The laboratory does not wait for that: the views insert it at Repaired.
	Away time.Duration `json:"away,omitempty"`

	// The fault began at From, and its repair lasted from Repaired until To.
	From     time.Time `json:"from"`
	Repaired time.Time `json:"repaired,omitzero"`
	To       time.Time `json:"to"`
}

// ofHost reports whether the fault hits the memory, the disk, the files or the power of nodes.
func (f Fault) ofHost() bool { return slices.Contains(hostKinds, f.Kind) }

// ofDaemon reports whether the fault hits the Corosync of a node, and not the network.
func (f Fault) ofDaemon() bool { return slices.Contains([]Kind{Kill, Stop, Pause}, f.Kind) }

// ofDevice reports whether the fault hits only the quorum device.
func (f Fault) ofDevice() bool { return f.Kind == KillServer || f.Kind == CutServer }

// String describes the fault in a line.
func (f Fault) String() string {
	return fmt.Sprintf("%s of %v to %v on links %v from %s", f.Kind, f.Nodes, f.Peers, f.Links, f.From.Format("15:04:05.0"))
}
