package scenario

import "time"

// mendedRepairs returns drills in which one repair leaves a part of the damage.
func mendedRepairs() []Drill {
	return []Drill{
		Drill{
			Name: "the repair of a line reconnects half of a node", Seed: 840123, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{3, 2}, Links: 1},
			Armed:   []uint32{2, 3, 4, 5},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{2}, []uint32{1, 3, 4, 5}, AllLinks, 1)},
				{After: 4600 * time.Millisecond, Fault: c.Between([]uint32{2}, []uint32{3}, AllLinks, 1)},
				{Fault: c.Between([]uint32{1, 2, 3}, []uint32{4, 5}, AllLinks, 1)},
			}
		}),
		Drill{
			Name: "repaired loss stays as a line with gaps", Seed: 850071, Conduct: Forces,
			Cluster: Cluster{Sites: []int{2, 3, 1}, Links: 1, Device: &Device{"lms", "lowest"}},
			Armed:   []uint32{2, 4, 6},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{1}, []uint32{2, 3, 4, 5, 6}, AllLinks, 0.6)},
				{After: 13800 * time.Millisecond, Fault: c.Between([]uint32{6}, []uint32{1, 2, 3, 4, 5}, AllLinks, 0.2)},
				{After: 2600 * time.Millisecond, Fault: c.PowerOff([]uint32{3, 4, 5})},
			}
		}),
		Drill{
			Name: "a repair leaves the other paths of a lossy node", Seed: 860107, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{2, 2, 1}, Links: 2},
			Armed:   []uint32{2, 3, 4, 5},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Stop(CorosyncStopped, 4)},
				{Fault: c.Between([]uint32{2}, []uint32{1, 3, 4, 5}, AllLinks, 0.05)},
				{Fault: c.PowerOff([]uint32{1})},
			}
		}),
		Drill{
			Name: "members expect different votes", Seed: 860234, Conduct: Disobeys,
			Cluster: Cluster{Sites: []int{3, 3}, Links: 3},
			Armed:   []uint32{1, 2, 3, 4, 5, 6},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Isolate([]uint32{1, 2, 3})},
				{After: 5700 * time.Millisecond, Fault: c.Isolate([]uint32{1})},
				{After: 600 * time.Millisecond, Fault: c.Between([]uint32{1, 2, 3}, []uint32{4, 5, 6}, 2, 1)},
			}
		}),
		Drill{
			Name: "a killed Corosync is cut off, too", Seed: 860260, Conduct: Disobeys,
			Cluster: Cluster{Sites: []int{3}, Links: 1},
			Armed:   []uint32{1, 2, 3},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Stop(CorosyncKilled, 1)},
				{After: 4300 * time.Millisecond, Fault: c.Between([]uint32{1}, []uint32{2, 3}, AllLinks, 1)},
			}
		}),
		Drill{
			Name: "one path of a lossy line is repaired", Seed: 890110, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{2, 2}, Links: 2, Device: &Device{"lms", "highest"}, Unnamed: true},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{3, 4}, []uint32{1, 2}, 0, 0.6)},
				{After: 10200 * time.Millisecond, Fault: c.Stop(CorosyncStopped, 1)},
				{After: 17300 * time.Millisecond, Fault: c.Between([]uint32{4}, []uint32{1}, AllLinks, 1)},
			}
		}),
		Drill{
			Name: "two nodes lose the device, and then each other", Seed: 890153, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{2}, Links: 1, Device: &Device{"ffsplit", "highest"}},
			Armed:   []uint32{1, 2},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.CutDevice([]uint32{1, 2})},
				{After: 7300 * time.Millisecond, Fault: c.Between([]uint32{2}, []uint32{1}, AllLinks, 1)},
			}
		}),
		Drill{
			Name: "light loss delays the return of a node", Seed: 890186, Conduct: Obeys, Calm: true,
			Cluster: Cluster{Sites: []int{3, 2}, Links: 1, Unnamed: true},
			Armed:   []uint32{1, 3, 4, 5},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Isolate([]uint32{5})},
				{After: 2200 * time.Millisecond, Fault: c.Between([]uint32{4}, []uint32{1, 2, 3, 5}, AllLinks, 0.05)},
			}
		}),
		Drill{
			Name: "a dead pair outlasts the repair of a lossy line", Seed: 890265, Conduct: Hurries,
			Cluster: Cluster{Sites: []int{1, 4}, Links: 1},
			Armed:   []uint32{1, 2, 3, 4},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{4}, []uint32{5}, AllLinks, 1)},
				{After: 11800 * time.Millisecond, Fault: c.Between([]uint32{1}, []uint32{2, 3, 4, 5}, AllLinks, 0.2)},
			}
		}),
		Drill{
			Name: "a missing member keeps a repaired loss open", Seed: 1100209, Conduct: Disobeys,
			Cluster: Cluster{Sites: []int{2}, Links: 2},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Stop(CorosyncKilled, 1)},
				{Fault: c.Between([]uint32{1}, []uint32{2}, 0, 0.2)},
				{After: 1100 * time.Millisecond, Fault: c.Between([]uint32{2}, []uint32{1}, AllLinks, 1)},
			}
		}),
	}
}
