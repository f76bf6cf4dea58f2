package scenario

import "time"

// mendedVotes returns the drills in which votes come or go for a moment.
func mendedVotes() []Drill {
	threes := Cluster{Sites: []int{3, 3}, Links: 2, Device: &Device{"ffsplit", "highest"}, Unnamed: true}
	halves := Cluster{Sites: []int{2, 2}, Links: 1, Device: &Device{"ffsplit", "lowest"}}
	threeSites := Cluster{Sites: []int{2, 2, 2}, Links: 1, Device: &Device{"ffsplit", "lowest"}}
	two := Cluster{Sites: []int{1, 1}, Links: 1}

	return []Drill{
		{
			Name: "members lose the vote of the device together", Seed: 800028, Cluster: threes, Conduct: Disobeys,
			Steps: []Step{
				{Fault: threes.Between([]uint32{4, 5, 6}, []uint32{1, 2, 3}, AllLinks, 1)},
				{After: 7600 * time.Millisecond, Fault: threes.CutDevice([]uint32{1})},
			},
		},
		{
			Name: "one member keeps the vote of the device", Seed: 810153, Cluster: threeSites, Conduct: Disobeys,
			Armed: []uint32{1, 2, 4, 6},
			Steps: []Step{
				{Fault: threeSites.Between([]uint32{1, 2}, []uint32{3, 4, 5, 6}, AllLinks, 1)},
				{After: 1700 * time.Millisecond, Fault: threeSites.CutDevice([]uint32{5, 6})},
				{After: 12900 * time.Millisecond, Fault: threeSites.CutDevice([]uint32{1, 2})},
			},
		},
		{
			Name: "an old vote of the device is no split brain", Seed: 800223, Cluster: halves, Conduct: Disobeys,
			Steps: []Step{
				{Fault: halves.Between(halves.site("a"), halves.site("b"), AllLinks, 0.6)},
				{After: 7700 * time.Millisecond, Fault: halves.Between([]uint32{2}, []uint32{3}, AllLinks, 1)},
				{After: 7 * time.Second, Fault: halves.CutDevice([]uint32{2})},
			},
		},
		{
			Name: "a node is alone just as the line returns", Seed: 800197, Cluster: two, Armed: []uint32{2}, Conduct: Hurries,
			Steps: []Step{{Fault: two.Isolate([]uint32{1})}},
		},
	}
}
