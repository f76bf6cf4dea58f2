package scenario

import "time"

// OpenDrills returns drills that a series has generated, and in which an agent is still wrong. One that passes belongs to
// the MendedDrills.
func OpenDrills() []Drill {
	return []Drill{
		Drill{
			Name: "heavy loss expels a second node", Seed: 820292, Conduct: Obeys, Calm: true,
			Cluster: Cluster{Sites: []int{3, 3}, Links: 1, Unnamed: true},
			Armed:   []uint32{1, 2, 4, 5, 6},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{6}, []uint32{1, 2, 3, 4, 5}, AllLinks, 0.6)},
			}
		}),
		Drill{
			Name: "a node leaves the ring long after a loss", Seed: 830251, Conduct: Obeys, Calm: true,
			Cluster: Cluster{Sites: []int{2, 1}, Links: 1, Unnamed: true},
			Armed:   []uint32{1, 3},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{1, 2}, []uint32{3}, AllLinks, 0.2)},
			}
		}),
		Drill{
			Name: "forced nodes boot without quorum", Seed: 840008, Conduct: Forces, Calm: true,
			Cluster: Cluster{Sites: []int{2, 2}, Links: 3, Device: &Device{"ffsplit", "lowest"}},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Stop(Qnetd, 0)},
				{After: 5300 * time.Millisecond, Fault: c.Stop(CorosyncStopped, 2)},
				{After: 700 * time.Millisecond, Fault: c.Stop(CorosyncStopped, 3)},
			}
		}),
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
			Name: "two losses begin like a cut", Seed: 870208, Conduct: Disobeys,
			Cluster: Cluster{Sites: []int{4}, Links: 1},
			Armed:   []uint32{1, 2, 3, 4},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{1}, []uint32{2, 3, 4}, AllLinks, 0.6)},
				{After: 100 * time.Millisecond, Fault: c.Between([]uint32{3}, []uint32{1, 2, 4}, AllLinks, 0.2)},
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
			Name: "a forced node has no Corosync beside it", Seed: 890144, Conduct: Disobeys, Calm: true,
			Cluster: Cluster{Sites: []int{1, 1, 1}, Links: 1, Unnamed: true},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{2}, []uint32{1, 3}, AllLinks, 1)},
				{After: 6200 * time.Millisecond, Fault: c.Stop(CorosyncKilled, 1)},
				{Fault: c.Stop(CorosyncKilled, 2)},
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
			Name: "a lossy line outlasts a deadline", Seed: 890157, Conduct: Forces,
			Cluster: Cluster{Sites: []int{3, 3}, Links: 1, Device: &Device{"ffsplit", "lowest"}},
			Armed:   []uint32{1, 2, 3, 4, 5, 6},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.PowerOff([]uint32{5})},
				{After: 16900 * time.Millisecond, Fault: c.Between([]uint32{4, 5, 6}, []uint32{1, 2, 3}, AllLinks, 0.2)},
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
			Name: "the notice to leave finds both links of a pair dead", Seed: 890206, Conduct: Forces,
			Cluster: Cluster{Sites: []int{4, 2}, Links: 3, Unnamed: true},
			Armed:   []uint32{1, 2, 4, 5},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{6}, []uint32{1, 2, 3, 4, 5}, 0, 1)},
				{After: 18000 * time.Millisecond, Fault: c.Between([]uint32{1, 2, 3, 4}, []uint32{5, 6}, 1, 1)},
				{After: 1300 * time.Millisecond, Fault: c.Stop(CorosyncStopped, 6)},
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
	}
}
