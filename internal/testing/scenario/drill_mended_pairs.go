package scenario

import "time"

// mendedDeadPairs returns the MendedDrills that begin with two nodes that only others reach.
func mendedDeadPairs() []Drill {
	six := Cluster{Sites: []int{4, 2}, Links: 2, Device: &Device{"ffsplit", "lowest"}}
	four := Cluster{Sites: []int{2, 1, 1}, Links: 3, Device: &Device{"ffsplit", "lowest"}}
	five := Cluster{Sites: []int{3, 2}, Links: 1}
	three := Cluster{Sites: []int{2, 1}, Links: 2}
	threeSites := Cluster{Sites: []int{2, 2, 2}, Links: 1, Device: &Device{"ffsplit", "lowest"}}

	deadPair := func(c Cluster, a, b uint32) Step {
		return Step{Fault: c.Between([]uint32{a}, []uint32{b}, AllLinks, 1)}
	}

	return []Drill{
		{
			Name: "a node outside the ring counts a member that is off", Seed: 700256, Cluster: six, Conduct: Disobeys,
			Armed: []uint32{1, 3, 4, 5, 6},
			Steps: []Step{
				deadPair(six, 3, 1),
				{After: 100 * time.Millisecond, Fault: six.Stop(Qdevice, 2)},
				{After: 12900 * time.Millisecond, Fault: six.Between(six.site("a"), six.site("b"), AllLinks, 1)},
			},
		},
		{
			Name: "a dead pair beside the cut of a link", Seed: 700128, Cluster: four, Conduct: Obeys,
			Steps: []Step{deadPair(four, 2, 3), {Fault: four.Between([]uint32{4}, []uint32{1, 2, 3}, 1, 1)}},
		},
		{
			Name: "a dead pair beside a node that is cut off", Seed: 700135, Cluster: five, Conduct: Hurries,
			Armed: []uint32{3, 4, 5},
			Steps: []Step{deadPair(five, 4, 5), {After: 3600 * time.Millisecond, Fault: five.Isolate([]uint32{3})}},
		},
		{
			Name: "a node that leaves joins one that was outside", Seed: 820212, Cluster: three, Conduct: Disobeys,
			Steps: []Step{
				deadPair(three, 2, 1),
				{After: 13400 * time.Millisecond, Fault: three.Between([]uint32{2}, []uint32{3}, AllLinks, 1)},
			},
		},
		{
			Name: "a ring that cannot settle is told once", Seed: 800200, Cluster: threeSites, Conduct: Obeys,
			Armed: []uint32{1, 2, 3, 5, 6},
			Steps: []Step{deadPair(threeSites, 3, 2)},
		},
	}
}
