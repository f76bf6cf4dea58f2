package scenario

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

// HAScenario is a scenario on a cluster with Proxmox VE's HA: normal work, or one or two faults.
type HAScenario struct {
	Seed    uint64
	Cluster Cluster
	Armed   []uint32 // nodes with an active LRM
	Manager uint32
	Acts    []Act
}

// Act is a fault with its repair, or a piece of normal work.
type Act struct {
	Kind  ActKind
	Node  uint32
	After time.Duration // since the end of the act before
	Lasts time.Duration // until the repair; AtDeadline: until the deadline that the agents name
}

// AtDeadline is the Lasts of a fault that is repaired at the last moment that an agent has allowed.
const AtDeadline time.Duration = -1

// ActKind is what happens in an Act.
type ActKind string

// The faults.
const (
	NodeCut       ActKind = "cut"
	AllCut        ActKind = "all nodes cut from each other"
	StoppedLRMCut ActKind = "cut after its LRM was stopped"
	PowerLost     ActKind = "power lost"
	PmxcfsHangs   ActKind = "pmxcfs hangs"
	PmxcfsStops   ActKind = "pmxcfs stopped"
	CorosyncStops ActKind = "Corosync stopped"
	CorosyncDies  ActKind = "Corosync killed"
	CorosyncHangs ActKind = "Corosync hangs"
	LRMBlocked    ActKind = "LRM blocked"
	LRMKilled     ActKind = "LRM killed"
	CRMBlocked    ActKind = "CRM blocked"
	CRMKilled     ActKind = "CRM killed"
)

// The normal work.
const (
	RestartCorosync ActKind = "Corosync restarted"
	RestartPmxcfs   ActKind = "pve-cluster restarted"
	RestartLRM      ActKind = "LRM restarted"
	RollingReboot   ActKind = "rolling reboot"
	Shutdown        ActKind = "shut down for some minutes"
	Rejoin          ActKind = "removed, installed again and joined" // in a cluster of one node: pvecm create
)

var (
	haFaults = []ActKind{
		NodeCut, NodeCut, AllCut, StoppedLRMCut, PowerLost, PmxcfsHangs, PmxcfsHangs, PmxcfsStops, CorosyncStops, CorosyncDies,
		CorosyncHangs, LRMBlocked, LRMKilled, CRMBlocked, CRMKilled,
	}
	normalWork = []ActKind{RestartCorosync, RestartPmxcfs, RestartLRM, RollingReboot, Shutdown, Rejoin}
)

// String describes the scenario.
func (c HAScenario) String() string {
	var text strings.Builder
	text.WriteString(fmt.Sprintf("%v; armed: %s; manager: %s", c.Cluster, c.Cluster.list(c.Armed), c.Cluster.list([]uint32{c.Manager})))
	for _, a := range c.Acts {
		lasts := a.Lasts.String()
		if a.Lasts == AtDeadline {
			lasts = "until the deadline"
		}
		text.WriteString(fmt.Sprintf("\n  after %v, %s: %s (%s)", a.After, c.Cluster.list([]uint32{a.Node}), a.Kind, lasts))
	}
	return text.String()
}

// GenerateHA returns the scenario of a seed. The seeds take the kinds of faults and of normal work in turn.
func GenerateHA(seed uint64) HAScenario {
	r := rand.New(rand.NewPCG(seed, 31))
	between := func(least, most int) time.Duration {
		return time.Duration(least*1000+r.IntN((most-least)*1000)) * time.Millisecond
	}

	layouts := [][]int{{3}, {3}, {3}, {2, 1}, {4}}
	c := HAScenario{Seed: seed, Cluster: Cluster{Sites: layouts[r.IntN(len(layouts))], Links: 1 + r.IntN(4)/3}}
	nodes := c.Cluster.all()
	pick := func() uint32 { return nodes[r.IntN(len(nodes))] }

	// One node is idle. It is the manager in some scenarios, and the one that fails in others.
	idle := pick()
	c.Armed, c.Manager = c.Cluster.without([]uint32{idle}), pick()
	first := Act{Node: c.Armed[r.IntN(len(c.Armed))], After: between(10, 20)}
	if r.IntN(4) == 0 {
		first.Node = idle
		c.Manager = []uint32{idle, c.Manager}[r.IntN(2)]
	}

	turn := int(seed) % (len(haFaults) + len(normalWork))
	if turn >= len(haFaults) {
		first.Kind, first.Lasts = normalWork[turn-len(haFaults)], between(1, 4)
		if first.Kind == Rejoin {
			c.Cluster.Sites, c.Armed, c.Manager, first.Node = []int{4}, []uint32{1, 2}, 1, 4
		}
		if first.Kind == Rejoin && r.IntN(3) == 0 {
			c.Cluster.Sites, c.Armed, first.Node = []int{1}, nil, 1
		}
		c.Acts = []Act{first}
		return c
	}

	first.Kind = haFaults[turn]
	if first.Kind == CRMBlocked || first.Kind == CRMKilled {
		c.Manager = first.Node
	}

	// A fault is repaired early, at the deadline, at about the point of no return, or after the reset.
	repair := r.IntN(5)
	first.Lasts = []time.Duration{between(12, 30), AtDeadline, between(45, 62), between(80, 110), between(80, 110)}[repair]
	c.Acts = []Act{first}

	// Another may follow an early repair: in the calm period of its incident, or about when that ends.
	if repair == 0 && first.Kind != LRMKilled && first.Kind != CRMKilled && first.Kind != PowerLost {
		second := Act{Kind: []ActKind{NodeCut, PmxcfsHangs, CorosyncStops}[r.IntN(3)], Node: first.Node, Lasts: between(80, 110)}
		second.After = []time.Duration{between(25, 50), between(60, 75)}[r.IntN(2)]
		c.Acts = append(c.Acts, second)
	}
	return c
}
