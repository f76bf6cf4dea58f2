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
	}
}
