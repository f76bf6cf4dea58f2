package scenario

import "time"

// mendedBesideLoss returns the MendedDrills in which an agent took heavy loss for a cut, or overlooked it beside one.
func mendedBesideLoss() []Drill {
	three := Cluster{Sites: []int{1, 2}, Links: 2}
	threes := Cluster{Sites: []int{3, 3}, Links: 1}
	five := Cluster{Sites: []int{5}, Links: 1, Device: &Device{"lms", "lowest"}}
	lopsided := Cluster{Sites: []int{1, 4}, Links: 2, Unnamed: true}
	halves := Cluster{Sites: []int{2, 2}, Links: 1}
	threeSites := Cluster{Sites: []int{2, 2, 2}, Links: 3}
	unnamed := Cluster{Sites: []int{3, 2}, Links: 1, Unnamed: true}

	loses := func(c Cluster, node uint32, link int, loss float64) Fault {
		return c.Between([]uint32{node}, c.without([]uint32{node}), link, loss)
	}

	return []Drill{
		{
			Name: "loss on the last link is no lost contact", Seed: 200086, Cluster: three, Conduct: Obeys,
			Steps: []Step{
				{Fault: three.Stop(CorosyncKilled, 1)},
				{After: 7300 * time.Millisecond, Fault: loses(three, 2, 0, 1)},
				{Fault: loses(three, 3, 1, 0.2)},
			},
		},
		{
			Name: "countdowns come and go under loss", Seed: 300009, Cluster: threes, Armed: threes.all(), Conduct: Disobeys,
			Steps: []Step{{Fault: loses(threes, 1, AllLinks, 0.2)}},
		},
		{
			Name: "a repair beside loss saves nobody for sure", Seed: 300115, Cluster: five, Armed: []uint32{1, 3, 4, 5}, Conduct: Obeys,
			Steps: []Step{{Fault: loses(five, 3, AllLinks, 1)}, {After: 7600 * time.Millisecond, Fault: loses(five, 5, AllLinks, 0.2)}},
		},
		{
			Name: "links that knet drops confirm no cut", Seed: 300315, Cluster: lopsided, Armed: []uint32{2, 3}, Conduct: Forces,
			Steps: []Step{
				{Fault: lopsided.Between([]uint32{5}, []uint32{2}, AllLinks, 1)},
				{After: 7100 * time.Millisecond, Fault: loses(lopsided, 1, 1, 1)},
				{After: 18500 * time.Millisecond, Fault: loses(lopsided, 2, AllLinks, 0.2)},
			},
		},
		{
			Name: "a repair uncovers loss", Seed: 200091, Cluster: halves, Armed: []uint32{2, 3, 4}, Conduct: Disobeys,
			Steps: []Step{{Fault: halves.Isolate([]uint32{4})}, {Fault: loses(halves, 1, AllLinks, 0.6)}},
		},
		{
			Name: "the preferred link loses beside a cut", Seed: 600187, Cluster: threeSites, Armed: []uint32{2, 3, 4, 5, 6}, Conduct: Obeys,
			Steps: []Step{
				{Fault: threeSites.Between(threeSites.site("c"), threeSites.without(threeSites.site("c")), AllLinks, 1)},
				{After: 12700 * time.Millisecond, Fault: threeSites.Between(threeSites.site("b"), threeSites.site("a"), 0, 0.6)},
			},
		},
		{
			Name: "a stopped Corosync hides loss", Seed: 600107, Cluster: unnamed, Armed: []uint32{1, 2, 4, 5}, Conduct: Disobeys,
			Steps: []Step{{Fault: unnamed.Stop(CorosyncKilled, 2)}, {Fault: loses(unnamed, 2, AllLinks, 0.2)}},
		},
	}
}
