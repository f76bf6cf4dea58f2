package scenario

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// ActionDrills returns a small drill for each action that an administrator can carry out in a simulated cluster.
// ARCHITECTURE.md lists the others.
func ActionDrills() []Drill {
	two := Cluster{Sites: []int{2}, Links: 1}
	twoLinks := Cluster{Sites: []int{2}, Links: 2}
	three := Cluster{Sites: []int{3}, Links: 1}
	device := Cluster{Sites: []int{2}, Links: 1, Device: &Device{"ffsplit", "lowest"}}
	tested := device
	tested.Heuristics = true

	a1, a2 := []uint32{1}, []uint32{2}
	queue := Failure{Name: "a backup fills the link", Parts: []fault.Fault{{What: fault.Loses, Nodes: a1, Peers: a2, Link: AllLinks, Wait: 400 * time.Millisecond}}}

	drill := func(action incident.Action, c Cluster, faults ...Failure) Drill {
		d := Drill{Name: string(action), Cluster: c, Conduct: Obeys, CarriesOut: action}
		for _, f := range faults {
			d.Steps = append(d.Steps, Step{Fault: f})
		}
		return d
	}
	armed := func(d Drill) Drill {
		d.Armed = d.Cluster.all()
		return d
	}
	afterDevice := drill(incident.ActionRepairOrDevice, device, device.CutDevice(device.all()), device.Between(a1, a2, AllLinks, 1))
	afterDevice.Steps[1].After = 5 * time.Second

	forced := drill(incident.ActionKeepOff, two, two.Isolate(a2))
	forced.Conduct = Forces

	return []Drill{
		drill(incident.ActionRepair, twoLinks, twoLinks.Between(a1, a2, 1, 1)),
		afterDevice,
		drill(incident.ActionStartOrRepair, two, two.PowerOff(a2)),
		drill(incident.ActionRepairOtherLinks, twoLinks, twoLinks.Between(a1, a2, 1, 1), twoLinks.Between(a1, a2, 0, 0.05)),
		drill(incident.ActionStopLoss, twoLinks, twoLinks.Between(a1, a2, 1, 0.2)),
		drill(incident.ActionLimitTraffic, two, queue),
		drill(incident.ActionReviveCorosync, three, three.Stop(fault.CorosyncKilled, 3)),
		drill(incident.ActionBringBack, two, two.Stop(fault.CorosyncStopped, 2)),
		armed(drill(incident.ActionStartCorosync, three, three.Stop(fault.CorosyncStopped, 3))),
		armed(drill(incident.ActionRestoreQuorum, two, two.Stop(fault.CorosyncKilled, 2))),
		forced,
		drill(incident.ActionStartDeviceHost, device, device.CutDevice(device.all())),
		drill(incident.ActionRestartQnetd, device, device.Stop(fault.QnetdStopped, 0)),
		drill(incident.ActionRepairDevicePath, device, device.CutDevice(a2)),
		drill(incident.ActionStopDeviceLoss, device, device.poorDevice()),
		drill(incident.ActionStartQdevice, device, device.Stop(fault.QdeviceStopped, 2)),
		drill(incident.ActionRepairHeuristics, tested, tested.FailHeuristics(a2)),
	}
}
