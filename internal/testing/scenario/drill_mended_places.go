package scenario

import "time"

// mendedPlaces returns the MendedDrills in which a part was blamed that worked, or had been repaired.
func mendedPlaces() []Drill {
	return []Drill{
		Drill{
			Name: "a dead pair outlasts the loss of a line", Seed: 800032, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{3, 3}, Links: 1, Device: &Device{"lms", "lowest"}},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{2}, []uint32{1}, AllLinks, 1)},
				{Fault: c.Between([]uint32{6}, []uint32{3}, AllLinks, 1)},
				{After: 16800 * time.Millisecond, Fault: c.Between([]uint32{4, 5, 6}, []uint32{1, 2, 3}, AllLinks, 0.2)},
			}
		}),
		Drill{
			Name: "a dead pair outlasts the loss of a link", Seed: 830176, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{2, 3, 1}, Links: 2},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{2}, []uint32{1}, AllLinks, 1)},
				{After: 7600 * time.Millisecond, Fault: c.Between([]uint32{3, 4, 5}, []uint32{1, 2}, 0, 0.6)},
			}
		}),
		Drill{
			Name: "a repair leaves some paths of one node dead", Seed: 830239, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{3, 3}, Links: 2},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{4}, []uint32{5}, AllLinks, 1)},
				{After: 4600 * time.Millisecond, Fault: c.Between([]uint32{4, 5, 6}, []uint32{1, 2, 3}, AllLinks, 1)},
				{After: 5300 * time.Millisecond, Fault: c.Isolate([]uint32{2})},
			}
		}),
		Drill{
			Name: "a repair leaves one node without the other site", Seed: 840097, Conduct: Disobeys,
			Cluster: Cluster{Sites: []int{2, 2}, Links: 3, Device: &Device{"ffsplit", "lowest"}},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{3, 4}, []uint32{1, 2}, AllLinks, 1)},
				{Fault: c.PowerOff([]uint32{3})},
			}
		}),
		Drill{
			Name: "the paths to one node are no uplink", Seed: 830179, Conduct: Hurries,
			Cluster: Cluster{Sites: []int{3, 2}, Links: 2, Device: &Device{"lms", "lowest"}},
			Armed:   []uint32{1, 2, 3, 4, 5},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{5}, []uint32{3}, AllLinks, 1)},
				{After: 6700 * time.Millisecond, Fault: c.Isolate([]uint32{3})},
			}
		}),
		Drill{
			Name: "a killed Corosync widens no lossy line", Seed: 810008, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{3, 3}, Links: 1, Device: &Device{"lms", "lowest"}},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Stop(CorosyncKilled, 3)},
				{Fault: c.Between([]uint32{4}, []uint32{1}, AllLinks, 1)},
				{After: 2500 * time.Millisecond, Fault: c.Between([]uint32{2}, []uint32{1, 3, 4, 5, 6}, AllLinks, 0.6)},
			}
		}),
		Drill{
			Name: "a killed Corosync widens no dead pair", Seed: 840249, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{2, 2, 2}, Links: 2, Device: &Device{"ffsplit", "lowest"}},
			Armed:   []uint32{1, 2, 3, 6},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{6}, []uint32{1}, AllLinks, 1)},
				{Fault: c.Stop(CorosyncKilled, 4)},
			}
		}),
		Drill{
			Name: "a node that counts down is not blamed", Seed: 820262, Conduct: Forces,
			Cluster: Cluster{Sites: []int{4}, Links: 3},
			Armed:   []uint32{1, 2, 3, 4},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Stop(CorosyncStopped, 1)},
				{After: 6100 * time.Millisecond, Fault: c.Stop(CorosyncStopped, 4)},
			}
		}),
		Drill{
			Name: "the second cut has nodes of both sides", Seed: 840114, Conduct: Hurries,
			Cluster: Cluster{Sites: []int{2, 2, 1}, Links: 1, Unnamed: true},
			Armed:   []uint32{2, 4},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Isolate([]uint32{5})},
				{After: 19400 * time.Millisecond, Fault: c.Between([]uint32{3, 4}, []uint32{1, 2, 5}, AllLinks, 1)},
			}
		}),
		Drill{
			Name: "an unknown site loses its line", Seed: 830216, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{2, 1}, Links: 1, Unnamed: true},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Isolate([]uint32{1, 2})},
				{Fault: c.PowerOff([]uint32{2})},
			}
		}),
		Drill{
			Name: "a tolerated loss spoils the spare link", Seed: 820148, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{1, 3}, Links: 2, Device: &Device{"lms", "highest"}},
			Armed:   []uint32{1, 2, 3, 4},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{1}, []uint32{2, 3, 4}, 1, 0.05)},
				{After: 2900 * time.Millisecond, Fault: c.Stop(CorosyncStopped, 4)},
			}
		}),
		Drill{
			Name: "a peer holds no cut for its line", Seed: 840291, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{5}, Links: 2},
			Armed:   []uint32{3, 4, 5},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{1}, []uint32{2, 3, 4, 5}, 0, 0.05)},
				{After: 3900 * time.Millisecond, Fault: c.Between([]uint32{3}, []uint32{1, 2, 4, 5}, AllLinks, 1)},
				{After: 7800 * time.Millisecond, Fault: c.Between([]uint32{5}, []uint32{1}, AllLinks, 1)},
			}
		}),
		Drill{
			Name: "a repaired cut keeps no link failing", Seed: 850284, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{2, 2, 1}, Links: 2},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.PowerOff([]uint32{3})},
				{After: 11100 * time.Millisecond, Fault: c.Between([]uint32{4}, []uint32{1, 2, 3, 5}, AllLinks, 0.2)},
				{After: 3500 * time.Millisecond, Fault: c.Between([]uint32{4}, []uint32{1, 2, 3, 5}, 0, 0.2)},
			}
		}),
		Drill{
			Name: "knet takes a repaired link up late", Seed: 860035, Conduct: Forces,
			Cluster: Cluster{Sites: []int{2, 2, 1}, Links: 2},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.PowerOff([]uint32{3, 4})},
				{After: 14600 * time.Millisecond, Fault: c.Between([]uint32{3, 4}, []uint32{5}, AllLinks, 1)},
				{After: 8200 * time.Millisecond, Fault: c.Between([]uint32{3}, []uint32{1, 2, 4, 5}, 0, 1)},
			}
		}),
	}
}
