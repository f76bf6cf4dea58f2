package life

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// Life is a cluster, and all that happens to it.
type Life struct {
	Name string
	Seed uint64
	Setup
	Steps []Step

	// Stalls says that any host stalls for a moment every few seconds.
	Stalls bool

	// Loss is the share of packets that every path loses.
	Loss float64
}

// Setup is a cluster with its software.
type Setup struct {
	Cluster scenario.Cluster

	// HA says that all nodes run Proxmox VE, and have guests of HA. Otherwise they have no watchdog.
	HA bool

	// NoAgent are the nodes without an agent.
	NoAgent []uint32
}

// String describes the setup in one line.
func (s Setup) String() string {
	return fmt.Sprintf("%v, HA: %v, no agent on %v", s.Cluster, s.HA, s.Cluster.Names(s.NoAgent))
}

// PVE returns the Proxmox VE of a setup at its beginning, or nil if it has none.
func (s Setup) PVE(now time.Time) *pvesim.Cluster {
	if !s.HA {
		return nil
	}
	return scenario.Drill{Cluster: s.Cluster, Armed: s.nodes()}.PVE(now)
}

func (s Setup) nodes() (ids []uint32) {
	for _, n := range s.Cluster.Nodes() {
		ids = append(ids, n.ID)
	}
	return ids
}

// without returns all nodes but these.
func (s Setup) without(nodes []uint32) []uint32 {
	return slices.DeleteFunc(s.nodes(), func(id uint32) bool { return slices.Contains(nodes, id) })
}

// Step is a fault with its repair, or a piece of planned work.
type Step struct {
	Fault scenario.Failure
	Lasts time.Duration

	// Work is done in place of a fault. Only Removal follows one.
	Work Work
	Node uint32

	// Pause is the time from its end to the next step.
	Pause time.Duration
}

// Work is something that an administrator does on purpose.
type Work string

// The kinds of work.
const (
	Reboot          Work = "reboot"
	RestartAgent    Work = "restart of the agent"
	RestartCorosync Work = "restart of Corosync"
	StepClock       Work = "step of the clock"
	ShutdownAll     Work = "shutdown of the whole cluster"
	Removal         Work = "removal" // of the last node, after it has lost its power; later it joins again
)

// IsFault reports whether the step begins with a fault.
func (s Step) IsFault() bool { return s.Fault.Name != "" }

// String describes the step. Steps with the same description are the same to fresh agents.
func (s Step) String() string {
	if !s.IsFault() {
		return fmt.Sprintf("%s (node %d)", s.Work, s.Node)
	}
	if s.Lasts < observeFor {
		return fmt.Sprintf("%s for %v", s.Fault.Name, s.Lasts)
	}
	return s.Fault.Name
}

// Generate returns the life of a seed, with that many steps.
func Generate(seed uint64, steps int) Life {
	g := generator{Rand: rand.New(rand.NewPCG(seed, 52))}
	g.setup = g.drawSetup()

	l := Life{Name: fmt.Sprint("seed ", seed), Seed: seed, Setup: g.setup, Stalls: g.IntN(4) > 0, Loss: pick(g, 0, 0, 1e-4)}
	gaps := 0
	for k := range steps {
		var s Step
		switch again := k > 0 && l.Steps[k-1].IsFault() && l.Steps[k-1].Work == ""; {
		case again && l.Steps[k-1].Lasts >= observeFor && g.IntN(6) == 0:
			s = l.Steps[k-1]
		case g.IntN(4) == 0:
			s = g.work()
		default:
			s = g.fault()
		}

		if s.IsFault() && s.Lasts < observeFor {
			if gaps++; gaps > maxGaps {
				s.Lasts = observeFor
			}
		}

		s.Pause = g.pause()
		l.Steps = append(l.Steps, s)
	}
	return l
}

// maxGaps limits the short cuts of a life. A third one makes them a property of the line, which the agents rightly
// remember; package scorecard tests that.
const maxGaps = 2

// generator makes the random choices of one life.
type generator struct {
	*rand.Rand
	setup Setup
}

func pick[T any](g generator, options ...T) T { return options[g.IntN(len(options))] }

func (g generator) pause() time.Duration {
	usual := g.shortPause()
	if g.IntN(30) == 0 {
		return time.Duration(3+g.IntN(8)) * time.Minute
	}
	return usual
}

func (g generator) shortPause() time.Duration {
	return time.Duration(pick(g, 20, 20, 25, 30, 40, 50, 70, 100)) * time.Second
}

func (g generator) drawSetup() Setup {
	device := &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}
	s := Setup{HA: g.IntN(3) == 0, Cluster: pick(g,
		scenario.Cluster{Sites: []int{3}, Links: 1},
		scenario.Cluster{Sites: []int{3}, Links: 2},
		scenario.Cluster{Sites: []int{2, 1}, Links: 1},
		scenario.Cluster{Sites: []int{2}, Links: 1, Device: device},
		scenario.Cluster{Sites: []int{2, 2}, Links: 1, Device: device},
		scenario.Cluster{Sites: []int{4}, Links: 1},
	)}

	if nodes := s.nodes(); len(nodes) > 2 && g.IntN(5) == 0 {
		s.NoAgent = []uint32{pick(g, nodes...)}
	}
	return s
}

func (g generator) fault() Step {
	c := g.setup.Cluster
	node := []uint32{pick(g, g.setup.nodes()...)}
	lasts := pick(g, observeFor, observeFor, observeFor+10*time.Second)
	if g.setup.HA && g.IntN(8) == 0 { // Nodes are fenced.
		lasts = 85 * time.Second
	}

	steps := []Step{
		{Fault: c.Isolate(node), Lasts: lasts},
		{Fault: c.Isolate(node), Lasts: 3 * time.Second}, // The split does not come.
		{Fault: c.PowerOff(node), Lasts: lasts},
		{Fault: c.Stop(fault.CorosyncKilled, node[0]), Lasts: lasts},
	}
	if c.Links > 1 {
		steps = append(steps, Step{Fault: c.Between(node, g.setup.without(node), g.IntN(c.Links), 1), Lasts: lasts})
	}
	if len(c.Sites) > 1 {
		siteA := g.setup.nodes()[:c.Sites[0]]
		steps = append(steps, Step{Fault: c.Between(siteA, g.setup.without(siteA), scenario.AllLinks, 1), Lasts: lasts})
	}
	if c.Device != nil {
		steps = append(steps, Step{Fault: c.Stop(fault.QnetdStopped, 0), Lasts: lasts})
	}
	return pick(g, steps...)
}

func (g generator) work() Step {
	c, nodes := g.setup.Cluster, g.setup.nodes()
	s := Step{Work: pick(g, Reboot, Reboot, RestartAgent, RestartCorosync, StepClock, ShutdownAll, Removal), Node: pick(g, g.setup.without(g.setup.NoAgent)...)}

	// The simulated Proxmox VE cannot stop its guests, and the simulated QDevice cannot change its votes.
	switch removable := len(c.Sites) == 1 && c.Device == nil && !g.setup.HA; {
	case s.Work == ShutdownAll && g.setup.HA, s.Work == Removal && !removable:
		s.Work = Reboot
	case s.Work == Removal:
		s.Node = nodes[len(nodes)-1]
		s.Fault, s.Lasts = c.PowerOff([]uint32{s.Node}), observeFor
	}
	return s
}
