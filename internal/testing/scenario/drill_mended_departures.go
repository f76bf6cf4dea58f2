package scenario

import "time"

// mendedDepartures returns the MendedDrills in which nodes left, and an agent was wrong about those that stayed.
func mendedDepartures() []Drill {
	return []Drill{
		Drill{
			Name: "the notice to leave misses one member", Seed: 820221, Conduct: Disobeys,
			Cluster: Cluster{Sites: []int{1, 2}, Links: 1},
			Armed:   []uint32{1, 2, 3},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{1}, []uint32{3}, AllLinks, 1)},
				{After: 2700 * time.Millisecond, Fault: c.Stop(CorosyncStopped, 3)},
			}
		}),
		Drill{
			Name: "the notice to leave misses the node that was outside", Seed: 800264, Conduct: Disobeys,
			Cluster: Cluster{Sites: []int{2, 3}, Links: 1, Unnamed: true},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{4}, []uint32{3}, AllLinks, 1)},
				{After: 13800 * time.Millisecond, Fault: c.Between([]uint32{3}, []uint32{4}, AllLinks, 1)},
				{Fault: c.Stop(CorosyncStopped, 4)},
			}
		}),
		Drill{
			Name: "the notice to leave takes a dead link", Seed: 800247, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{2, 2}, Links: 2},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{3, 4}, []uint32{1, 2}, 0, 1)},
				{Fault: c.Stop(CorosyncStopped, 1)},
			}
		}),
		Drill{
			Name: "a killed Corosync loses its lines, too", Seed: 840138, Conduct: Disobeys,
			Cluster: Cluster{Sites: []int{2, 1}, Links: 1},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{1}, []uint32{2, 3}, AllLinks, 1)},
				{After: 16500 * time.Millisecond, Fault: c.Stop(CorosyncKilled, 2)},
				{After: 3700 * time.Millisecond, Fault: c.Isolate([]uint32{2})},
			}
		}),
		Drill{
			Name: "a member loses the device during a cut", Seed: 830136, Conduct: Disobeys,
			Cluster: Cluster{Sites: []int{6}, Links: 1, Device: &Device{"lms", "lowest"}},
			Armed:   []uint32{1, 3, 4, 6},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{3}, []uint32{1, 2, 4, 5, 6}, AllLinks, 1)},
				{After: 4400 * time.Millisecond, Fault: c.CutDevice([]uint32{1})},
			}
		}),
		Drill{
			Name: "a node needs the votes of nodes that reset first", Seed: 810051, Conduct: Disobeys,
			Cluster: Cluster{Sites: []int{3, 3}, Links: 1, Device: &Device{"lms", "highest"}, Unnamed: true},
			Armed:   []uint32{1, 2, 3, 4, 5, 6},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{4, 5, 6}, []uint32{1, 2, 3}, AllLinks, 1)},
				{After: 19300 * time.Millisecond, Fault: c.CutDevice([]uint32{4})},
				{After: 2600 * time.Millisecond, Fault: c.Between([]uint32{4, 5, 6}, []uint32{1, 2, 3}, AllLinks, 0.6)},
			}
		}),
		Drill{
			Name: "a stopped Corosync needs nodes that reset first", Seed: 800095, Conduct: Disobeys, Calm: true,
			Cluster: Cluster{Sites: []int{3, 3}, Links: 2, Device: &Device{"lms", "lowest"}},
			Armed:   []uint32{1, 2, 3, 4, 5, 6},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Stop(Qnetd, 0)},
				{Fault: c.Stop(CorosyncKilled, 4)},
			}
		}),
		Drill{
			Name: "a node outside the ring fails after a restart of Corosync", Seed: 870120, Conduct: Disobeys,
			Cluster: Cluster{Sites: []int{3, 2}, Links: 2},
			Armed:   []uint32{1, 3, 4, 5},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.PowerOff([]uint32{5})},
				{Fault: c.Stop(CorosyncKilled, 1)},
				{After: 200 * time.Millisecond, Fault: c.Between([]uint32{4}, []uint32{3}, AllLinks, 1)},
			}
		}),
		Drill{
			Name: "the path to the device helps no node without its daemon", Seed: 870012, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{3}, Links: 2, Device: &Device{"lms", "lowest"}},
			Armed:   []uint32{1, 3},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.CutDevice([]uint32{1, 2, 3})},
				{After: 500 * time.Millisecond, Fault: c.Stop(Qdevice, 3)},
				{After: 5500 * time.Millisecond, Fault: c.Between([]uint32{2}, []uint32{1, 3}, AllLinks, 0.6)},
			}
		}),
	}
}
