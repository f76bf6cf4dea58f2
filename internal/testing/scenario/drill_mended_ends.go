package scenario

import "time"

// mendedEnds returns drills in which an agent cannot tell at which end of some paths their fault lies.
func mendedEnds() []Drill {
	return []Drill{
		Drill{
			Name: "one lossy path is blamed on its sound end", Seed: 850163, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{4}, Links: 1},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{3}, []uint32{1}, AllLinks, 1)},
				{Fault: c.PowerOff([]uint32{4})},
				{After: 2100 * time.Millisecond, Fault: c.Between([]uint32{1}, []uint32{2, 3, 4}, AllLinks, 0.2)},
			}
		}),
		Drill{
			Name: "three cuts are taken for one switch", Seed: 850240, Conduct: Obeys, Calm: true,
			Cluster: Cluster{Sites: []int{3, 3}, Links: 2, Device: &Device{"ffsplit", "lowest"}, Unnamed: true},
			Armed:   []uint32{1, 2, 3, 4, 5, 6},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{1, 2, 3}, []uint32{4, 5, 6}, 0, 1)},
				{After: 200 * time.Millisecond, Fault: c.Between([]uint32{6}, []uint32{1, 2, 3, 4, 5}, 1, 1)},
				{After: 17200 * time.Millisecond, Fault: c.Between([]uint32{1, 2, 3}, []uint32{4, 5, 6}, 1, 1)},
			}
		}),
		Drill{
			Name: "a dead pair hides a site without lines", Seed: 860103, Conduct: Disobeys, Calm: true,
			Cluster: Cluster{Sites: []int{2, 2}, Links: 3, Device: &Device{"ffsplit", "highest"}, Unnamed: true},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{4}, []uint32{3}, AllLinks, 1)},
				{After: 1300 * time.Millisecond, Fault: c.Isolate([]uint32{1, 2})},
				{After: 7600 * time.Millisecond, Fault: c.Between([]uint32{1, 2}, []uint32{3, 4}, AllLinks, 1)},
			}
		}),
		Drill{
			Name: "a lone node that reaches the device blames itself", Seed: 860141, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{2, 1}, Links: 1, Device: &Device{"lms", "lowest"}, Unnamed: true},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Isolate([]uint32{1, 2})},
				{After: 3100 * time.Millisecond, Fault: c.Between([]uint32{1, 2}, []uint32{3}, AllLinks, 1)},
				{Fault: c.CutDevice([]uint32{2})},
			}
		}),
		Drill{
			Name: "a dead pair begins with the cut of a site", Seed: 870255, Conduct: Forces,
			Cluster: Cluster{Sites: []int{2, 2, 1}, Links: 1},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{5}, []uint32{3}, AllLinks, 1)},
				{Fault: c.Between([]uint32{1, 2}, []uint32{3, 4, 5}, AllLinks, 1)},
				{After: 7300 * time.Millisecond, Fault: c.Between([]uint32{3, 4}, []uint32{1, 2, 5}, AllLinks, 1)},
			}
		}),
		Drill{
			Name: "a booted node keeps a part of its cut", Seed: 890035, Conduct: Obeys, Calm: true,
			Cluster: Cluster{Sites: []int{3, 2}, Links: 2},
			Armed:   []uint32{1, 3, 4},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Isolate([]uint32{3})},
				{After: 3000 * time.Millisecond, Fault: c.Isolate([]uint32{1, 2, 3})},
				{Fault: c.Isolate([]uint32{4, 5})},
			}
		}),
		Drill{
			Name: "an unknown site is cut off twice", Seed: 890060, Conduct: Forces,
			Cluster: Cluster{Sites: []int{2, 1}, Links: 2, Unnamed: true},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{1, 2}, []uint32{3}, AllLinks, 1)},
				{After: 17100 * time.Millisecond, Fault: c.Isolate([]uint32{1, 2})},
			}
		}),
		Drill{
			Name: "a dead pair and a dead link are taken for a line", Seed: 890090, Conduct: Forces,
			Cluster: Cluster{Sites: []int{2, 2, 2}, Links: 3, Device: &Device{"ffsplit", "highest"}},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{6}, []uint32{3}, AllLinks, 1)},
				{After: 9700 * time.Millisecond, Fault: c.Between([]uint32{2}, []uint32{1, 3, 4, 5, 6}, 0, 1)},
			}
		}),
		Drill{
			Name: "an unknown site loses its power beside the device", Seed: 890230, Conduct: Disobeys, Calm: true,
			Cluster: Cluster{Sites: []int{3, 1}, Links: 2, Device: &Device{"ffsplit", "lowest"}, Unnamed: true},
			Armed:   []uint32{1, 2, 3, 4},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.PowerOff([]uint32{1, 2, 3})},
			}
		}),
	}
}
