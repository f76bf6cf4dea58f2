package scenario

import "time"

// mendedResults returns the MendedDrills in which the last message left the result of a side open, or was one too many.
func mendedResults() []Drill {
	return []Drill{
		Drill{
			Name: "a node boots into a side without quorum", Seed: 820170, Conduct: Disobeys,
			Cluster: Cluster{Sites: []int{3, 2}, Links: 1, Device: &Device{"lms", "highest"}},
			Armed:   []uint32{3, 4, 5},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Isolate([]uint32{1, 2, 3})},
				{After: 8800 * time.Millisecond, Fault: c.CutDevice([]uint32{4, 5})},
				{Fault: c.PowerOff([]uint32{1})},
			}
		}),
		Drill{
			Name: "a booted node takes the cut for repaired", Seed: 800259, Conduct: Forces,
			Cluster: Cluster{Sites: []int{3, 3}, Links: 2, Device: &Device{"lms", "lowest"}},
			Armed:   []uint32{1, 2, 3, 6},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{1, 2, 3}, []uint32{4, 5, 6}, AllLinks, 1)},
				{Fault: c.CutDevice([]uint32{1, 2, 3, 4, 5, 6})},
				{After: 7400 * time.Millisecond, Fault: c.PowerOff([]uint32{5})},
			}
		}),
		Drill{
			Name: "a lossy node is reset", Seed: 810110, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{3, 3}, Links: 3, Device: &Device{"ffsplit", "lowest"}},
			Armed:   []uint32{1, 2, 3, 5, 6},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{3}, []uint32{1, 2, 4, 5, 6}, AllLinks, 0.6)},
				{After: 7700 * time.Millisecond, Fault: c.Between([]uint32{2}, []uint32{1, 3, 4, 5, 6}, 2, 1)},
				{After: 14200 * time.Millisecond, Fault: c.Stop(CorosyncKilled, 1)},
			}
		}),
		Drill{
			Name: "Corosync starts, and its peer has none", Seed: 810096, Conduct: Disobeys,
			Cluster: Cluster{Sites: []int{1, 1}, Links: 1, Unnamed: true},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{2}, []uint32{1}, AllLinks, 1)},
				{After: 4600 * time.Millisecond, Fault: c.Stop(CorosyncStopped, 2)},
				{Fault: c.Stop(CorosyncKilled, 1)},
			}
		}),
		Drill{
			Name: "Corosync starts, and the device votes for it", Seed: 830298, Conduct: Hurries,
			Cluster: Cluster{Sites: []int{2}, Links: 2, Device: &Device{"lms", "highest"}},
			Armed:   []uint32{1, 2},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{1}, []uint32{2}, 1, 1)},
				{After: 6300 * time.Millisecond, Fault: c.Stop(CorosyncKilled, 2)},
				{After: 12200 * time.Millisecond, Fault: c.Stop(CorosyncStopped, 1)},
			}
		}),
		Drill{
			Name: "Corosync starts behind a cut", Seed: 840177, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{1, 1}, Links: 3, Device: &Device{"ffsplit", "lowest"}},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.CutDevice([]uint32{1, 2})},
				{Fault: c.Between([]uint32{2}, []uint32{1}, AllLinks, 1)},
				{Fault: c.Stop(CorosyncKilled, 1)},
			}
		}),
		Drill{
			Name: "a booted node sees the others reset", Seed: 840102, Conduct: Obeys,
			Cluster: Cluster{Sites: []int{3, 2}, Links: 1, Device: &Device{"lms", "highest"}},
			Armed:   []uint32{1, 2, 3, 4, 5},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{5}, []uint32{1, 2, 3, 4}, AllLinks, 0.2)},
				{Fault: c.PowerOff([]uint32{4})},
			}
		}),
		Drill{
			Name: "a booted node outlives its peers", Seed: 860047, Conduct: Hurries,
			Cluster: Cluster{Sites: []int{6}, Links: 1, Device: &Device{"ffsplit", "lowest"}},
			Armed:   []uint32{1, 2, 3, 4, 5, 6},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{1}, []uint32{6}, AllLinks, 1)},
				{After: 1700 * time.Millisecond, Fault: c.PowerOff([]uint32{2})},
			}
		}),
		Drill{
			Name: "the result follows the second warning at once", Seed: 850040, Conduct: Disobeys, Calm: true,
			Cluster: Cluster{Sites: []int{6}, Links: 1, Device: &Device{"lms", "lowest"}, Unnamed: true},
			Armed:   []uint32{2, 6},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{4}, []uint32{1, 2, 3, 5, 6}, AllLinks, 0.6)},
			}
		}),
		Drill{
			Name: "members lose the device at their own heartbeats", Seed: 850065, Conduct: Disobeys,
			Cluster: Cluster{Sites: []int{3, 2}, Links: 2, Device: &Device{"lms", "lowest"}},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{1, 2, 3}, []uint32{4, 5}, 0, 1)},
				{After: 6700 * time.Millisecond, Fault: c.Isolate([]uint32{2})},
				{After: 14800 * time.Millisecond, Fault: c.CutDevice([]uint32{1, 2, 3})},
			}
		}),
		Drill{
			Name: "a member keeps the vote while Corosync stops elsewhere", Seed: 860004, Conduct: Disobeys,
			Cluster: Cluster{Sites: []int{3, 2}, Links: 2, Device: &Device{"lms", "lowest"}},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.CutDevice([]uint32{1, 2, 3})},
				{After: 5000 * time.Millisecond, Fault: c.Stop(CorosyncStopped, 5)},
				{After: 17100 * time.Millisecond, Fault: c.Stop(CorosyncKilled, 2)},
			}
		}),
		Drill{
			Name: "a second countdown in another incident", Seed: 820177, Conduct: Forces,
			Cluster: Cluster{Sites: []int{2, 3}, Links: 1},
			Armed:   []uint32{1, 2, 5},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{4}, []uint32{1, 2, 3, 5}, AllLinks, 0.6)},
				{After: 7900 * time.Millisecond, Fault: c.Between([]uint32{3, 4, 5}, []uint32{1, 2}, AllLinks, 0.05)},
				{After: 7300 * time.Millisecond, Fault: c.Between([]uint32{5}, []uint32{2}, AllLinks, 1)},
			}
		}),
		Drill{
			Name: "the other side had stopped its Corosync", Seed: 830003, Conduct: Disobeys, Calm: true,
			Cluster: Cluster{Sites: []int{2, 1}, Links: 1, Unnamed: true},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Between([]uint32{1, 2}, []uint32{3}, AllLinks, 1)},
				{After: 12900 * time.Millisecond, Fault: c.Between([]uint32{3}, []uint32{2}, AllLinks, 1)},
				{After: 6500 * time.Millisecond, Fault: c.Stop(CorosyncStopped, 1)},
			}
		}),
		Drill{
			Name: "the other side has quorum and no settled ring", Seed: 800137, Conduct: Disobeys,
			Cluster: Cluster{Sites: []int{3, 2}, Links: 1},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Isolate([]uint32{3})},
				{Fault: c.Between([]uint32{1}, []uint32{2}, AllLinks, 1)},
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
			Name: "two daemons stop at once", Seed: 1100287, Conduct: Hurries,
			Cluster: Cluster{Sites: []int{6}, Links: 2, Device: &Device{"ffsplit", "highest"}},
			Armed:   []uint32{2, 3, 4, 5, 6},
		}.with(func(c Cluster) []Step {
			return []Step{
				{Fault: c.Stop(CorosyncKilled, 2)},
				{Fault: c.Stop(CorosyncStopped, 5)},
				{After: 1900 * time.Millisecond, Fault: c.Between([]uint32{6}, []uint32{1, 2, 3, 4, 5}, 1, 0.05)},
			}
		}),
	}
}
