package scenario

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// MendedDrills returns drills that a series has generated, and in which an agent was wrong. They are written out, so that
// they stay the same when the generator changes. Their Seed only guides the administrator and Proxmox VE.
func MendedDrills() []Drill {
	small := Cluster{Sites: []int{2, 1}, Links: 1}
	six := Cluster{Sites: []int{6}, Links: 2}
	pair := Cluster{Sites: []int{2}, Links: 1, Device: &Device{"ffsplit", "highest"}}
	threeSites := Cluster{Sites: []int{1, 2, 1}, Links: 1}
	halves := Cluster{Sites: []int{2, 2}, Links: 1, Device: &Device{"ffsplit", "lowest"}}
	threes := Cluster{Sites: []int{3, 3}, Links: 1, Device: &Device{"ffsplit", "lowest"}}
	five := Cluster{Sites: []int{2, 2, 1}, Links: 1}
	lossyWitness := Cluster{Sites: []int{2, 1, 1}, Links: 3, Device: &Device{"ffsplit", "lowest"}}

	cutOff := func(c Cluster, node uint32) Fault {
		return c.Between([]uint32{node}, c.without([]uint32{node}), AllLinks, 1)
	}

	drills := []Drill{
		{
			Name: "loss is no certain cut", Seed: 7061, Cluster: small, Conduct: Obeys,
			Steps: []Step{{Fault: small.Between(small.site("b"), small.site("a"), AllLinks, 0.2)}},
		},
		{
			Name: "a closed port is no broken path", Seed: 7075, Cluster: pair, Armed: []uint32{1}, Conduct: Obeys,
			CarriesOut: incident.ActionStartOrRepair,
			Steps:      []Step{{Fault: pair.Stop(Qnetd, 0)}, {After: 3200 * time.Millisecond, Fault: pair.PowerOff([]uint32{2})}},
		},
		{
			Name: "a path dies inside the side that keeps quorum", Seed: 7010, Cluster: six, Conduct: Obeys,
			Steps: []Step{
				{Fault: six.PowerOff([]uint32{6})},
				{After: 2300 * time.Millisecond, Fault: six.Between([]uint32{4}, []uint32{1}, AllLinks, 1)},
			},
		},
		{
			Name: "a repaired node stays outside the ring", Seed: 7035, Cluster: threeSites, Conduct: Obeys,
			Steps: []Step{{Fault: cutOff(threeSites, 4)}, {After: 5500 * time.Millisecond, Fault: cutOff(threeSites, 3)}},
		},
		{
			Name: "a node outside the ring is half reached", Seed: 9028, Cluster: small, Conduct: Obeys,
			Steps: []Step{{Fault: small.Between([]uint32{1}, []uint32{2, 3}, AllLinks, 0.6)}, {Fault: small.Isolate(small.site("a"))}},
		},
		{
			Name: "a dead path that cost no member is repaired", Seed: 9039, Cluster: six, Conduct: Obeys,
			Steps: []Step{{Fault: six.Between([]uint32{2}, []uint32{4}, AllLinks, 1)}},
		},
		{
			Name: "a bystander sees a node return", Seed: 9005, Cluster: threes, Armed: []uint32{1, 2, 4}, Conduct: Obeys,
			Steps: []Step{{Fault: threes.Between([]uint32{3}, []uint32{2}, AllLinks, 1)}},
		},
		{
			Name: "two cuts and a loss are no switch", Seed: 100020, Cluster: lossyWitness, Armed: []uint32{1, 2}, Conduct: Obeys,
			Steps: []Step{
				{Fault: lossyWitness.Between([]uint32{1, 2}, []uint32{3}, 0, 0.05)},
				{After: 6100 * time.Millisecond, Fault: lossyWitness.Between([]uint32{4}, []uint32{1, 2}, AllLinks, 1)},
				{After: 6600 * time.Millisecond, Fault: lossyWitness.Between([]uint32{3}, []uint32{1, 2, 4}, AllLinks, 0.6)},
			},
		},
		{
			Name: "a forced node has a database of its own", Seed: 100022, Cluster: five, Armed: []uint32{1, 2, 3, 5}, Conduct: Disobeys,
			Steps: []Step{{Fault: cutOff(five, 3)}},
		},
		{
			Name: "a repaired line uncovers a dead path", Seed: 7143, Cluster: halves, Armed: []uint32{1, 2, 3}, Conduct: Obeys,
			Steps: []Step{
				{Fault: halves.Between(halves.site("b"), halves.site("a"), AllLinks, 1)},
				{After: 5800 * time.Millisecond, Fault: halves.Isolate([]uint32{1})},
			},
		},
	}

	return slices.Concat(drills, mendedBesideLoss(), mendedReturns(), mendedDeadPairs(), mendedVotes(),
		mendedResults(), mendedPlaces(), mendedDepartures(), mendedRepairs(), mendedEnds())
}

// with returns a drill with the steps that a function makes for its cluster.
func (d Drill) with(steps func(Cluster) []Step) Drill {
	d.Steps = steps(d.Cluster)
	return d
}
