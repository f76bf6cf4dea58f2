package demo

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// This file has the tour that plays one bad night twice: first nobody acts on the alert, and then somebody does.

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
		{text: "the cluster has Proxmox's default settings, and HA is armed", stays: 20 * time.Second},
		{text: "first night: link 0 to site b loses 12 % of the packets", fault: lossy, until: (*Demo).hasWarned, stays: 10 * time.Second},
		{text: "first night: link 1 fails too, and nobody is awake", fault: last, until: (*Demo).hasFenced, stays: 15 * time.Second},
		{text: "in the morning the links are repaired, and HA starts the guests of any fenced node again", until: (*Demo).isSafe, stays: 5 * time.Second},
		{text: "second night: link 0 to site b loses 12 % of the packets again", fault: lossy, until: (*Demo).advisesDisarming, stays: 10 * time.Second},
		{text: "second night: the administrator disarms HA while link 1 still works, as the status says", fault: lossy, begin: (*Demo).disarmHA, until: (*Demo).isDisarmed, stays: 15 * time.Second},
		{text: "second night: link 1 fails too. Writes to /etc/pve stall, but no node is fenced and the guests keep running", fault: last, stays: 2 * time.Minute},
		{text: "the links are repaired, and the administrator arms HA again. The tour is over, and the 30-day report shows both nights", begin: (*Demo).armHA},
	}
}

// hasFenced reports whether a node is off.
func (d *Demo) hasFenced() bool {
	return slices.ContainsFunc(d.cluster.Nodes, func(n *simulation.Node) bool { return n.Agent() == nil })
}

// advisesDisarming reports whether the status of the node that is shown recommends to disarm HA.
func (d *Demo) advisesDisarming() bool {
	r := d.Report()
	return r != nil && r.Standing != nil && r.Standing.Instruction.Disarm
}

func (d *Demo) disarmHA() error {
	d.cluster.Proxmox.SetDisarmed(true)
	return nil
}

func (d *Demo) armHA() error {
	d.cluster.Proxmox.SetDisarmed(false)
	return nil
}

// isDisarmed reports whether no node has an open watchdog.
func (d *Demo) isDisarmed() bool {
	return !slices.ContainsFunc(d.cluster.Nodes, func(n *simulation.Node) bool { return !d.cluster.Proxmox.State(n.ID).Renewed.IsZero() })
}
