package life

import (
	"fmt"
	"math/rand/v2"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// Survivor is the node of ForRealNodes whose agent runs from the second step to the end.
const Survivor = 1

// ForRealNodes returns a life of half an hour for a laboratory with 2 + 2 nodes and a QDevice.
//
// Its faults come in pairs, with planned work and a long pause between the pairs. A third alarm would make the cluster
// unstable, and then no fault could be compared. No place returns in a later pair, because its incident would then stay open
// for twice that pause.
func ForRealNodes(seed uint64) Life {
	c := scenario.Cluster{Sites: []int{2, 2}, Links: 1, Device: &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}}
	g := generator{Rand: rand.New(rand.NewPCG(seed, 52)), setup: Setup{Cluster: c}}

	pairs := [][]scenario.Failure{
		{c.Isolate([]uint32{3}), c.Stop(fault.CorosyncKilled, 3)},
		{c.Isolate([]uint32{2}), c.PowerOff([]uint32{4})},
		{c.Between([]uint32{1, 2}, []uint32{3, 4}, scenario.AllLinks, 1), c.Stop(fault.QnetdStopped, 0)},
	}
	works := []Step{{Work: Reboot, Node: 2}, {Work: RestartAgent, Node: 3}, {Work: RestartCorosync, Node: 4}}

	steps := []Step{{Work: ShutdownAll, Pause: g.shortPause()}}
	for round, pair := range g.Perm(len(pairs)) {
		for _, k := range g.Perm(len(pairs[pair])) {
			steps = append(steps, Step{Fault: pairs[pair][k], Lasts: observeFor, Pause: g.shortPause()})
		}

		left := policy.Window
		for _, k := range g.Perm(len(works)) {
			work := works[k]
			work.Pause = g.shortPause()
			left -= work.Pause
			steps = append(steps, work)
		}

		if round < len(pairs)-1 {
			steps[len(steps)-1].Pause += left
		}
	}

	return Life{Name: fmt.Sprint("real nodes, seed ", seed), Seed: seed, Setup: g.setup, Steps: steps}
}
