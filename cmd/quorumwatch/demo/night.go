package demo

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// This file has the tour that plays one bad night twice: with the default timers, and with the recommended ones.

const nightLoss = 0.12

// nightLine returns the line of that night, with a state of link 1. Beside real daemons it has let the watchdogs expire
// with the default timers (docs/figures.md).
func nightLine(spare simnet.Link) impairment {
	return impairment{[]string{"b1", "b2"}, func(link int, _ time.Duration) simnet.Link {
		if link == 1 {
			return spare
		}
		return simnet.Link{Loss: nightLoss, Jitter: 70 * time.Millisecond}
	}}
}

// nightSteps returns the steps of that tour.
func nightSteps() []step {
	lossy, last := nightLine(simnet.Link{}), nightLine(simnet.Link{Down: true})

	return []step{
		{text: "the cluster has the default timers. `quorumwatch check` recommends others, but nobody has set them", stays: 20 * time.Second},
		{text: "first night: link 0 to site b loses 12 % of the packets", fault: lossy, until: (*Demo).hasWarned, stays: 10 * time.Second},
		{text: "first night: link 1 fails too, and nobody is awake", fault: last, until: (*Demo).hasFenced, stays: 15 * time.Second},
		{text: "in the morning the links are repaired, and HA starts the guests of any fenced node again", until: (*Demo).isSafe, stays: 5 * time.Second},
		{
			text:  "the administrator runs the commands of `quorumwatch advise`, with HA armed",
			begin: (*Demo).applyRecommended, until: (*Demo).hasRecommended, stays: 15 * time.Second,
		},
		{text: "second night: link 0 to site b loses 12 % of the packets again. The first night has used up this hour's warnings", fault: lossy, stays: 40 * time.Second},
		{text: "second night: link 1 fails too, and nobody is awake", fault: last, stays: 2 * time.Minute},
		{text: "the links are repaired. The tour is over, and the Month has both nights"},
	}
}

// hasFenced reports whether a node is off.
func (d *Demo) hasFenced() bool {
	return slices.ContainsFunc(d.cluster.Nodes, func(n *simulation.Node) bool { return n.Agent() == nil })
}

// applyRecommended gives the cluster the recommended timers. Its ring is so fast that they are the plain ones.
func (d *Demo) applyRecommended() error {
	cluster, err := whatif.ReadCluster(confFile, []byte(d.cluster.Text()), nil, "")
	if err != nil {
		return err
	}

	cluster, _ = cluster.WithRecommended(0)
	return d.cluster.Reload(string(cluster.Text))
}

// hasRecommended reports whether the node that is shown has confirmed those timers.
func (d *Demo) hasRecommended() bool {
	r := d.Report()
	return r != nil && r.Tolerance != nil && r.Tolerance.Loss >= nightLoss
}
