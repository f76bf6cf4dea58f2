package life

import (
	"fmt"
	"math/rand/v2"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// Survivor is the node of ForRealNodes whose agent runs from the second step to the end.
const Survivor = 1

// ForRealNodes returns a life for a laboratory with 2 + 2 nodes and a QDevice. A step takes a little more than a minute.
// There are only a few different faults, because each needs a laboratory of its own for the fresh agents.
func ForRealNodes(seed uint64, steps int) Life {
	c := scenario.Cluster{Sites: []int{2, 2}, Links: 1, Device: &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}}
	g := generator{Rand: rand.New(rand.NewPCG(seed, 52)), setup: Setup{Cluster: c}}

	choices := []Step{
		{Fault: c.Isolate([]uint32{2}), Lasts: observeFor},
		{Fault: c.Isolate([]uint32{3}), Lasts: observeFor},
		{Fault: c.PowerOff([]uint32{4}), Lasts: observeFor},
		{Fault: c.Stop(scenario.CorosyncKilled, 3), Lasts: observeFor},
		{Fault: c.Between([]uint32{1, 2}, []uint32{3, 4}, scenario.AllLinks, 1), Lasts: observeFor},
		{Fault: c.Stop(scenario.Qnetd, 0), Lasts: observeFor},
		{Work: Reboot, Node: 2},
		{Work: RestartAgent, Node: 3},
		{Work: RestartCorosync, Node: 4},
	}

	l := Life{Name: fmt.Sprint("real nodes, seed ", seed), Seed: seed, Setup: g.setup, Steps: []Step{{Work: ShutdownAll}}}
	for len(l.Steps) < steps {
		for _, k := range g.Perm(len(choices)) {
			l.Steps = append(l.Steps, choices[k])
		}
	}

	l.Steps = l.Steps[:steps]
	for k := range l.Steps {
		l.Steps[k].Pause = g.pause()
	}
	return l
}
